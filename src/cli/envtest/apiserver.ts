/** The program that envtest starts as kube-apiserver: an embedded cluster with envtest's port and certificates. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { startCluster } from '../../cluster/cluster.ts'
import { ENVTEST_OPTIONS } from '../../cluster/envtest.ts'
import { Runtime } from '../../cluster/runtime/runtime.ts'
import { simulatedNodes } from '../../cluster/simulated.ts'
import { ONLY_CLUSTER, openStore } from '../../cluster/storage/store.ts'
import { hostControllers } from '../../controllers/controller-sets.ts'
import { readInteger, readString } from '../command.ts'
import { createStderrLog } from '../output.ts'
import { makeDataDir } from '../../operations/paths.ts'
import { readAuditFlags } from '../flags/audit.ts'
import { readAuthenticationFlags } from '../flags/authentication.ts'
import { parseServiceRange } from '../flags/service-range.ts'
import { fetchDataDir } from '../../serving/envtest/etcd.ts'
import { parseApiServerFlags, readDisabledPlugins } from './flags.ts'

/** Serves until `ended` resolves. @throws CliError */
export async function serveApiServer(args: readonly string[], ended: Promise<void>): Promise<void> {
  const input = parseApiServerFlags(args)
  const certDir = readString(input, 'cert-dir')!
  const advertiseAddress = readString(input, 'advertise-address')
  const options = {
    id: ONLY_CLUSTER,
    name: 'envtest',
    address: readString(input, 'bind-address') ?? '127.0.0.1',
    port: readInteger(input, 'secure-port', 1, 65_535)!,
    ...(advertiseAddress !== undefined && { advertiseAddress }),
    serviceCidr: parseServiceRange(readString(input, 'service-cluster-ip-range'), false) ?? ENVTEST_OPTIONS.serviceCidr,
    disabledAdmissionPlugins: readDisabledPlugins(input),
    tls: {
      certificate: readFileSync(join(certDir, 'apiserver.crt'), 'utf8'),
      key: readFileSync(join(certDir, 'apiserver.key'), 'utf8'),
      clientCa: readFileSync(readString(input, 'client-ca-file')!, 'utf8'),
    },
    ...(await readAuthenticationFlags(input)),
  }
  const log = createStderrLog('warn')
  const audit = await readAuditFlags(input, log)
  const dataDir = await fetchDataDir(readString(input, 'etcd-servers')!)
  makeDataDir(dataDir)
  const runtime = new Runtime({ log, store: await openStore({ store: 'sqlite', dataDir }) })
  try {
    await using cluster = await startCluster({
      ...options,
      runtime,
      audit,
      controllers: (facts) => hostControllers({ ...facts, nodes: 0 }, 'none'),
      ...simulatedNodes(runtime.now),
    })
    process.stdout.write(`cluster is ready: ${cluster.url}\n`)
    await ended
  } finally {
    await runtime.close()
    await audit?.output.close()
  }
}
