/**
 * Runs the upstream conformance tests against the embedded server or another one. The script fails if a test that is
 * known to pass fails twice.
 *
 *   node scripts/conformance.ts [--list FILE] [--slow] [--server embedded|KUBECONFIG] [--procs N] [--minutes N]
 *                               [--nodes N | --node | --virtual | --trusted | --upstream | --own | --webhooks]
 *                               [--sample N] [--add] [WORDS …]
 *
 * Without WORDS, the script runs the tests in test/conformance/known-green*.txt, or those in FILE. With WORDS, it runs
 * the tests of the target's class, or of FILE, whose names contain one of the words. The tests in
 * test/conformance/slow.txt run only with --slow or when WORDS select them. Each target has a class of tests:
 *
 *   (none)       an embedded cluster without nodes; tests that need no nodes
 *   --nodes N    an embedded cluster with simulated nodes; tests that need no containers
 *   --node       an embedded cluster as the control plane of two real nodes; tests that need containers
 *   --own        a virtual cluster with two real private nodes; tests that need containers
 *   --virtual    a default virtual cluster on two real nodes, with one RuntimeClass; all classes together
 *   --trusted    like --virtual, with the isolation profile `trusted`
 *   --upstream   like --virtual and with its list, on kube-apiserver at the version of the own API server
 *   --webhooks   an embedded cluster and upstream's webhook server; admission webhook tests
 *
 * `--sample N` runs a fixed sample of N tests, or that of TENANTRY_SEED.
 * `--add` adds newly passing tests to the known-green list.
 */
import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { KUBERNETES_VERSION } from '../src/cluster/version.ts'
import { startOwn, startVirtual, startWithNode } from '../test/conformance/containers.ts'
import { formatList, lists, readList, sampleOf } from '../test/conformance/list.ts'
import { judge, type Result } from '../test/conformance/report.ts'
import { startWithWebhooks } from '../test/conformance/webhooks.ts'
import { missingPrograms, runSuite, startEmbedded } from '../test/conformance/suite.ts'
import type { Launcher } from '../test/support/processes.ts'
import { readSeed } from '../test/support/seed.ts'

const { values, positionals: words } = parseArgs({
  allowPositionals: true,
  options: {
    list: { type: 'string' },
    slow: { type: 'boolean', default: false },
    server: { type: 'string', default: 'embedded' },
    procs: { type: 'string', default: '3' },
    minutes: { type: 'string', default: '60' },
    nodes: { type: 'string', default: '0' },
    node: { type: 'boolean', default: false },
    virtual: { type: 'boolean', default: false },
    trusted: { type: 'boolean', default: false },
    upstream: { type: 'boolean', default: false },
    own: { type: 'boolean', default: false },
    webhooks: { type: 'boolean', default: false },
    sample: { type: 'string' },
    add: { type: 'boolean', default: false },
  },
})

type Start = (dir: string, nodes: number) => Promise<{ kubeconfig: string; machine?: Launcher } & AsyncDisposable>

const HEADING = 'tests that pass and must keep passing.'
const print = (text: string) => process.stdout.write(`${text}\n`)
const startTrusted: Start = (dir) => startVirtual(dir, ['--set', 'isolation.profile=trusted'])
const startUpstream: Start = (dir) => startVirtual(dir, ['--kubernetes-version', KUBERNETES_VERSION])
const nodes = Number(values.webhooks ? '2' : values.nodes)
/** The test target, its lists of all and of known-passing tests, and how its server starts. */
const place = ((): { all: readonly string[]; green: string; start: Start } => {
  const { classA, classB, classC } = lists
  const all = [classA, classB, classC]
  if (values.webhooks) return { all: [lists.webhooks], green: lists.webhooks, start: startWithWebhooks }
  if (values.node) return { all: [classC], green: lists.knownGreenNode, start: startWithNode }
  if (values.virtual) return { all, green: lists.knownGreenVirtual, start: (dir) => startVirtual(dir) }
  if (values.upstream) return { all, green: lists.knownGreenVirtual, start: startUpstream }
  if (values.trusted) return { all, green: lists.knownGreenTrusted, start: startTrusted }
  if (values.own) return { all: [classC], green: lists.knownGreenOwn, start: startOwn }
  if (nodes > 0) return { all: [classB], green: lists.knownGreenNodes, start: startEmbedded }
  return { all: [classA], green: lists.knownGreen, start: startEmbedded }
})()
process.exitCode = await main()

