/** The flags for clusters that run kube-apiserver. */
import { ACCEPTED_VERSIONS, normalizeVersion } from '../../manager/api/kubernetes.ts'
import { CliError, exitCodes } from '../../operations/errors.ts'
import { readString, type Command, type Input } from '../command.ts'

export const kubernetesDirOption: Command['options'] = {
  'kubernetes-dir': {
    type: 'string',
    value: 'DIR',
    description:
      'take kube-apiserver and kube-controller-manager for spec.kubernetes.version from DIR/VERSION/, and download nothing',
    default: 'they are downloaded once to $XDG_CACHE_HOME/tenantry/kubernetes or ~/.cache/tenantry/kubernetes',
  },
}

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
      'allow kube-apiserver of this version to get the data, although that is a downgrade or skips a minor version',
  },
}

/** @throws CliError */
export function readVersion(input: Input, flag: 'kubernetes-version' | 'accept-version'): string | undefined {
  const text = readString(input, flag)
  if (text === undefined) return undefined
  const version = text && normalizeVersion(text)
  if (version === undefined || /[-+]/.test(text))
    throw new CliError(
      `--${flag} must be a release from ${ACCEPTED_VERSIONS}, such as v1.36 or v1.36.7, not ${JSON.stringify(text)}`,
      exitCodes.usage,
    )
  return version
}

/** Returns the fields of a spec that `--kubernetes-version` changes. @throws CliError */
export function readKubernetesVersion(input: Input, current: unknown): { readonly kubernetes?: object } {
  const version = readVersion(input, 'kubernetes-version')
  return version === undefined ? {} : { kubernetes: { ...(current as object | undefined), version } }
}
