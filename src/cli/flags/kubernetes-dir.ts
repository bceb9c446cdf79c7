/** The flag that tells a manager where the programs of Kubernetes are. */
import { findDirectoryProblem } from '../../serving/programs.ts'
import { readString, type Command, type Input } from '../command.ts'
import { printMessage } from '../output.ts'

export const kubernetesDirOption: Command['options'] = {
  'kubernetes-dir': {
    type: 'string',
    value: 'DIR',
    description:
      'take kube-apiserver and kube-controller-manager for spec.kubernetes.version from DIR/VERSION/, and download nothing',
    default: 'they are downloaded once to $XDG_CACHE_HOME/tenantry/kubernetes or ~/.cache/tenantry/kubernetes',
  },
}

/** Returns the value of `--kubernetes-dir`, and warns if it is of no use. */
export function readKubernetesDir(input: Input): string | undefined {
  const directory = readString(input, 'kubernetes-dir')
  const problem = findDirectoryProblem(directory)
  if (problem !== undefined) printMessage(`warning: --kubernetes-dir ${problem}`)
  return directory
}
