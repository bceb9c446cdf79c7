/** The detail view of a virtual cluster, with its pods in the virtual cluster and on the host. */
import type { PodRow } from '../src/ui/contract.ts'
import { ClusterActions } from './actions.tsx'
import { Charts } from './charts.tsx'
import { Conditions, Isolation } from './conditions.tsx'
import { Events } from './events.tsx'
import { Manifest } from './manifest.tsx'
import { Pods, Trouble } from './overview.tsx'
import { Age, Command, Fact, Labels, State, TimeLeft, Urls } from './parts.tsx'
import { Pod } from './pod.tsx'
import { Quota } from './quota.tsx'
import { chosen, chosenPod, clusters, describeAbsence, describeState, detail, host, linkTo, pods } from './state.ts'
import { order, Table, type Column } from './table.tsx'
import { bytes, cores, seconds } from './units.ts'
import { Unsynced } from './unsynced.tsx'

export function Cluster() {
  const id = chosen.value
  const row = clusters.value.find(({ namespace, name }) => `${namespace}/${name}` === id)
  if (row === undefined) return <Gone id={id} />
  const pod = chosenPod.value
  if (pod !== undefined) return <Pod key={`${pod.namespace}/${pod.name}`} cluster={row} {...pod} />
  const amounts = host.value?.metrics === true ? row.used : row.requested
  return (
    <>
      <nav>
        <a href="#">← All virtual clusters</a>
      </nav>
      <section class="head">
        <div class="heading">
          <h1>
            {row.name} <State phase={describeState(row)} />
          </h1>
          {host.value?.allowsChanges === true && <ClusterActions key={row.uid} row={row} />}
        </div>
        <Trouble row={row} />
        <dl>
          {row.urls !== undefined && (
            <Fact name="URLs">
              <Urls urls={row.urls} />
            </Fact>
          )}
          <Fact name="Namespace">{row.namespace}</Fact>
          {row.endpoint !== undefined && (
            <Fact name="API server">
              <code>{row.endpoint}</code>
            </Fact>
          )}
          {row.version !== undefined && (
            <Fact name="Kubernetes">{row.isUpstream === true ? `${row.version} (kube-apiserver)` : row.version}</Fact>
          )}
          <Fact name="Pods on the host">
            <Pods {...row} />
          </Fact>
          {amounts !== undefined && (
            <Fact name={host.value?.metrics === true ? 'In use' : 'Requested'}>
              {cores(amounts.cpu)} CPU, {bytes(amounts.memory)}
            </Fact>
          )}
          {row.wait !== undefined && <Fact name="Sync latency">{seconds(row.wait)}</Fact>}
          {row.className !== undefined && <Fact name="Class">{row.className}</Fact>}
          {row.ttl !== undefined && (
            <Fact name="Time to live">
              <TimeLeft {...row} />
            </Fact>
          )}
          {row.sleep !== undefined && <Fact name="Sleeps">{row.sleep}</Fact>}
          {row.labels.length > 0 && (
            <Fact name="Labels">
              <Labels labels={row.labels} />
            </Fact>
          )}
          {row.source !== undefined && <Fact name="Fork of">{row.source}</Fact>}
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
      <Charts />
      <Quota row={row} />
      {row.phase === 'Running' && <Unsynced row={row} />}
      <PodTable />
      <Events of={id} />
      <Conditions />
      <Isolation />
      <Manifest key={row.uid} row={row} />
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

const linkToPod = ({ namespace, name }: PodRow): string => linkTo(chosen.value, namespace, name)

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
const Names = ({ name, namespace, href }: { name: string; namespace: string; href?: string }) => (
  <span class="names" title={`${namespace}/${name}`}>
    <span>{href === undefined ? name : <a href={href}>{name}</a>}</span> <span class="quiet small">{namespace}</span>
  </span>
)

const buildColumns = (which: 'used' | 'requested'): readonly Column<PodRow>[] => [
  {
    name: 'Pod',
    plain: true,
    by: (pod) => pod.name,
    cell: (pod) => (
      <>
        <Names {...pod} href={linkToPod(pod)} />
        {pod.problem !== undefined && (
          <div class="problem" title={pod.problem}>
            {pod.problem}
          </div>
        )}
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
    cell: (pod) => (pod.host === undefined ? <span class="quiet">{describeAbsence()}</span> : <Names {...pod.host} />),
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
      {detail.value?.error !== undefined && (
        <p class="problem empty">Only pods on the host are shown: {detail.value.error}</p>
      )}
      {all === undefined || all.length === 0 ? (
        <p class="quiet empty">{all === undefined ? 'Loading …' : 'None.'}</p>
      ) : (
        <Table
          columns={columns}
          rows={all}
          order={by}
          keyOf={({ namespace, name }) => `${namespace}/${name}`}
          onChoose={(pod) => (location.hash = linkToPod(pod))}
        />
      )}
    </section>
  )
}
