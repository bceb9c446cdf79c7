/** The flags of kube-apiserver that `tenantry envtest` supports. Any other flag is an error. */
import { defaultPlugins } from '../../apiserver/admission/plugins.ts'
import { readStrings, type Input } from '../command.ts'
import { CliError, exitCodes } from '../../operations/errors.ts'
import { auditOptions } from '../flags/audit.ts'
import { authenticationOptions } from '../flags/authentication.ts'

const REQUIRED = ['cert-dir', 'client-ca-file', 'etcd-servers', 'secure-port']
/** Flags whose values are joined, whether they are repeated or separated by commas. */
const LISTS = ['authorization-mode', 'disable-admission-plugins', 'enable-admission-plugins']
const SUPPORTED = new Set([
  ...REQUIRED,
  ...LISTS,
  ...Object.keys({ ...auditOptions, ...authenticationOptions }),
  'advertise-address',
  'allow-privileged',
  'bind-address',
  'service-cluster-ip-range',
  // envtest always passes these three. The cluster signs tokens with its own key and issuer instead.
  'service-account-issuer',
  'service-account-key-file',
  'service-account-signing-key-file',
  'v',
])

function reject(cause: string): never {
  throw new CliError(
    `kube-apiserver: ${cause}`,
    exitCodes.usage,
    'Change the flags of the suite, or run it with the real kube-apiserver.',
  )
}

/** Parses flags in the forms that envtest writes: `--name=value` and `--name`. @throws CliError */
export function parseApiServerFlags(args: readonly string[]): Input {
  const options: Record<string, string | readonly string[]> = {}
  const input: Input = { words: [], rest: [], options }
  for (const arg of args.filter((one) => one !== '')) {
    const [, name = '', value = 'true'] = /^--?([^=]+)(?:=(.*))?$/s.exec(arg) ?? []
    if (!SUPPORTED.has(name)) reject(`Tenantry does not support ${arg}`)
    options[name] = LISTS.includes(name) ? [...readStrings(input, name), ...value.split(',').filter(Boolean)] : value
  }
  for (const name of REQUIRED) if (options[name] === undefined) reject(`--${name} is required`)
  if (options['allow-privileged'] === 'false') reject('Tenantry does not support --allow-privileged=false')
  const modes = readStrings(input, 'authorization-mode')
  if (modes.filter((mode) => mode !== 'Node').join() !== 'RBAC')
    reject(`--authorization-mode is "${modes.join()}", and Tenantry supports only RBAC and Node,RBAC`)
  return input
}

/** Returns the admission plugins that do not run. As upstream, NodeRestriction runs only on request. @throws CliError */
export function readDisabledPlugins(input: Input): string[] {
  const known = new Set([
    ...defaultPlugins({ storageProtection: true }).map(({ name }) => name),
    'MutatingAdmissionWebhook',
    'ValidatingAdmissionWebhook',
  ])
  const read = (flag: string): readonly string[] => {
    const unknown = readStrings(input, flag).find((name) => !known.has(name))
    return unknown === undefined ? readStrings(input, flag) : reject(`--${flag}: Tenantry has no plugin ${unknown}`)
  }
  const [enabled, disabled] = [read('enable-admission-plugins'), read('disable-admission-plugins')]
  const both = enabled.find((name) => disabled.includes(name))
  if (both !== undefined) reject(`the admission plugin ${both} is both enabled and disabled`)
  return enabled.includes('NodeRestriction') ? [...disabled] : [...disabled, 'NodeRestriction']
}
