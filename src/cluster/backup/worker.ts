/** The job that parses an uploaded backup. */
import { serveJob } from '../jobs/serve.ts'
import { inspectBackup } from './inspect.ts'

serveJob(inspectBackup)
