/** Entry point of the worker thread for large objects. Runs jobs in sequence. */
import { parentPort } from 'node:worker_threads'
import { StatusError } from '../../machinery/status.ts'
import type { JobName, Jobs, Reply, Request } from './contract.ts'
import { jobs } from './jobs.ts'

async function runJob({ id, job, input }: Request): Promise<Reply> {
  try {
    const work = jobs[job] as (given: typeof input) => Jobs[JobName]['output'] | Promise<Jobs[JobName]['output']>
    return { id, output: await work(input) }
  } catch (error) {
    if (error instanceof StatusError) return { id, status: error.status }
    return { id, failure: String((error as Error).stack ?? error) }
  }
}

parentPort!.on('message', (request: Request) => void runJob(request).then((reply) => parentPort!.postMessage(reply)))
