/** Draws the inputs of the search. An input is a scenario with one growth in each of its parts, so that costs multiply. */
import { hash } from '../parity/case.ts'
import { Random } from '../server/fuzz/random.ts'
import { API_SCENARIOS, KIND_SCENARIOS, SLOW_SCENARIOS } from './api-scenarios.ts'
import { grow, listGrowths } from './growth.ts'
import { MANAGER_SCENARIOS, SLOW_MANAGER_SCENARIOS } from './manager-scenarios.ts'
import { SERVER_SCENARIOS } from './server-scenarios.ts'
import type { Trial } from './trial.ts'

export interface Scenario {
  readonly name: string
  /** Whether the parts can be sent as YAML. */
  readonly hasAliases?: boolean
  /** Multiplies the length to which a part grows. */
  readonly scale?: number
  /** The CPU time of a child process until its own memory limit ends it. */
  readonly jobCpuMs?: number
  /** The CPU time for which the work that follows a step is observed. @default until the manager is idle */
  readonly followCpuMs?: number
  buildParts(random: Random): Record<string, unknown>
  run(trial: Trial, parts): Promise<unknown>
}

export const ENGINES = ['packed', 'dedicated'] as const
export type Engine = (typeof ENGINES)[number]

export interface Input {
  readonly name: string
  readonly scenario: Scenario
  readonly round: number
  /** The manager is measured for both, because it runs the syncer of every engine. */
  readonly engine: Engine
  readonly encoding: 'json' | 'yaml' | 'protobuf'
  createRandom(): Random
  buildParts(): Record<string, unknown>
}

export const SEED = Number(process.env['TENANTRY_SEED'] ?? 1)
export const SCENARIOS: readonly Scenario[] = [
  ...API_SCENARIOS,
  ...MANAGER_SCENARIOS,
  ...KIND_SCENARIOS,
  ...SLOW_SCENARIOS,
  ...SLOW_MANAGER_SCENARIOS,
  ...SERVER_SCENARIOS,
]
export const SMALL_BYTES = 120_000

/** Most other growths make a part invalid, which ends a scenario early. These are drawn three times as often. */
const MOSTLY_VALID = new Set(['cross', 'vary', 'repeat'])

/** @param bytes the length to which each part grows */
export function drawInput(scenario: Scenario, round: number, bytes = SMALL_BYTES, engine: Engine = 'packed'): Input {
  const createRandom = () => new Random(hash(`${SEED} ${scenario.name} ${round}`))
  const random = createRandom()
  const parts = Object.entries(scenario.buildParts(random))
  const growths = parts.map(([, value], i) => {
    const all = listGrowths(value).filter(({ operator }) => operator !== 'share' || scenario.hasAliases)
    // In two of three rounds the first part has many references to the second: first to many items, then to a long one.
    if (parts.length > 1 && round % 3 < 2 && (i === 0 || round === 0)) return all[0]
    if (parts.length > 1 && round === 1) return all.find(({ operator }) => operator === 'lengthen') ?? all[0]
    // The operator is drawn before the place, because most places are strings.
    const operators = [...new Set(all.map(({ operator }) => operator))]
    const chosen = random.of(operators.flatMap((one) => (MOSTLY_VALID.has(one) ? [one, one, one] : [one])))
    return random.of(all.filter(({ operator }) => operator === chosen))
  })
  const encoding = growths.some((one) => one?.operator === 'share')
    ? 'yaml'
    : random.of(['json', 'json', 'yaml', 'protobuf'])
  const places = growths.map((one, i) =>
    one ? `${one.operator} ${[parts[i][0], ...one.path].join('.')}` : 'unchanged',
  )
  return {
    name: `${scenario.name} #${round} (${places.join(', ')}; ${bytes} bytes, ${encoding}, ${engine})`,
    scenario,
    round,
    engine,
    encoding,
    createRandom,
    buildParts: () =>
      Object.fromEntries(
        parts.map(([key, value], i) => [
          key,
          growths[i] ? grow(value, growths[i], bytes * (scenario.scale ?? 1)) : value,
        ]),
      ),
  }
}
