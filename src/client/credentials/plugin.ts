/** Runs exec credential plugins (client.authentication.k8s.io). */
import { spawn } from 'node:child_process'
import { parseJson } from '../../machinery/codec/json.ts'
import { isObject } from '../../machinery/json-value.ts'

export interface ExecPlugin {
  /** Names the plugin in errors: `the exec plugin of user "x"`. */
  readonly label: string
  readonly apiVersion: string
  /** A path, or a name on PATH. */
  readonly command: string
  readonly args: readonly string[]
  /** Added to the process's environment. */
  readonly env: Readonly<Record<string, string>>
  readonly interactiveMode: 'Never' | 'IfAvailable' | 'Always'
  /** Shown if the command is not found. */
  readonly installHint?: string
  /** Passed to the plugin as `spec.cluster`. */
  readonly cluster?: Readonly<Record<string, unknown>>
}

export interface ExecCredential {
  readonly token?: string
  /** PEM, like `key`. */
  readonly certificate?: string
  readonly key?: string
  /** Milliseconds since the epoch. Without it, the credential is used until the server rejects it. */
  readonly expires?: number
}

/** In characters. */
const MAX_OUTPUT_LENGTH = 1024 * 1024

/** Runs the plugin once, with this process's stderr. @throws Error that names the kubeconfig user */
export async function runExecPlugin(plugin: ExecPlugin, signal?: AbortSignal): Promise<ExecCredential> {
  const terminal = process.stdin.isTTY
  if (plugin.interactiveMode === 'Always' && !terminal)
    throw new Error(`${plugin.label} must be interactive, but standard input is not a terminal`)
  const interactive = plugin.interactiveMode !== 'Never' && terminal
  const spec = { ...(plugin.cluster === undefined ? {} : { cluster: plugin.cluster }), interactive }
  const info = JSON.stringify({ kind: 'ExecCredential', apiVersion: plugin.apiVersion, spec })
  const output = await readOutput(plugin, info, interactive, signal)
  let value: unknown
  try {
    value = parseJson(output)
  } catch (error) {
    throw new Error(`${plugin.label}: its output is not valid JSON`, { cause: error })
  }
  return parseCredential(plugin, value)
}

function readOutput(plugin: ExecPlugin, info: string, interactive: boolean, signal?: AbortSignal): Promise<string> {
  const { label, command, args, env, installHint } = plugin
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, {
      env: { ...process.env, ...env, KUBERNETES_EXEC_INFO: info },
      stdio: [interactive ? 'inherit' : 'ignore', 'pipe', 'inherit'],
      ...(signal === undefined ? {} : { signal }),
    })
    let output = ''
    child.stdout!.setEncoding('utf8').on('data', (piece: string) => {
      output += piece
      if (output.length > MAX_OUTPUT_LENGTH) child.kill()
    })
    child.on('error', (error: NodeJS.ErrnoException) => {
      const hint = error.code === 'ENOENT' && installHint !== undefined ? `\n${installHint}` : ''
      reject(new Error(`${label}: ${error.message}${hint}`, { cause: error }))
    })
    child.on('close', (code, killed) => {
      if (output.length > MAX_OUTPUT_LENGTH)
        reject(new Error(`${label}: it printed more than ${MAX_OUTPUT_LENGTH} characters`))
      else if (code === 0) resolve(output)
      else reject(new Error(`${label}: ${command} exited with ${killed ?? code}`))
    })
  })
}

function parseCredential({ label, apiVersion }: ExecPlugin, value: unknown): ExecCredential {
  if (!isObject(value) || value['kind'] !== 'ExecCredential' || value['apiVersion'] !== apiVersion)
    throw new Error(`${label}: its output is not an ExecCredential of ${apiVersion}`)
  const { status } = value
  if (!isObject(status)) throw new Error(`${label}: its output has no status`)
  const text = (field: string): string | undefined => {
    const found = status[field]
    return typeof found === 'string' && found !== '' ? found : undefined
  }
  const [token, certificate, key] = [text('token'), text('clientCertificateData'), text('clientKeyData')]
  if (token === undefined && certificate === undefined && key === undefined)
    throw new Error(`${label}: it returned neither a token nor a certificate with a key`)
  if ((certificate === undefined) !== (key === undefined))
    throw new Error(`${label}: it returned only one of certificate and key`)
  const until = text('expirationTimestamp')
  const expires = until === undefined ? undefined : Date.parse(until)
  if (Number.isNaN(expires))
    throw new Error(`${label}: expirationTimestamp ${JSON.stringify(until)} is not a valid timestamp`)
  return {
    ...(token === undefined ? {} : { token }),
    ...(certificate === undefined || key === undefined ? {} : { certificate, key }),
    ...(expires === undefined ? {} : { expires }),
  }
}
