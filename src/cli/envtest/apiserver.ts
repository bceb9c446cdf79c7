/** The program that envtest starts as kube-apiserver: an embedded cluster with envtest's port and certificates. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ENVTEST_OPTIONS } from '../../cluster/envtest.ts'
import { ONLY_CLUSTER } from '../../cluster/storage/store.ts'
import { runApiServer } from '../../serving/envtest/apiserver.ts'
import { readInteger, readString } from '../command.ts'
import { createStderrLog } from '../output.ts'
import { readAuditFlags } from '../flags/audit.ts'
import { readAuthenticationFlags } from '../flags/authentication.ts'
import { parseServiceRange } from '../flags/service-range.ts'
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
    serviceCidr: parseServiceRange(readString(input, 'service-cluster-ip-range')) ?? ENVTEST_OPTIONS.serviceCidr,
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
  await runApiServer(
    { ...options, audit },
    {
      etcdServers: readString(input, 'etcd-servers')!,
      log,
      ended,
      onReady: (url) => process.stdout.write(`cluster is ready: ${url}\n`),
    },
  )
}
