/**
 * Sends the same requests to kube-apiserver and the embedded server, and reports differences in the status code,
 * reason, causes and their fields, headers that clients read, messages, and the whole object with UIDs, timestamps and
 * resource versions normalized. The script fails on any difference that test/parity/harmless.yaml does not list.
 *
 *   node scripts/parity.ts [--kind NAME …] [--group NAME …] [--case TEXT] [--class NAME …] [--show] [--raw] [--most N]
 *                          [--cached] [--open] [--sample N] [--gate] [--write-open] [--by-group] [--adapter]
 *
 *   --kind       runs only these kinds (`Pod`, `apps/v1/Deployment`)
 *   --group      runs only these API groups (`core`, `apps`, `batch`)
 *   --case       runs only the cases whose ID contains TEXT
 *   --class      reports only these classes of differences (code, reason, field, object, header, message)
 *   --show       prints the differences, grouped by cause, in addition to the table
 *   --raw        prints the requests and both full responses of the selected cases that differ
 *   --most       limits the number of distinct differences that are printed (default 60)
 *   --cached     reuses kube-apiserver's responses from an earlier run, and starts it only when some are missing
 *   --open       runs only the cases in test/parity/open.txt, the list of known differences
 *   --sample     runs a fixed sample of N generated cases, or that of TENANTRY_SEED, and the whole corpus
 *   --gate       fails only for cases that differ and are not in test/parity/open.txt
 *   --write-open rewrites test/parity/open.txt after a full run; the list must get shorter
 *   --by-group   prints one table row per API group
 *   --adapter    compares kube-apiserver on etcd with kube-apiserver on Tenantry's etcd adapter. No difference is open,
 *                and test/parity/harmless-adapter.yaml lists the harmless ones. Cases that write a Service are left out,
 *                because the own API server serves those requests.
 *
 * To work on one kind, run `node scripts/parity.ts --cached --kind Ingress --show`, which takes a few seconds.
 *
 * test/parity/seeds/*.yaml hold a minimal and a full object of each kind, plus variants as merge patches of the minimal
 * object. test/parity/generate derives requests from the seeds and the type table. test/parity/corpus/*.yaml hold
 * handwritten cases. `{name}` in a seed is replaced with the object's name. Cases are independent: each uses unique
 * names or is a dry run.
 */
import { parseArgs } from 'node:util'
import { ResponseCache } from '../test/parity/response-cache.ts'
import { hash, type CaseResponse, type Case, type Fixture } from '../test/parity/case.ts'
import { compare } from '../test/parity/compare.ts'
import { plan } from '../test/parity/generate/cases.ts'
import { Harmless } from '../test/parity/harmless.ts'
import { readOpen, writeOpen } from '../test/parity/open.ts'
import { details, summary, type Result } from '../test/parity/report.ts'
import { readSeeds } from '../test/parity/seeds.ts'
import { CONCURRENCY, startAdapted, startEmbedded, startReal, type Server } from '../test/parity/servers.ts'
import { kubernetesDir } from '../test/support/kubernetes.ts'
import { readSeed } from '../test/support/seed.ts'

const { values } = parseArgs({
  options: {
    kind: { type: 'string', multiple: true, default: [] },
    group: { type: 'string', multiple: true, default: [] },
    case: { type: 'string' },
    class: { type: 'string', multiple: true, default: [] },
    show: { type: 'boolean', default: false },
    raw: { type: 'boolean', default: false },
    most: { type: 'string', default: '60' },
    cached: { type: 'boolean', default: false },
    open: { type: 'boolean', default: false },
    sample: { type: 'string' },
    gate: { type: 'boolean', default: false },
    'write-open': { type: 'boolean', default: false },
    adapter: { type: 'boolean', default: false },
    'by-group': { type: 'boolean', default: false },
  },
})
/** Time for the real server's own background writes after a request. */
const SETTLE_MILLISECONDS = 1500

const print = (text: string) => process.stdout.write(`${text}\n`)
process.exitCode = await main()

