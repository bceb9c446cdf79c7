/** The flags for clusters that run kube-apiserver. */
import type { Values } from '../../install/set.ts'
import { isObject } from '../../machinery/json-value.ts'
import { ACCEPTED_VERSIONS, normalizeVersion } from '../../manager/api/kubernetes.ts'
import { CliError, exitCodes } from '../../operations/errors.ts'
import { readString, type Command, type Input } from '../command.ts'

export const kubernetesVersionOption: Command['options'] = {
  'kubernetes-version': {
    type: 'string',
    value: 'VERSION',
    description: `run kube-apiserver of this version, from ${ACCEPTED_VERSIONS}, with or without a patch number`,
    default: "Tenantry's own API server",
  },
}

export const acceptVersionOption: Command['options'] = {
  'accept-version': {
    type: 'string',
    value: 'VERSION',
    description:
      'allow an API server of this version to get the data, although that is a downgrade or skips a minor version',
  },
}

const createVersionError = (subject: string, value: unknown): CliError =>
  new CliError(
    `${subject} must be a release from ${ACCEPTED_VERSIONS}, such as v1.36 or v1.36.7, not ${JSON.stringify(value)}`,
    exitCodes.usage,
  )

/** @throws CliError */
export function readVersion(input: Input, flag: 'kubernetes-version' | 'accept-version'): string | undefined {
  const text = readString(input, flag)
  if (text === undefined) return undefined
  const version = text && normalizeVersion(text)
  if (version === undefined || /[-+]/.test(text)) throw createVersionError(`--${flag}`, text)
  return version
}

/** Returns the fields of a spec that `--kubernetes-version` changes. @throws CliError */
export function readKubernetesVersion(input: Input, current: unknown): { readonly kubernetes?: object } {
  const version = readVersion(input, 'kubernetes-version')
  return version === undefined ? {} : { kubernetes: { ...(current as object | undefined), version } }
}

/** Rewrites `spec.kubernetes` from `--set` or a file into the form of the CRD. The manager judges the range. @throws CliError */
export function normalizeKubernetes(spec: Values): Values {
  if (!isObject(spec['kubernetes'])) return spec
  const kubernetes = { ...spec['kubernetes'] } as Values
  const { version = null } = kubernetes
  if (version !== null && version !== '') {
    // YAML reads 1.36 as a number.
    const text = typeof version === 'object' ? '' : String(version)
    if (!/^v?1\.\d\d(\.\d\d?)?$/.test(text)) throw createVersionError('kubernetes.version', version)
    kubernetes['version'] = text.replace(/^v?/, 'v')
  }
  return { ...spec, kubernetes }
}
