/** The part that `pause` and `resume` share. */
import type { Phase } from '../manager/api/virtual-cluster.ts'
import { exitCodes } from '../operations/errors.ts'
import { setOnePaused, PAUSE_TIMEOUT_SECONDS } from '../operations/pausing.ts'
import { runForEach } from './batch.ts'
import { readSeconds, type Input } from './command.ts'
import { openHost } from './host.ts'
import { resolveNamespace } from './namespace.ts'

/** Sets `spec.paused` of each named virtual cluster and waits for `phase`. */
export async function setPaused(input: Input, paused: boolean, phase: Phase): Promise<number> {
  const timeout = readSeconds(input, 'timeout') ?? (paused ? PAUSE_TIMEOUT_SECONDS : 60)
  await using host = await openHost(input)
  const namespace = await resolveNamespace(host, input)
  await runForEach(input.words, (name) => setOnePaused(host, { namespace, name, paused, phase, timeout }))
  return exitCodes.ok
}
