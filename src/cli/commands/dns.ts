import { setTimeout as delay } from 'node:timers/promises'
import { systemClock } from '../../client/clock.ts'
import { MultiNamespaceClient } from '../../client/middleware/multi-namespace.ts'
import { readInteger, readSeconds, readString, readStrings, type Command } from '../command.ts'
import { CliError, exitCodes, toCliError } from '../../operations/errors.ts'
import { openHost } from '../host.ts'
import { createStderrLog, printMessage } from '../output.ts'
import { readCgroupLimit } from '../../serving/heap.ts'
import { POD_PROBE_PORT, readOwnPod } from '../../serving/pod.ts'
import { serveProbes, type Check } from '../../serving/probes.ts'
import { waitForSignal } from '../signals.ts'

const DEFAULT_SHUTDOWN_DELAY_SECONDS = 30
/** Bounds the zones of a pod without a memory limit. */
const DEFAULT_MEMORY_LIMIT_BYTES = 2 ** 31

export const command: Command = {
  name: 'dns',
  summary: 'run a DNS pod of an installation, which serves cluster DNS even while the manager is down',
  usage: 'dns [OPTIONS]',
  options: {
    kubeconfig: {
      type: 'string',
      value: 'FILE',
      description: 'kubeconfig of the host cluster',
      default: 'the service account of the pod',
    },
    namespace: {
      type: 'string',
      short: 'n',
      value: 'NAME',
      description: 'serve only the virtual clusters in this host namespace; can be repeated',
      default: 'all namespaces',
      multiple: true,
    },
    address: { type: 'string', value: 'IP', description: 'address to listen on', default: 'all addresses' },
    'probe-port': {
      type: 'string',
      value: 'N',
      description: 'serve /startupz, /livez and /readyz on this port',
      default: String(POD_PROBE_PORT),
    },
    'shutdown-delay': {
      type: 'string',
      value: 'TIME',
      description: 'how long to keep answering after SIGTERM, while nodes stop sending queries',
      default: String(DEFAULT_SHUTDOWN_DELAY_SECONDS),
    },
  },
  words: [0, 0],
  stays: true,
  examples: ['tenantry install --set dns.replicas=3'],

  async run(input) {
    const ended = waitForSignal()
    const probePort = readInteger(input, 'probe-port', 1, 65_535) ?? POD_PROBE_PORT
    const shutdownDelaySeconds = readSeconds(input, 'shutdown-delay') ?? DEFAULT_SHUTDOWN_DELAY_SECONDS
    const pod = readOwnPod()
    if (pod === undefined)
      throw new CliError(
        '"tenantry dns" runs only in a pod of an installation: POD_IPS, POD_NAME or POD_NAMESPACE is not set',
        exitCodes.usage,
        'Run "tenantry install". A manager that is started by hand serves DNS itself.',
      )
    const address = readString(input, 'address') ?? (pod.ips.some((ip) => ip.includes(':')) ? '::' : '0.0.0.0')
    await using host = await openHost({ ...input, options: { kubeconfig: input.options['kubeconfig'] } })
    const { DnsPod } = await import('../../manager/networking/dns-pod/dns-pod.ts')
    const [first, ...others] = readStrings(input, 'namespace')
    const server = new DnsPod({
      host: first === undefined ? host.client : new MultiNamespaceClient(host.client, [first, ...others]),
      pod,
      address,
      memoryLimitBytes: readCgroupLimit() ?? DEFAULT_MEMORY_LIMIT_BYTES,
      clock: systemClock,
      log: createStderrLog('info'),
    })
    // No probe depends on the host or the manager, because the pod must keep answering without them.
    const zones: Check = {
      name: 'zones',
      problem: () => (server.hasZones ? undefined : 'waiting for the host, or for the zones of another DNS pod'),
    }
    const probes = await serveProbes(
      probePort,
      address,
      { '/startupz': [], '/livez': [], '/readyz': [zones] },
      systemClock.steady,
    )
    try {
      if (await Promise.race([server.start().then(() => true), ended])) {
        process.stdout.write(`dns is ready: host ${host.label}\n`)
        await ended
        printMessage(`stopping in ${shutdownDelaySeconds} s …`)
        server.drain()
        await delay(shutdownDelaySeconds * 1000)
      }
    } catch (error) {
      throw toCliError(error, 'cannot serve DNS')
    } finally {
      await server.stop()
      probes.close()
    }
    return exitCodes.ok
  },
}
