/** The entry point of a manager's worker process (`manager/supervisor`). */
import { serveSupervisor } from '../serving/manager-worker.ts'
import { createHostClient } from './host.ts'
import { createStderrLog } from './output.ts'

// A service manager signals all processes at once, and only the supervisor knows when a worker may stop.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => undefined)
serveSupervisor({ log: createStderrLog('info'), createClient: createHostClient })
