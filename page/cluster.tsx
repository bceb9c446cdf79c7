/** The detail view of a virtual cluster, with its pods in the virtual cluster and on the host. */
import type { PodRow } from '../src/ui/contract.ts'
import { Events } from './events.tsx'
import { Pods, Trouble } from './overview.tsx'
import { Age, Command, Fact, State } from './parts.tsx'
import { Quota } from './quota.tsx'
import { chosen, clusters, host, pods } from './state.ts'
import { order, Table, type Column } from './table.tsx'
import { bytes, cores, seconds } from './units.ts'

export function Cluster() {
  const id = chosen.value
  const row = clusters.value.find(({ namespace, name }) => `${namespace}/${name}` === id)
  if (row === undefined) return <Gone id={id} />
  const amounts = host.value?.metrics === true ? row.used : row.requested
  return (
    <>
      <nav>
        <a href="#">← All virtual clusters</a>
      </nav>
      <section class="head">
        <h1>
          {row.name} <State phase={row.phase} />
        </h1>
        <Trouble row={row} />
        <dl>
          <Fact name="Namespace">{row.namespace}</Fact>
          {row.endpoint !== undefined && (
            <Fact name="API server">
              <code>{row.endpoint}</code>
            </Fact>
          )}
          {row.version !== undefined && <Fact name="Kubernetes">{row.version}</Fact>}
          <Fact name="Pods on the host">
            <Pods {...row} />
          </Fact>
          {amounts !== undefined && (
            <Fact name={host.value?.metrics === true ? 'In use' : 'Requested'}>
              {cores(amounts.cpu)} CPU, {bytes(amounts.memory)}
            </Fact>
          )}
          {row.wait !== undefined && <Fact name="Sync latency">{seconds(row.wait)}</Fact>}
          {row.store !== undefined && (
            <Fact name="Stored data">
              {row.store.used} of {row.store.limit}
            </Fact>
          )}
          <Fact name="Engine">{row.engine}</Fact>
          <Fact name="Placement">{row.placement}</Fact>
          <Fact name="Age">
            <Age since={row.created} />
          </Fact>
          <Fact name="Connect">
            <Command words={`connect ${row.name}${row.namespace === 'tenantry' ? '' : ` -n ${row.namespace}`}`} />
          </Fact>
        </dl>
      </section>
      <Quota rows={row.quota ?? []} />
      <PodTable />
      <Events of={id} />
    </>
  )
}

const Gone = ({ id }: { id: string }) => (
  <section class="card first">
    <h1>There is no virtual cluster {id}</h1>
    <p>
      <a href="#">← All virtual clusters</a>
    </p>
  </section>
)

const by = order()

const amount = (what: 'cpu' | 'memory', which: 'used' | 'requested'): Column<PodRow> => {
  const of = (pod: PodRow) => pod[which]?.[what]
  const format = what === 'cpu' ? cores : bytes
  return {
    name: `${what === 'cpu' ? 'CPU' : 'Memory'} ${which}`,
    number: true,
    by: (pod) => of(pod) ?? -1,
    cell: (pod) => (of(pod) === undefined ? <span class="quiet">–</span> : format(of(pod)!)),
  }
}

/** Shows name and namespace on two lines, each truncated to fit. */
const Names = ({ name, namespace }: { name: string; namespace: string }) => (
  <span class="names" title={`${namespace}/${name}`}>
    <span>{name}</span> <span class="quiet small">{namespace}</span>
  </span>
)

const buildColumns = (which: 'used' | 'requested'): readonly Column<PodRow>[] => [
  {
    name: 'Pod',
    plain: true,
    by: (pod) => pod.name,
    cell: (pod) => (
      <>
        <Names {...pod} />
        {pod.problem !== undefined && <div class="problem">{pod.problem}</div>}
      </>
    ),
  },
  {
    name: 'State',
    plain: true,
    by: (pod) => pod.reason ?? pod.phase,
    cell: (pod) => <State phase={pod.reason ?? pod.phase} problem={pod.problem !== undefined} />,
  },
  { name: 'Ready', number: true, by: (pod) => pod.ready, cell: (pod) => `${pod.ready}/${pod.containers}` },
  { name: 'Restarts', number: true, by: (pod) => pod.restarts, cell: (pod) => pod.restarts },
  amount('cpu', which),
  amount('memory', which),
  { name: 'Age', number: true, by: (pod) => -pod.created, cell: (pod) => <Age since={pod.created} /> },
  {
    name: 'On the host',
    by: (pod) => pod.host?.name ?? '',
    cell: (pod) => (pod.host === undefined ? <span class="quiet">not synced</span> : <Names {...pod.host} />),
  },
  {
    name: 'Node',
    by: (pod) => pod.node ?? '',
    cell: ({ node = '–' }) => (
      <span class="names quiet" title={node}>
        <span>{node}</span>
      </span>
    ),
  },
]

const COLUMNS = { used: buildColumns('used'), requested: buildColumns('requested') }

function PodTable() {
  const all = pods.value
  const columns = COLUMNS[host.value?.metrics === true ? 'used' : 'requested']
  return (
    <section class="card">
      <div class="title">
        <h2>Pods</h2>
        <span class="quiet">names in the virtual cluster and on the host</span>
      </div>
      {all === undefined || all.length === 0 ? (
        <p class="quiet empty">{all === undefined ? 'Loading …' : 'None.'}</p>
      ) : (
        <Table columns={columns} rows={all} order={by} keyOf={({ namespace, name }) => `${namespace}/${name}`} />
      )}
    </section>
  )
}
