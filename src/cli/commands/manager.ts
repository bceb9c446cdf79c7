import { resolve } from 'node:path'
import type { ManagerSettings } from '../../serving/manager-processes.ts'
import { serveManager } from '../../serving/manager.ts'
import { readInteger, readSeconds, readString, readStrings, type Command, type Input } from '../command.ts'
import { exitCodes } from '../../operations/errors.ts'
import { openHost, type OpenHost } from '../host.ts'
import type { ManagerSetup } from '../../manager/setup.ts'
import { createStderrLog } from '../output.ts'
import { defaultDataDir } from '../../operations/paths.ts'
import { databaseOptions, takeStoreSettings } from '../flags/database.ts'
import { dnsOptions, readDnsPortRange } from '../flags/dns.ts'
import { choosePrograms } from '../../serving/programs.ts'
import { kubernetesDirOption, readKubernetesDir } from '../flags/kubernetes-dir.ts'
import { memoryOptions, readMemoryFlags } from '../flags/memory.ts'
import { podCidrOption, readPodCidrs } from '../flags/pod-cidr.ts'
import { processesOption, readProcesses } from '../flags/processes.ts'
import { readOwnPod, POD_DATA_DIR, POD_LOCAL_METRICS_PORT, POD_PROBE_PORT, type Pod } from '../../serving/pod.ts'
import { readOwnVersion } from '../../operations/version.ts'
import { readEgressFlags, egressOptions } from '../flags/egress.ts'
import { readPolicyFlags, rulesOptions } from '../flags/rules.ts'
import { waitForSignal } from '../signals.ts'
import { applyHttp2Option, runOptions } from '../flags/run-options.ts'

export const command: Command = {
  name: 'manager',
  summary: 'run the manager, with any Kubernetes cluster as the host',
  usage: 'manager --kubeconfig FILE [OPTIONS]',
  options: {
    kubeconfig: {
      type: 'string',
      value: 'FILE',
      description: 'kubeconfig of the host cluster',
      default: 'a running "tenantry up", else the current kubeconfig, else the service account of the pod',
    },
    'data-dir': {
      ...runOptions['data-dir']!,
      default: `${runOptions['data-dir']!.default!}, in an installation ${POD_DATA_DIR}`,
    },
    store: {
      ...runOptions['store']!,
      description: 'sqlite (in the data directory), postgres or memory',
      default: 'postgres if a database URL is set, else sqlite',
      choices: ['sqlite', 'postgres', 'memory'],
    },
    ...databaseOptions,
    http2: runOptions['http2']!,
    address: {
      type: 'string',
      value: 'IP',
      description: 'address on which the API servers of virtual clusters listen; each replica needs its own',
      default: 'all addresses in an installation, else 127.0.0.1',
    },
    'advertise-address': {
      type: 'string',
      value: 'IP,…',
      description: 'addresses at which host pods reach those API servers, one per IP family',
      default: 'the pod IPs in an installation, else the value of --address',
    },
    namespace: {
      type: 'string',
      short: 'n',
      value: 'NAME',
      description:
        'restrict the manager to this host namespace, so that it needs no cluster-wide permissions; can be repeated',
      default: 'all namespaces',
      multiple: true,
    },
    ...dnsOptions,
    'control-plane-pods-namespace': {
      type: 'string',
      value: 'NAME',
      description:
        'run dedicated control planes as pods of the installation in this namespace; "tenantry install" sets it',
      default: 'they are child processes',
    },
    ...podCidrOption,
    ...egressOptions,
    ...rulesOptions,
    ...memoryOptions,
    ...processesOption,
    ...kubernetesDirOption,
    'no-escalation-policy': {
      type: 'boolean',
      description: 'let every user who may create a VirtualCluster exceed the defaults, without the verb "escalate"',
    },
    'audit-dir': {
      type: 'string',
      value: 'DIR',
      description: 'directory of the audit logs of virtual clusters, which replicas can share',
      default: 'audit in the data directory',
    },
    'backup-dir': {
      type: 'string',
      value: 'DIR',
      description: 'directory of the scheduled backups with the storage type volume, which replicas must share',
      default: 'such backups fail',
    },
    'lease-duration': {
      type: 'string',
      value: 'TIME',
      description: 'time after which other managers take over from this one if it does not respond',
      default: '10 with --store postgres, else 30',
    },
    'metrics-port': {
      type: 'string',
      value: 'N',
      description: 'serve metrics on this port of 127.0.0.1, at /metrics',
      default: `in an installation ${POD_LOCAL_METRICS_PORT}, else not served`,
    },
    'probe-port': {
      type: 'string',
      value: 'N',
      description: 'serve /startupz, /livez and /readyz on this port',
      default: `in an installation ${POD_PROBE_PORT} on all addresses, else not served`,
    },
  },
  words: [0, 0],
  stays: true,
  examples: [
    'tenantry manager --kubeconfig ~/.kube/config',
    'tenantry manager --kubeconfig host.kubeconfig --data-dir ./data',
  ],

  async run(input) {
    const ended = waitForSignal()
    applyHttp2Option(input)
    const pod = readOwnPod()
    const probePort = readInteger(input, 'probe-port', 1, 65_535) ?? (pod === undefined ? undefined : POD_PROBE_PORT)
    const settings = await readSettings(input, pod)
    await serveManager({
      settings,
      pod,
      probePort,
      metricsPort: readInteger(input, 'metrics-port', 1, 65_535),
      namespaces: readStrings(input, 'namespace'),
      log: createStderrLog('info'),
      ended,
      openHost: () => openOwnHost(input),
      onReady: (host) => process.stdout.write(`manager is ready: host ${host.label}\n`),
    })
    return exitCodes.ok
  },
}

