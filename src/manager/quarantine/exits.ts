/** Turns the files that ended processes have left in the data directory into findings, and removes the files. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Log } from '../../controllers/contract.ts'
import { parseJson } from '../../machinery/codec/json.ts'
import type { Strike } from '../api/quarantine.ts'
import { blameManager, blameWorker, type Finding, type WorkerExit } from './blame.ts'
import { getEvidenceFile, listEvidenceFiles, removeEvidence, type Evidence } from './evidence.ts'

/** Earlier builds stored findings instead of evidence. */
const FINDINGS_FILE = 'quarantine.json'

/** Call it before another worker of that name starts. The cause that the worker's watchdog has seen takes precedence. */
export function blameWorkerExit(
  dataDir: string,
  exit: WorkerExit,
  log?: Log,
): { cause: Strike['cause'] | undefined; findings: Finding[] } {
  const judge = (content: unknown) => {
    const evidence = content as Evidence
    return { cause: evidence.cause ?? exit.cause, findings: blameWorker(evidence, exit) }
  }
  return takeFile(getEvidenceFile(dataDir, exit.worker), judge, log) ?? { cause: exit.cause, findings: [] }
}

/** Blames the exits of an earlier manager and of its workers. Call it before a watchdog of this manager has a cluster. */
export function blameEarlierExits(dataDir: string, now: number, log?: Log): Finding[] {
  if (!existsSync(dataDir)) return []
  const readFindings = (content: unknown): Finding[] => [...(content as { findings: Finding[] }).findings]
  const judge = (content: unknown): Finding[] => blameManager(content as Evidence, now)
  return [
    takeFile(join(dataDir, FINDINGS_FILE), readFindings, log),
    ...listEvidenceFiles(dataDir).map((file) => takeFile(file, judge, log)),
  ].flatMap((findings) => findings ?? [])
}

/** Returns undefined if the file is missing or damaged, as after a power loss. Neither may prevent a start. */
function takeFile<T>(file: string, judge: (content: unknown) => T, log: Log | undefined): T | undefined {
  try {
    const text = readFileSync(file, 'utf8')
    removeEvidence(file)
    return judge(parseJson(text))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT')
      log?.warn('cannot read which virtual cluster ended a process', { file, error: String(error) })
    return undefined
  }
}
