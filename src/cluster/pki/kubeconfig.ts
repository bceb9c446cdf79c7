/** Formats a kubeconfig with inline certificates. */
import { load } from 'js-yaml'
import { dumpYaml } from '../../machinery/codec/yaml/dump.ts'

export interface KubeconfigParts {
  /** The name of the cluster, user and context. */
  readonly name: string
  /** `https://127.0.0.1:7443` */
  readonly server: string
  /** PEM, like `certificate` and `key`. */
  readonly ca: string
  readonly certificate: string
  readonly key: string
}

interface AdminKubeconfig {
  readonly users: readonly [{ user: Readonly<Record<string, string>> }]
}

/** The manager compares the text with stored Secrets, so another layout would rewrite all of them. */
const formatYaml = (config: unknown): string => dumpYaml(config, { lineWidth: -1, seqNoIndent: true })

/** The usual names and URLs, without the words that YAML reads as a boolean or as null. */
const PLAIN_SCALAR = /^(?!(?:y|n|yes|no|on|off|true|false|null)$)(?:[a-z][-a-z\d]*|https:\/\/[\w.-]+(?::\d+)?)$/

/** Every reconciliation formats a kubeconfig, and each call of the serializer allocates several times its size. */
function formatScalar(text: string): string {
  if (PLAIN_SCALAR.test(text)) return text
  return text.includes('\n') ? JSON.stringify(text) : formatYaml(text).trimEnd()
}

/** Returns an admin kubeconfig with a different server URL. Every reconciliation calls this, so it parses nothing. */
export function withServer(text: string, server: string): string {
  return text.replace(/^( {4})server: .*\n/m, (_, indent: string) => `${indent}server: ${formatScalar(server)}\n`)
}

/** Returns an admin kubeconfig with a token in place of its certificate and key. */
export function withToken(text: string, token: string): string {
  const config = load(text) as AdminKubeconfig
  const [admin] = config.users
  if (admin.user['client-key-data'] === undefined) throw new Error('the kubeconfig is not that of an administrator')
  admin.user = { token }
  return formatYaml(config)
}

export function formatAdminKubeconfig(parts: KubeconfigParts): string {
  const data = (pem: string) => Buffer.from(pem).toString('base64')
  const [name, user] = [formatScalar(parts.name), formatScalar(`${parts.name}-admin`)]
  return `apiVersion: v1
kind: Config
clusters:
- name: ${name}
  cluster:
    server: ${formatScalar(parts.server)}
    certificate-authority-data: ${data(parts.ca)}
users:
- name: ${user}
  user:
    client-certificate-data: ${data(parts.certificate)}
    client-key-data: ${data(parts.key)}
contexts:
- name: ${name}
  context:
    cluster: ${name}
    user: ${user}
current-context: ${name}
`
}
