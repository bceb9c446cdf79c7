/** The part that `pause` and `resume` share. */
import { exitCodes } from '../operations/errors.ts'
import { setOnePaused, PAUSE_TIMEOUT_SECONDS } from '../operations/pausing.ts'
import { runForEach } from './batch.ts'
import { readSeconds, type Command, type Input } from './command.ts'
import { readSelection } from './flags/selection.ts'
import { resolveTarget } from './target.ts'

/** Sets `spec.paused` of each named or selected virtual cluster and waits for the result. */
export async function setPaused(command: Command, input: Input, paused: boolean): Promise<number> {
  const timeout = readSeconds(input, 'timeout') ?? (paused ? PAUSE_TIMEOUT_SECONDS : 60)
  const phase = paused ? 'Paused' : 'Running'
  const selection = readSelection(command, input)
  await using target = await resolveTarget(input, { intent: 'change', selection })
  await runForEach(
    target,
    ({ host, namespace, name, listed }) =>
      setOnePaused(host, { namespace, name, uid: listed?.metadata.uid, paused, phase, timeout }),
    selection,
  )
  return exitCodes.ok
}
