/** Helm's messages may quote a chart's values, and more users may read a status than a Secret. */
import { JobFailedError } from '../../cluster/jobs/contract.ts'
import { runJob } from '../../cluster/jobs/run.ts'
import { InitError, type ChartEntry } from './content.ts'
import type { Target } from './manifests.ts'
import { buildJob, MAX_MASKED_LENGTH } from './tasks.ts'

const MASK = '***'

/** Returns a function that hides what the chart has from Secrets, in plain text and in base64. @throws InitError */
export async function createMask(
  { signal, jobs, reserve }: Target,
  chart: ChartEntry,
): Promise<(message: string) => string> {
  const password = chart.credentials?.password ?? ''
  const values = chart.spec.valuesFrom?.secretKeyRef === undefined ? '' : chart.values[0]!
  let words = ''
  try {
    if (password || values)
      words = await runJob(jobs, buildJob('parsing the values', { type: 'secrets', password, values }, signal))
    reserve(Buffer.byteLength(words))
  } catch (error) {
    const cause = error instanceof JobFailedError ? ' is not valid YAML' : `: ${(error as Error).message}`
    throw new InitError(`${chart.field}.valuesFrom${cause}`)
  }
  return (message) =>
    words
      .split('\n')
      .reduce((text, word) => (word ? text.replaceAll(word, MASK) : text), message.slice(0, MAX_MASKED_LENGTH))
}