async function main(): Promise<number> {
  if (values.adapter && (values.open || values.gate || values['write-open'])) {
    print('parity: --adapter has no list of open differences; remove --open, --gate and --write-open')
    return 2
  }
  const all = plan(readSeeds())
  const known = readOpen()
  const comparable = values.adapter ? all.cases.filter((c) => !writesService(c, all.fixtures)) : all.cases
  const cases = sampled(comparable.filter((c) => wanted(c) && (!values.open || known(c))))
  if (cases.length === 0) {
    print('parity: no case is selected')
    return 2
  }
  const needed = new Set(['ground', ...cases.flatMap((c) => c.fixture ?? [])])
  const fixtures = all.fixtures.filter((f) => needed.has(f.name))
  const responses = new ResponseCache(all.fixtures)
  if (values.cached) responses.read()
  const stories = fixtures.map((f): Case => ({ id: `fixture ${f.name}`, kind: f.name, steps: f.steps }))
  const missing = [...stories, ...cases].filter((c) => responses.get(c) === undefined)
  const startedAt = performance.now()
  await using subject = await (values.adapter ? startAdapted(kubernetesDir()) : startEmbedded())
  if (missing.length > 0) {
    await using real = await startReal(kubernetesDir())
    const started = performance.now()
    await runCases(real, fixtures, stories, missing, (testCase, given) => responses.set(testCase, given))
    print(`parity: the real server ran ${missing.length} cases in ${seconds(started)} s`)
    responses.write()
  }
  const started = performance.now()
  const ours = new Map<string, CaseResponse[]>()
  await runCases(subject, fixtures, stories, [...stories, ...cases], (testCase, given) => ours.set(testCase.id, given))
  print(
    `parity: ${values.adapter ? 'the server on the adapter' : 'the embedded server'} ran ${cases.length} cases in ${seconds(started)} s`,
  )

  const harmlessFile = values.adapter ? 'harmless-adapter.yaml' : 'harmless.yaml'
  const harmless = Harmless.read(undefined, harmlessFile)
  const results = [...stories, ...cases].map((testCase) =>
    judge(testCase, responses.get(testCase)!, ours.get(testCase.id)!, harmless),
  )
  const visible = results.filter((r) => cases.includes(r.testCase) || r.differences.length > 0)
  print(summary(visible, values['by-group'] ? groupOf : undefined))
  if (values.show) print(details(visible, Number(values.most)))
  if (values.raw) {
    for (const { testCase, differences } of visible) {
      if (differences.length === 0) continue
      print(JSON.stringify({ ...testCase, real: responses.get(testCase), ours: ours.get(testCase.id) }, null, 1))
    }
  }
  const open = visible.filter((r) => r.differences.length > 0)
  const unused = cases.length === comparable.length ? harmless.unused() : []
  for (const entry of unused)
    print(`parity: ${harmlessFile}: this entry no longer matches any difference; remove it: ${JSON.stringify(entry)}`)
  print(`parity: ${visible.length} cases, ${open.length} differ, ${seconds(startedAt)} s`)
  if (values['write-open']) writeOpen(open.map((r) => r.testCase))
  if (!values.gate) return open.length > 0 || unused.length > 0 ? 1 : 0
  const fresh = open.filter((r) => !known(r.testCase))
  if (fresh.length > 0) print(`parity: these did not differ before:\n${details(fresh, Number(values.most))}`)
  return fresh.length > 0 ? 1 : 0
}

/** Fixtures first, one after the other; then the cases, several at a time. */
async function runCases(
  server: Server,
  fixtures: readonly Fixture[],
  stories: readonly Case[],
  cases: readonly Case[],
  take: (testCase: Case, given: CaseResponse[]) => void,
): Promise<void> {
  for (const [i, fixture] of fixtures.entries()) take(stories[i]!, await server.prepare(fixture))
  await new Promise((resolve) => setTimeout(resolve, SETTLE_MILLISECONDS))
  const queue = cases.filter((c) => !stories.includes(c)).values()
  const worker = async () => {
    for (const testCase of queue) take(testCase, await server.run(testCase.steps, testCase.fixture))
  }
  await Promise.all(Array.from({ length: CONCURRENCY }, worker))
}

function judge(
  testCase: Case,
  real: readonly CaseResponse[],
  ours: readonly CaseResponse[],
  harmless: Harmless,
): Result {
  let excused = 0
  for (const [step, response] of real.entries()) {
    const found = compare(response, ours[step]!)
    const differences = found.filter((d) => !harmless.has(testCase.kind, testCase.id, d))
    excused += found.length - differences.length
    const open = values.class.length === 0 ? differences : differences.filter((d) => values.class.includes(d.class))
    if (open.length > 0) return { testCase, step, differences: open, harmless: excused }
    if (differences.length > 0) break
  }
  return { testCase, step: 0, differences: [], harmless: excused }
}

function wanted({ id, kind }: Case): boolean {
  const named = values.kind.length === 0 || values.kind.some((k) => kind === k || kind.split('/').at(-1) === k)
  const grouped = values.group.length === 0 || values.group.includes(groupOf(kind))
  return named && grouped && (values.case === undefined || id.includes(values.case))
}

function writesService({ steps, fixture }: Case, fixtures: readonly Fixture[]): boolean {
  const all = [...steps, ...(fixtures.find(({ name }) => name === fixture)?.steps ?? [])]
  return all.some(({ method, path }) => method !== 'GET' && /^\/api\/v1\/namespaces\/[^/]+\/services\b/.test(path))
}

/** `apps` of `apps/v1/Deployment`, `core` of `v1/Pod`. */
function groupOf(kind: string): string {
  const parts = kind.split('/')
  return parts.length === 3 ? parts[0]! : parts.length === 2 ? 'core' : 'others'
}

function sampled(cases: readonly Case[]): Case[] {
  if (values.sample === undefined) return [...cases]
  const most = Number(values.sample)
  const seed = readSeed(undefined)
  print(`parity: ${seed === undefined ? 'the fixed sample' : `the sample of TENANTRY_SEED=${seed}`}`)
  const rank = ({ id }: Case): number => hash(`sample${seed ?? ''} ${id}`)
  const chosen = new Set(cases.toSorted((a, b) => rank(a) - rank(b)).slice(0, most))
  return cases.filter((c) => chosen.has(c) || c.byHand === true)
}

function seconds(since: number): string {
  return ((performance.now() - since) / 1000).toFixed(1)
}
