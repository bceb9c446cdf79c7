/** The sections of the benchmark page: what each runs, and its method. */

export interface Section {
  readonly title: string
  /** Arguments of `node`. The figures that they publish become the rows. */
  readonly commands: readonly string[]
  readonly method: string
  /** The heading of the column with the references. */
  readonly reference?: string
  readonly hasPlot?: true
}

export const formatCommand = (command: string): string => `node ${command}`

export const SECTIONS: readonly Section[] = [
  {
    title: 'API server',
    commands: ['bench/go-client.ts'],
    method:
      'The reference is kube-apiserver 1.37.1 with etcd. A client-go program with 16 workers creates 2,000 pods, patches their status and lists them 16 times,\nwithout controllers. Fresh is the first pass after a start, and warm the third. A server that keeps running is warm.',
    reference: 'kube-apiserver',
    hasPlot: true,
  },
  {
    title: 'Other requests to the API server',
    commands: ['bench/server.ts'],
    method: 'A Node client sends 16 requests at a time to the same two servers, which hold 3,000 pods.',
    reference: 'kube-apiserver',
  },
  {
    title: 'kube-apiserver in a virtual cluster',
    commands: ['bench/upstream.ts'],
    method:
      'A cluster with `spec.kubernetes.version` and the same kube-apiserver on etcd take turns, both with kube-controller-manager. A Node client sends\n16 requests at a time. Memory covers the three processes of each cluster, and not the manager.',
    reference: 'On etcd',
    hasPlot: true,
  },
  {
    title: 'Real control plane as host',
    commands: ['bench/real.ts'],
    method:
      'Each burst gets a new host: kube-apiserver, etcd, the controller manager and the scheduler on half of the cores, with 100 simulated nodes.\nDirect bursts run without a manager. CPU per pod covers its start and its deletion. A syncer only adds work, so a rate or latency ratio below 1 rejects the run.',
    reference: 'Directly on the host',
    hasPlot: true,
  },
  {
    title: 'Noisy neighbours',
    commands: ['bench/neighbours.ts'],
    method:
      "A quiet tenant's gets are timed while a neighbour serves 64 connections with 10 MB lists, packed, in another worker, or after `engine: auto` has moved it. The forwarded\ncase copies that traffic through a relay process, as for a pod. The bare echo process shows what sharing the cores with that load costs any program.\nThe moved control plane is confined to half of the cores. A measurement is repeated if a hypervisor took over 1 % of its CPU time.",
    reference: 'Alone',
    hasPlot: true,
  },
  {
    title: 'Pod starts beside a busy tenant',
    commands: ['bench/pods.ts greedy'],
    method:
      'A neighbour starts 2,000 pods. A lone pod is due every 100 ms, alternately in a quiet tenant and directly on the embedded host, and is timed from that moment.\nThe direct pod shows the share of the host. The rate of the busy tenant is compared with an undisturbed burst.',
    reference: 'Alone',
    hasPlot: true,
  },
  {
    title: 'Large installation',
    commands: ['bench/scale.ts'],
    method:
      'A manager with the heap settings of a 4 GiB pod creates, reconfigures, restarts and deletes 10,000 and 1,000 virtual clusters, a tenth of them with pods. Their clients reconnect at once.\nA block is the longest event-loop tick of a step, without the time in which other threads had the core. The table gives the median of the rounds, and a single round can exceed the goal.',
    reference: '1,000 clusters',
  },
  {
    title: 'Packed control planes',
    commands: ['bench/creation.ts', '--expose-gc bench/tenants.ts 1000 0'],
    method:
      'The embedded host runs in the same process, and its CPU time\ncounts. Each request uses a new TLS connection.',
  },
  {
    title: 'Dedicated control planes',
    commands: ['bench/dedicated.ts'],
    method: 'The control planes are child processes. A pod also takes the time that the host needs to start it.',
  },
  {
    title: 'Manager',
    commands: ['bench/manager.ts'],
    method:
      'The manager runs in its own process, with 200 virtual clusters and 4,000 pods. Memory is resident memory at rest, for each item. It includes\nwhat the process allocates once, so larger installations need less for each. Plan with these figures, and leave room for the peak. The garbage collection that returns memory after a load can pause an idle manager for over a second.',
  },
  {
    title: 'PostgreSQL store',
    commands: ['bench/postgres.ts'],
    method:
      'PostgreSQL 15 is reached over loopback. The stores take turns in one process, with 100 keyspaces and values of 1,500 bytes.',
    reference: 'SQLite',
  },
  {
    title: 'Replicas',
    commands: ['bench/replicas.ts'],
    method:
      "One manager and three replicas on PostgreSQL do the same work, each with a new host and database. The database's CPU time is not counted.\nAs a control, the replicas together cannot use less CPU than one manager.",
    reference: 'One manager',
  },
  {
    title: 'Fork',
    commands: ['bench/fork.ts'],
    method: 'The objects are ConfigMaps with 700 bytes of data. Each time ends with the first response of the copy.',
    reference: '`backup` and `restore --as`',
  },
  {
    title: 'Sleeping and idle clusters',
    commands: ['bench/sleep.ts wake', 'bench/sleep.ts fit 3000 1024'],
    method:
      'The second command runs clusters with 1 MiB of objects each in a manager that a cgroup limits to 1 GiB, and kills\nthe manager once.',
  },
  {
    title: 'Restart of the manager',
    commands: ['--expose-gc --max-old-space-size=6000 bench/restart.ts'],
    method: 'The embedded host restarts in the same process.',
  },
  {
    title: 'DNS',
    commands: ['bench/dns.ts'],
    method: 'Each server runs in its own process and serves the same objects.',
    reference: 'CoreDNS',
  },
  {
    title: 'Node agent',
    commands: ['bench/node-services.ts'],
    method: 'The agent writes nftables rules into real network namespaces.',
  },
  {
    title: 'Isolation profiles',
    commands: ['bench/isolation.ts'],
    method: 'The pods run on a real node, and gVisor uses ptrace.',
    reference: 'Directly on the host',
  },
]
