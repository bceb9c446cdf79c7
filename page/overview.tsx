/** The first screen: all virtual clusters of the host. */
import type { ClusterRow, Used } from '../src/ui/contract.ts'
import { CreateButton } from './actions.tsx'
import { Charts } from './charts.tsx'
import { Events } from './events.tsx'
import { Age, Bar, Command, Labels, State, TimeLeft, Urls } from './parts.tsx'
import { clusters, countUnsynced, describeState, describeUnsynced, host, search, findClusterProblem } from './state.ts'
import { order, Table, type Column } from './table.tsx'
import { bytes, cores, seconds, wholeCores } from './units.ts'

export const Overview = () =>
  clusters.value.length === 0 ? (
    <First />
  ) : (
    <>
      <Tiles />
      <Clusters />
      <Charts />
      <Events />
    </>
  )

const First = () => (
  <section class="card first">
    <h1>No virtual clusters yet</h1>
    <p class="quiet">A virtual cluster gives a tenant its own Kubernetes API on the nodes of this host.</p>
    {host.value?.allowsChanges === true && <CreateButton />}
    <dl>
      <dt>Create one; it appears here automatically</dt>
      <dd>
        <Command words="create team-a" />
      </dd>
      <dt>Connect</dt>
      <dd>
        <Command words="connect team-a" after=" -- kubectl get namespaces" />
      </dd>
    </dl>
  </section>
)

function Tiles() {
  const all = clusters.value
  const sum = (of: (row: ClusterRow) => number) => all.reduce((total, row) => total + of(row), 0)
  const [running, waiting, failed] = [sum((row) => row.running), sum((row) => row.waiting), sum((row) => row.failed)]
  const wrong = all.filter((row) => findClusterProblem(row) !== undefined).length
  const serving = all.filter((row) => row.isReady).length
  const unsynced = sum(countUnsynced)
  const where = by.value === undefined ? 'listed first below' : 'see the table'
  const { metrics = false, capacity = { cpu: 0, memory: 0 } } = host.value ?? {}
  const amount = (what: keyof Used) => sum((row) => (metrics ? row.used : row.requested)?.[what] ?? 0)
  const how = metrics ? 'in use' : 'requested'
  return (
    <section class="tiles">
      <Tile
        name="Virtual clusters"
        value={all.length}
        note={`${serving} running`}
        of={all.length}
        pieces={[['running', serving]]}
      />
      <Tile
        name="Pods"
        value={running + waiting + failed}
        note={[`${running} running`, waiting > 0 && `${waiting} waiting`, failed > 0 && `${failed} failed`]
          .filter(Boolean)
          .join(', ')}
        of={running + waiting + failed}
        pieces={[
          ['running', running],
          ['waiting', waiting],
          ['failed', failed],
        ]}
      />
      <Tile
        name={`CPU ${how}`}
        value={wholeCores(amount('cpu'))}
        note={`of ${wholeCores(capacity.cpu)} cores`}
        of={capacity.cpu}
        pieces={[['used', Math.min(amount('cpu'), capacity.cpu)]]}
      />
      <Tile
        name={`Memory ${how}`}
        value={bytes(amount('memory'))}
        note={`of ${bytes(capacity.memory)}`}
        of={capacity.memory}
        pieces={[['used', Math.min(amount('memory'), capacity.memory)]]}
      />
      <Tile
        name="Need attention"
        value={wrong}
        note={wrong === 0 ? 'all healthy' : unsynced > 0 ? describeUnsynced(unsynced) : where}
        alarm={wrong > 0}
        of={all.length}
        pieces={[['failed', wrong]]}
      />
    </section>
  )
}

function Tile({
  name,
  value,
  note,
  alarm = false,
  ...bar
}: {
  name: string
  value: string | number
  note: string
  alarm?: boolean
  of: number
  pieces: readonly (readonly [string, number])[]
}) {
  return (
    <div class={alarm ? 'tile alarm' : 'tile'}>
      <span class="quiet">{name}</span>
      <strong>{value}</strong>
      <Bar {...bar} />
      <span class="quiet small">{note}</span>
    </div>
  )
}

/** The sort order of the cluster table. By default, clusters that need attention come first. */
const by = order()

