/** A context in the user's kubeconfig that points to a port of this process and lasts as long as the process. */
import { addContext, readOwnContext, removeContext, type ContextTarget } from './contexts.ts'

/** Milliseconds between checks that the context still points to this process. */
const CHECK_INTERVAL_MS = 2000

export interface HeldContext {
  /** The name of the context. */
  readonly name: string
  readonly kubeconfig: string
  /** The server in the kubeconfig. Its port identifies this process. */
  readonly server: string
  readonly destination: ContextTarget
}

/**
 * Adds the context, waits, and removes it.
 * @param ended resolves when the process is asked to stop
 * @returns `taken` if another command removed or replaced the context
 */
export async function holdContext(
  file: string,
  { name, kubeconfig, server, destination }: HeldContext,
  ready: () => void,
  ended: Promise<unknown>,
): Promise<'ended' | 'taken'> {
  await addContext(file, name, kubeconfig, destination)
  const taken = Promise.withResolvers<'taken'>()
  const check = (): void =>
    void readOwnContext(file, name).then(
      (now) => now?.server === server || taken.resolve('taken'),
      // The file may be unreadable while the user edits it.
      () => undefined,
    )
  const timer = setInterval(check, CHECK_INTERVAL_MS)
  try {
    ready()
    return await Promise.race([ended.then(() => 'ended' as const), taken.promise])
  } finally {
    clearInterval(timer)
    await removeContext(file, name, server)
  }
}
