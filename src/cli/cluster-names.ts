/** Parses `NAME` and `NAMESPACE/NAME`, and rejects what cannot be a segment of a URL path. */
import { isPathSegmentName } from '../machinery/names.ts'
import { CliError, exitCodes } from '../operations/errors.ts'

/** `kubectl get -o name` writes this before the slash. No namespace has a dot in its name. */
const KUBECTL_PREFIX = 'virtualcluster.tenantry.dev'

export interface ClusterName {
  readonly namespace: string | undefined
  readonly name: string
}

/** @throws CliError */
export function parseClusterName(word: string): ClusterName {
  const parts = word.split('/')
  if (parts.length > 2 || parts.some((part) => part === '' || isPathSegmentName(part).length > 0))
    throw new CliError(`"${word}" is not a name of a virtual cluster`, exitCodes.usage, 'Write NAME or NAMESPACE/NAME.')
  if (parts.length === 2 && parts[0] === KUBECTL_PREFIX)
    throw new CliError(
      `"${word}" is a name from kubectl, which does not say the namespace of the virtual cluster`,
      exitCodes.usage,
      'Write NAME or NAMESPACE/NAME, as "tenantry list -o name" does.',
    )
  return { name: parts.pop()!, namespace: parts.pop() }
}

/** @throws CliError */
export function checkNamespaceOption(namespace: string): void {
  const [problem] = isPathSegmentName(namespace)
  if (problem !== undefined) throw new CliError(`--namespace is "${namespace}", it ${problem}`, exitCodes.usage)
}

/**
 * Returns the namespace that --namespace or all names state. A bare name never takes the namespace of another name, because
 * a command could then delete the wrong virtual cluster.
 *
 * @throws CliError if a name contradicts --namespace
 */
export function findCommonNamespace(names: readonly ClusterName[], option: string | undefined): string | undefined {
  const namespace = option ?? names[0]?.namespace
  const other = names.find((one) => (one.namespace ?? option) !== namespace)
  if (other === undefined) return namespace
  if (option === undefined) return undefined
  throw new CliError(
    `"${other.namespace!}/${other.name}" contradicts --namespace "${option}"`,
    exitCodes.usage,
    'Leave out --namespace.',
  )
}
