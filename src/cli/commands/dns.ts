import { serveDnsPod } from '../../serving/dns-pod.ts'
import { readInteger, readSeconds, readString, readStrings, type Command } from '../command.ts'
import { CliError, exitCodes } from '../../operations/errors.ts'
import { openHost } from '../host.ts'
import { createStderrLog } from '../output.ts'
import { POD_PROBE_PORT, readOwnPod } from '../../serving/pod.ts'
import { waitForSignal } from '../signals.ts'

const DEFAULT_SHUTDOWN_DELAY_SECONDS = 30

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
    await serveDnsPod(host, {
      pod,
      address,
      probePort,
      shutdownDelaySeconds,
      namespaces: readStrings(input, 'namespace'),
      log: createStderrLog('info'),
      ended,
      onReady: () => process.stdout.write(`dns is ready: host ${host.label}\n`),
    })
    return exitCodes.ok
  },
}