const openOwnHost = (input: Input): Promise<OpenHost> =>
  openHost({ ...input, options: { kubeconfig: input.options['kubeconfig'] } })

/** Reads the flags that can be wrong, before anything is opened. @throws CliError */
async function readSettings(input: Input, pod: Pod | undefined): Promise<ManagerSettings> {
  const auditDir = readString(input, 'audit-dir')
  const backupDir = readString(input, 'backup-dir')
  const leaseSeconds = readSeconds(input, 'lease-duration', { least: 2, most: 600 })
  const dataDir = resolve(readString(input, 'data-dir') ?? (pod === undefined ? defaultDataDir() : POD_DATA_DIR))
  const memory = readMemoryFlags(input)
  const store = takeStoreSettings(input)
  return {
    dataDir,
    processes: readProcesses(input, { ...memory, isInMemory: store === 'memory', isInstalled: pod !== undefined }),
    auditDir: auditDir && resolve(auditDir),
    backupDir: backupDir ? resolve(backupDir) : undefined,
    podCidrs: readPodCidrs(input),
    dnsPortRange: readDnsPortRange(input),
    ...(await readPolicyFlags(input)),
    ...memory,
    // In a pod, only the data directory is writable and kept.
    programs: choosePrograms(readKubernetesDir(input), pod && dataDir),
    ...(leaseSeconds !== undefined && { leaseSeconds }),
    store,
    dnsPodsNamespace: readString(input, 'dns-pods-namespace'),
    controlPlanePodsNamespace: readString(input, 'control-plane-pods-namespace'),
    version: readOwnVersion(),
    egress: readEgressFlags(input),
    escalationPolicy: input.options['no-escalation-policy'] !== true,
    ...resolveAddresses(readString(input, 'address'), readString(input, 'advertise-address')?.split(',') ?? pod?.ips),
  }
}

/** A manager in a pod listens on all addresses. Elsewhere it listens on loopback, unless the flags say otherwise. */
function resolveAddresses(
  address?: string,
  advertised?: readonly string[],
): Pick<ManagerSetup, 'address' | 'advertised'> {
  const every = advertised?.some((one) => one.includes(':')) === true ? '::' : '0.0.0.0'
  const listen = address ?? (advertised === undefined ? undefined : every)
  return {
    ...(listen !== undefined && { address: listen }),
    ...(advertised !== undefined && { advertised }),
  }
}
