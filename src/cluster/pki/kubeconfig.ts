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
const formatYaml = (config: object): string => dumpYaml(config, { lineWidth: -1, seqNoIndent: true })

/** Returns an admin kubeconfig with a different server URL. Every reconciliation calls this, so it parses nothing. */
export function withServer(text: string, server: string): string {
  return text.replace(/^( {4})server: .*\n/m, (_, indent: string) => indent + formatYaml({ server }))
}

/** Returns an admin kubeconfig with a token in place of its certificate and key. */
export function withToken(text: string, token: string): string {
  const config = load(text) as AdminKubeconfig
  const [admin] = config.users
  if (admin.user['client-key-data'] === undefined) throw new Error('the kubeconfig is not that of an administrator')
  admin.user = { token }
  return formatYaml(config)
}

export function formatAdminKubeconfig({ name, server, ca, certificate, key }: KubeconfigParts): string {
  const data = (pem: string) => Buffer.from(pem).toString('base64')
  const user = `${name}-admin`
  return formatYaml({
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name, cluster: { server, 'certificate-authority-data': data(ca) } }],
    users: [{ name: user, user: { 'client-certificate-data': data(certificate), 'client-key-data': data(key) } }],
    contexts: [{ name, context: { cluster: name, user } }],
    'current-context': name,
  })
}