const first: readonly Column<ClusterRow>[] = [
  { name: 'Name', by: (row) => row.name, plain: true, cell: (row) => <Name row={row} /> },
  { name: 'State', by: describeState, plain: true, cell: (row) => <State phase={describeState(row)} /> },
  {
    name: 'Pods',
    descending: true,
    by: (row) => row.running + row.waiting + row.failed,
    cell: (row) => <Pods {...row} />,
  },
]
const last: readonly Column<ClusterRow>[] = [
  {
    name: 'Sync latency',
    title: 'Approximate time until recent changes were synced to the host',
    number: true,
    by: (row) => row.wait ?? -1,
    cell: ({ wait }) =>
      wait === undefined ? (
        <span class="quiet">–</span>
      ) : (
        <span class={wait < 1 ? undefined : 'slow'}>{seconds(wait)}</span>
      ),
  },
  { name: 'Engine', by: (row) => row.engine, cell: (row) => <span class="quiet">{row.engine}</span> },
  { name: 'Class', by: (row) => row.className ?? '', cell: (row) => <span class="quiet">{row.className ?? '–'}</span> },
  {
    name: 'TTL',
    title: 'Time until the virtual cluster is deleted',
    number: true,
    descending: false,
    by: (row) => row.ttl?.expires ?? Number.MAX_SAFE_INTEGER,
    cell: (row) => <TimeLeft {...row} />,
  },
  { name: 'Age', number: true, by: (row) => -row.created, cell: (row) => <Age since={row.created} /> },
]
const amounts = (which: 'used' | 'requested'): readonly Column<ClusterRow>[] => {
  const title =
    which === 'used' ? 'Used by its pods' : 'Requested by its scheduled pods. Usage needs a metrics API on the host.'
  return [
    {
      name: `CPU ${which}`,
      title,
      number: true,
      by: (row) => row[which]?.cpu ?? 0,
      cell: (row) => cores(row[which]?.cpu ?? 0),
    },
    {
      name: `Memory ${which}`,
      title,
      number: true,
      by: (row) => row[which]?.memory ?? 0,
      cell: (row) => bytes(row[which]?.memory ?? 0),
    },
  ]
}
const measured = [...first, ...amounts('used'), ...last]
const requestedColumns = [...first, ...amounts('requested'), ...last]

const idOf = ({ namespace, name }: ClusterRow): string => `${namespace}/${name}`

/** Every word must occur. A word with `=` must be a whole label, so that `pr=1` does not find `pr=17`. */
function matchesSearch(row: ClusterRow, wanted: string): boolean {
  const labels = row.labels.map((label) => label.toLowerCase())
  const problem = findClusterProblem(row) ?? row.problem
  const text = [idOf(row), describeState(row), row.className, problem, ...labels, ...(row.urls?.shown ?? [])]
    .join(' ')
    .toLowerCase()
  return wanted.split(/[\s,]+/).every((word) => (/=./.test(word) ? labels.includes(word) : text.includes(word)))
}

function Clusters() {
  const wanted = search.value.trim().toLowerCase()
  const found = clusters.value.filter((row) => matchesSearch(row, wanted))
  return (
    <section class="card">
      <div class="title">
        <h2>Virtual clusters</h2>
        {wanted !== '' && <span class="quiet">{found.length} found</span>}
        <span class="space" />
        <input
          type="search"
          id="search"
          placeholder="Search ( / )"
          title="Search by name, state, class or label, such as pr=17"
          aria-label="Search virtual clusters"
          value={search.value}
          onInput={(event) => (search.value = event.currentTarget.value)}
        />
        {host.value?.allowsChanges === true && <CreateButton />}
      </div>
      {found.length === 0 ? (
        <p class="quiet empty">Nothing found.</p>
      ) : (
        <Table
          columns={host.value?.metrics === true ? measured : requestedColumns}
          rows={found}
          order={by}
          keyOf={idOf}
          onChoose={(row) => (location.hash = encodeURIComponent(idOf(row)))}
        />
      )}
    </section>
  )
}

const Name = ({ row }: { row: ClusterRow }) => (
  <>
    <a href={`#${encodeURIComponent(idOf(row))}`}>{row.name}</a> <span class="quiet">{row.namespace}</span>
    {row.urls !== undefined && <Urls urls={row.urls} limit={1} />}
    {row.labels.length > 0 && <Labels labels={row.labels} />}
    <Trouble row={row} />
  </>
)

export const Trouble = ({ row }: { row: ClusterRow }) => {
  const problemText = findClusterProblem(row)
  const text = problemText ?? row.problem
  return text === undefined ? null : (
    <div class={problemText === undefined ? 'quiet small' : 'problem'} title={text}>
      {text}
    </div>
  )
}

/** A bar with one segment for each pod phase. */
export function Pods({ running, waiting, failed }: ClusterRow) {
  const all = running + waiting + failed
  if (all === 0) return <span class="quiet">none</span>
  return (
    <span class="pods" title={`${running} running, ${waiting} waiting, ${failed} failed`}>
      <Bar
        of={all}
        pieces={[
          ['running', running],
          ['waiting', waiting],
          ['failed', failed],
        ]}
      />
      {running}
      <span class="quiet">{running < all ? `of ${all} running` : 'running'}</span>
    </span>
  )
}
