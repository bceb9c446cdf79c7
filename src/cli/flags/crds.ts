/** The flag that installs CustomResourceDefinitions into a cluster at its start. */
import { readStrings, type Command, type Input } from '../command.ts'
import { CliError, exitCodes } from '../../operations/errors.ts'
import { createStderrLog, printMessage } from '../output.ts'

export const crdOptions: Command['options'] = {
  crds: {
    type: 'string',
    value: 'DIR',
    multiple: true,
    description: 'folder or file with CustomResourceDefinitions to serve before the cluster is ready; may be repeated',
  },
}

/**
 * Reads the files at once, so that a wrong path fails before anything starts.
 * @returns the function that installs the CRDs, or undefined without the flag
 * @throws CliError
 */
export async function readCrdFlags(input: Input): Promise<((kubeconfig: string) => Promise<void>) | undefined> {
  const paths = readStrings(input, 'crds')
  if (paths.length === 0) return undefined
  const [{ installDefinitions, readDefinitions }, { parseKubeconfig }] = await Promise.all([
    import('../../client/definitions.ts'),
    import('../../client/kubeconfig.ts'),
  ])
  const definitions = await readDefinitions(paths, (message) => printMessage(`warning: --${message}`)).catch(rethrow)
  return (kubeconfig) =>
    installDefinitions(parseKubeconfig(kubeconfig), definitions, createStderrLog('warn')).catch(rethrow)
}

function rethrow(error: unknown): never {
  throw new CliError(`--crds: ${(error as Error).message}`, exitCodes.usage)
}
