// A manager that runs until it is stopped or loses leadership. Its arguments are its name, the host's kubeconfig, its
// data directory and the lease duration in seconds. A number sent to it advances its clock by that many milliseconds.
import { readFileSync } from 'node:fs'
import { systemClock } from '../../../src/client/clock.ts'
import { HttpsClient } from '../../../src/client/https.ts'
import { parseKubeconfig } from '../../../src/client/kubeconfig.ts'
import { createJsonLog } from '../../../src/cluster/log.ts'
import { Runtime } from '../../../src/cluster/runtime/runtime.ts'
import { openStore } from '../../../src/cluster/storage/store.ts'
import { createManager } from '../../../src/manager/setup.ts'

const [userAgent, kubeconfig, dataDir, seconds] = process.argv.slice(2) as [string, string, string, string]
const log = createJsonLog((line) => process.stderr.write(line), 'info')
const choice = { store: 'sqlite', dataDir } as const
const connection = parseKubeconfig(readFileSync(kubeconfig, 'utf8'))
let step = 0
process.on('message', (milliseconds: number) => (step += milliseconds))
const clock = { ...systemClock, now: () => Date.now() + step }
const manager = createManager({
  ...choice,
  host: new HttpsClient(connection, { userAgent }),
  connection,
  runtime: new Runtime({ log, clock, store: await openStore(choice) }),
  log,
  leaseSeconds: Number(seconds),
  onLost: () => process.exit(3),
})
await manager.start()
process.on('SIGTERM', () => void manager.stop().then(() => process.exit(0)))