async function main(): Promise<number> {
  const missing = missingPrograms()
  if (missing.length > 0) {
    print(`conformance: ${missing.join(', ')} not built: run "node bin/run.js scripts/kubernetes.ts" (needs Go)`)
    return 1
  }
  const procs = Number(values.procs)
  const minutes = Number(values.minutes)
  if (!(procs >= 1) || !(minutes >= 1)) {
    print('conformance: --procs and --minutes must be at least 1')
    return 2
  }
  const slow = new Set(values.slow || words.length > 0 ? [] : readList(lists.slow))
  const from = values.list !== undefined ? [values.list] : words.length > 0 ? place.all : [place.green]
  const selected = from
    .flatMap(readList)
    .filter((name) => !slow.has(name) && (words.length === 0 || words.some((word) => name.includes(word))))
  const seed = readSeed(undefined)
  const names = values.sample === undefined ? selected : sampleOf(selected, Number(values.sample), seed)
  if (values.sample !== undefined && seed !== undefined)
    print(`conformance: the sample of TENANTRY_SEED=${seed}:\n  ${names.join('\n  ')}`)
  if (names.length === 0) {
    print(`conformance: no test of ${from.join(', ')} is selected`)
    return 2
  }

  const known = new Set(readList(place.green))
  const dir = mkdtempSync(join(tmpdir(), 'tenantry-conformance-'))
  print(`conformance: ${names.length} tests against ${values.server}, ${procs} processes; report and log in ${dir}`)
  const started = performance.now()
  const results = await run(names, join(dir, 'first'), procs, minutes)
  let { broken, missing: absent, newlyGreen, red } = judge(results, names, known)
  if (broken.length > 0) {
    print(`conformance: ${broken.length} known-green tests failed; running them again:`)
    for (const result of broken) show(result)
    const again = broken.map(({ name }) => name)
    const second = judge(await run(again, join(dir, 'second'), procs, minutes), again, known)
    broken = second.broken
    absent = [...absent, ...second.missing]
  }

  const seconds = (performance.now() - started) / 1000
  const passed = results.filter((result) => result.passed).length
  print(`conformance: ${passed} of ${names.length} passed on the first attempt, ${seconds.toFixed(0)} s`)
  if (red.length > 0) print(`\n${red.length} fail, as before:`)
  for (const result of red) show(result)
  if (newlyGreen.length > 0) print(`\n${newlyGreen.length} newly green:\n${newlyGreen.toSorted().join('\n')}`)
  if (values.add && newlyGreen.length > 0)
    writeFileSync(place.green, formatList([...readList(place.green), ...newlyGreen], HEADING))
  if (absent.length > 0) print(`\n${absent.length} did not run:\n${absent.join('\n')}`)
  if (broken.length > 0) print(`\n${broken.length} KNOWN GREEN FAILED TWICE:`)
  for (const result of broken) show(result)
  return broken.length > 0 || absent.length > 0 ? 1 : 0
}

async function run(names: readonly string[], dir: string, procs: number, minutes: number): Promise<Result[]> {
  if (values.server !== 'embedded') return runSuite({ names, kubeconfig: resolve(values.server), dir, procs, minutes })
  await using server = await place.start(dir, nodes)
  const { kubeconfig, machine } = server
  return await runSuite({ names, kubeconfig, dir, procs, minutes, ...(machine !== undefined && { machine }) })
}

function show({ name, seconds, failure }: Result): void {
  const text = failure.length > 1500 ? `${failure.slice(0, 1500)} …` : failure
  print(`- ${name} (${seconds.toFixed(1)} s)\n    ${text.replaceAll('\n', '\n    ')}`)
}
