/**
 * Runs seeded scenarios against kube-apiserver with kube-controller-manager and against an embedded cluster. Compares the
 * responses, the watch events, the AdmissionReviews that webhooks receive, and the audit events. The script fails on any
 * difference that test/parity/sequences/harmless.yaml does not list.
 *
 *   [TENANTRY_SEED=N] node scripts/parity-sequences.ts [--scenario NAME …] [--rounds N] [--most N] [--transcripts DIR]
 *
 *   --scenario    runs only these scenarios
 *   --rounds      runs this many seeds, counting up from TENANTRY_SEED (default 1)
 *   --most        limits the number of differing steps that are printed for a scenario (default 10)
 *   --transcripts writes all observations of both servers to this directory
 *
 * With the fixed seed, which is the default, each entry of harmless.yaml for the chosen scenarios must match a difference.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { ownName } from '../test/parity/case.ts'
import { Harmless, type HarmlessText } from '../test/parity/harmless.ts'
import { Random } from '../test/parity/sequences/random.ts'
import { apiServices } from '../test/parity/sequences/scenarios/api-services.ts'
import { controllers } from '../test/parity/sequences/scenarios/controllers.ts'
import { crds } from '../test/parity/sequences/scenarios/crds.ts'
import { history } from '../test/parity/sequences/scenarios/history.ts'
import { webhooks } from '../test/parity/sequences/scenarios/webhooks.ts'
import { startEmbeddedWithControllers, startRealWithControllers } from '../test/parity/sequences/servers.ts'
import { runScenario, type Scenario } from '../test/parity/sequences/session.ts'
import { compareTranscripts, type Mismatch } from '../test/parity/sequences/transcript.ts'
import { kubernetesDir } from '../test/support/kubernetes.ts'
import { readSeed } from '../test/support/seed.ts'

const SCENARIOS: Readonly<Record<string, Scenario>> = { controllers, crds, webhooks, apiservices: apiServices, history }
const FIXED_SEED = 1
const MAX_VALUE_CHARACTERS = 600

const { values } = parseArgs({
  options: {
    scenario: { type: 'string', multiple: true, default: [] },
    rounds: { type: 'string', default: '1' },
    most: { type: 'string', default: '10' },
    transcripts: { type: 'string' },
  },
})
const print = (text: string) => process.stdout.write(`${text}\n`)
process.exitCode = await main()

async function main(): Promise<number> {
  const names = values.scenario.length === 0 ? Object.keys(SCENARIOS) : [...new Set(values.scenario)]
  if (!names.every((name) => Object.hasOwn(SCENARIOS, name)) || !/^[1-9]\d*$/.test(values.rounds)) {
    print(`sequences: --scenario takes ${Object.keys(SCENARIOS).join(', ')}, and --rounds a positive integer`)
    return 2
  }
  const chosen = Array.from({ length: Number(values.rounds) }, (_, i) => readSeed(FIXED_SEED) + i)
  const harmless = Harmless.read(join(import.meta.dirname, '../test/parity/sequences'))
  let failures = 0
  for (const seed of chosen) failures += await runSeed(seed, names, harmless)
  const isSelected = ({ kinds = names }: HarmlessText) => kinds.some((kind) => names.includes(kind))
  const unused = chosen.includes(FIXED_SEED) ? harmless.unused().filter(isSelected) : []
  for (const entry of unused)
    print(`sequences: harmless.yaml: this entry no longer matches any difference; remove it: ${JSON.stringify(entry)}`)
  return failures + unused.length > 0 ? 1 : 0
}

/** Returns the number of scenarios that differ. Each seed gets new servers, so that it can be repeated alone. */
async function runSeed(seed: number, names: readonly string[], harmless: Harmless): Promise<number> {
  await using real = await startRealWithControllers(kubernetesDir())
  await using embedded = await startEmbeddedWithControllers()
  let failures = 0
  for (const name of names) {
    const key = `${name} ${seed}`
    const started = performance.now()
    const run = (server: typeof real) => runScenario(SCENARIOS[name]!, server, ownName(key), new Random(key))
    const [expected, actual] = await Promise.all([run(real), run(embedded)])
    const mismatches = compareTranscripts(expected, actual, (id, difference) => harmless.has(name, id, difference))
    const seconds = ((performance.now() - started) / 1000).toFixed(0)
    print(
      `sequences: ${name}, seed ${seed}: ${expected.length} observations, ${mismatches.length} differ, ${seconds} s`,
    )
    if (values.transcripts !== undefined) {
      mkdirSync(values.transcripts, { recursive: true })
      writeFileSync(join(values.transcripts, `${name}-${seed}.json`), JSON.stringify({ real: expected, ours: actual }))
    }
    if (mismatches.length === 0) continue
    failures++
    for (const mismatch of mismatches.slice(0, Number(values.most))) print(format(mismatch))
    print(`  To repeat: TENANTRY_SEED=${seed} node scripts/parity-sequences.ts --scenario ${name}`)
  }
  return failures
}

function format({ index, id, differences }: Mismatch): string {
  const lines = differences.flatMap(({ class: kind, path, real, ours }) => [
    `    ${kind} ${path}`,
    `      real: ${real.slice(0, MAX_VALUE_CHARACTERS)}`,
    `      ours: ${ours.slice(0, MAX_VALUE_CHARACTERS)}`,
  ])
  return [`  #${index} ${id}`, ...lines].join('\n')
}
