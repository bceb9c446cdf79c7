import { kubeconfigPaths } from '../../client/kubeconfig.ts'
import { readString, type Command } from '../command.ts'
import { readCurrentContext, readOwnContext, removeContext } from '../../operations/connect/contexts.ts'
import { CliError, exitCodes } from '../../operations/errors.ts'
import { printMessage } from '../output.ts'

export const command: Command = {
  name: 'disconnect',
  summary: "remove a virtual cluster's context from your kubeconfig and switch back to the previous context",
  usage: 'disconnect [NAME] [OPTIONS]',
  options: {
    context: {
      type: 'string',
      value: 'NAME',
      description: 'name of the context',
      default: 'tenantry-NAME; without NAME, the current context',
    },
    'write-kubeconfig': {
      type: 'string',
      value: 'FILE',
      aliases: ['kubeconfig', 'kube-config'],
      description: 'kubeconfig file that has the context',
      default: 'the first file of KUBECONFIG, else ~/.kube/config',
    },
  },
  words: [0, 1],
  completesClusterNames: true,
  examples: ['tenantry disconnect', 'tenantry disconnect team-a'],

  async run(input) {
    const [name] = input.words
    const file = readString(input, 'write-kubeconfig') ?? kubeconfigPaths()[0]
    const context =
      readString(input, 'context') ?? (name === undefined ? await getCurrentContext(file) : `tenantry-${name}`)
    const namespace = readString(input, 'namespace')
    const owner = namespace === undefined ? undefined : (await readOwnContext(file, context))?.mark?.cluster
    if (owner !== undefined && owner !== `${namespace!}/${name!}`)
      throw new CliError(
        `the context "${context}" belongs to virtual cluster ${owner}`,
        exitCodes.notFound,
        'Name another context with --context.',
      )
    // A background "connect" notices that its context is gone, and exits.
    if (!(await removeContext(file, context)))
      throw new CliError(`there is no context "${context}" of a virtual cluster in ${file}`, exitCodes.notFound)
    printMessage(`context "${context}" removed from ${file}`)
    return exitCodes.ok
  },
}

/** @throws CliError unless the current context belongs to a virtual cluster */
async function getCurrentContext(file: string): Promise<string> {
  const { name, isVirtual } = await readCurrentContext(file)
  if (name !== undefined && isVirtual) return name
  throw new CliError(
    name === undefined
      ? `${file} has no current context`
      : `the current context "${name}" was not added by "tenantry connect"`,
    exitCodes.notFound,
    'To remove another context, run "tenantry disconnect NAME".',
  )
}
