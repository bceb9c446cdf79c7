/**
 * The inputs for controllers and the syncer. A scene of scenes.yaml is a few valid objects that refer to each other. An
 * input grows one or two of its places, with operators that know nothing about the meaning of a field.
 */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { loadAll } from 'js-yaml'
import { Random } from '../server/fuzz/random.ts'
import {
  grow,
  isObject,
  isText,
  lengthOf,
  listGrowths,
  NUMBER_OPERATORS,
  times,
  type Growth,
  type Operators,
} from './growth.ts'
import { SEED, type Engine, type Input } from './inputs.ts'
import { MIB } from './subject.ts'
import { ACCEPTED, POD_QUOTA, type Trial } from './trial.ts'

export interface Scene {
  readonly name: string
  /** Of the VirtualCluster. */
  readonly spec?: object
  /** Objects and watches by a name for reports, in the order of their creation. */
  readonly parts: Record<string, unknown>
}

export interface SceneInput {
  readonly name: string
  readonly growTo: (bytes: number) => Input
  /** Returns the inputs to try if the server rejects this one. A limit on one of two places leaves a product below that limit. */
  readonly listShorter?: () => SceneInput[]
}

/** The round trip through JSON separates what YAML's aliases share. */
export const SCENES: readonly Scene[] = JSON.parse(
  JSON.stringify(loadAll(readFileSync(join(import.meta.dirname, 'scenes.yaml'), 'utf8'))),
)

/** One more object or watch counts as at least this length. */
const OBJECT_BYTES = 2000
const WATCH_BYTES = 600
/** A place inside another one that grows gets this share of the length, because the two multiply. */
const INNER_SHARE = 1 / 32
/** Several hundred items, which most limits on a count allow. */
const SHORT_BYTES = 12_000
/** Fewer than the streams that the server allows on one connection. */
const WATCHES_PER_CONNECTION = 100
/** The pool for watches bounds them, and not the length of their queries. */
const WATCH_CREDIT_BYTES = MIB
/** Controllers may fill the store, for example with a claim for each entry of a pod. That data is not amplification in memory. */
const STORE_LIMIT = '32Mi'
const FOLLOW_CPU_MS = 1500

/** The serial numbers of a scene: a suffix such as that of `name-0`, the end of a pod IP, and a number from 1000 on. */
const SUFFIX = /(?<=[a-z]-)\d+\b/g
const POD_IP = /^10\.244\.(\d+)\.(\d+)/
const MIN_SERIAL = 1000

/** Adds to every serial number, so that copy `n` of one place refers to copy `n` of another. */
function renumber(value, n: number) {
  if (typeof value === 'number') return value >= MIN_SERIAL ? value + n : value
  if (Array.isArray(value)) return value.map((item) => renumber(item, n))
  if (isObject(value)) return Object.fromEntries(renumber(Object.entries(value), n))
  if (!isText(value)) return value
  return value
    .replace(SUFFIX, (serial) => String(Number(serial) + n))
    .replace(POD_IP, (_, high, low) => {
      const serial = 256 * Number(high) + Number(low) + n
      return `10.244.${(serial >> 8) & 255}.${serial & 255}`
    })
}

const hasSerial = (value) => value !== undefined && JSON.stringify(renumber(value, 1)) !== JSON.stringify(value)
const copy = (value, count: number) => times(count, (n) => renumber(value, n))
const isWatch = (value) => isText(value?.watch)

const OPERATORS: Operators = {
  // A serial number, such as a port, is a name and no amount.
  ...Object.fromEntries(
    Object.entries(NUMBER_OPERATORS).map(([name, [applies, raise]]) => [
      name,
      [(value) => applies(value) && !hasSerial(value), raise],
    ]),
  ),
  enumerate: [
    (value) => Array.isArray(value) && hasSerial(value[0]?.name ?? value),
    (list, bytes) => copy(list, bytes / lengthOf(list)).flat(),
  ],
  extend: [
    (value) => isObject(value) && hasSerial(Object.keys(value)),
    (map, bytes) =>
      Object.assign({}, ...copy(map, bytes / lengthOf(Object.entries(map).filter(([key]) => hasSerial(key))))),
  ],
  multiply: [
    (value) => isText(value?.kind) && hasSerial(value.metadata?.name),
    (object, bytes) => copy(object, bytes / Math.max(lengthOf(object) / 4, OBJECT_BYTES)),
  ],
  hold: [isWatch, (watch, bytes) => times(bytes / WATCH_BYTES, () => watch)],
}

const contains = (outer: Growth, inner: Growth): boolean => outer.path.every((key, i) => key === inner.path[i])

const isLengthening = ({ operator }: Growth): boolean => !(operator in NUMBER_OPERATORS)

/** @param growths outermost first */
function growParts(parts, growths: readonly Growth[], bytes: number, short?: Growth) {
  return growths.reduceRight((value, growth, i) => {
    const isInner = i > 0 && contains(growths[0], growth) && isLengthening(growth)
    return grow(value, growth, growth === short ? SHORT_BYTES : isInner ? bytes * INNER_SHARE : bytes, OPERATORS)
  }, parts)
}

/** Opens watches in one step, until the server rejects one. They stay open until the input has run. */
function holdWatches(trial: Trial, watches): Promise<void> {
  const [{ watch: path, ...selectors }] = watches
  const query = Object.entries(selectors).map(([name, terms]) => `&${name}=${terms.join()}`)
  return trial.step(`hold ${watches.length} watches`, WATCH_CREDIT_BYTES, async () => {
    let session
    for (const n of watches.keys()) {
      if (n % WATCHES_PER_CONNECTION === 0)
        session = trial.stack.adopt(await trial.subject.connect(trial.name), (one) => one.close())
      const stream = session.watch(`${path}?watch=1${query.join('')}`).on('error', () => undefined)
      const [headers] = await Promise.race([once(stream.resume(), 'response'), once(stream, 'close')]).catch(() => [])
      if (headers?.[':status'] !== 200) return `${headers?.[':status'] ?? 'closed'} after ${n} watches`
    }
    return ACCEPTED
  })
}

async function runScene(trial: Trial, { spec }: Scene, parts): Promise<void> {
  const groups = Object.values(parts).map((part) => [part].flat())
  const pods = POD_QUOTA + groups.flat().filter(({ kind }) => kind === 'Pod').length
  const session = await trial.connect({ storeLimit: STORE_LIMIT, ...spec }, pods)
  const created = []
  for (const group of groups) {
    await (isWatch(group[0]) ? holdWatches(trial, group) : trial.createAll(group))
    const isAccepted = trial.steps.at(-1).outcome === ACCEPTED
    // The other parts would only repeat the scene without its growth.
    if (!isAccepted && group.length === 1) return
    if (isAccepted && !isWatch(group[0])) created.push(group[0])
  }
  for (const object of created) await trial.relabel(object)
  await trial.step('list the Warning events', 0, async () => {
    const { text } = await session.must('/api/v1/events?fieldSelector=type=Warning&limit=20', { keep: true })
    const warnings = JSON.parse(text).items.map(({ reason, message }) => [
      reason,
      `${reason}: ${message.slice(0, 160)}`,
    ])
    return [...new Map(warnings).values()].join('; ')
  })
}

/** @param short the growth that keeps a short length */
export function buildSceneInput(scene: Scene, growths: readonly Growth[], engine: Engine, short?: Growth): SceneInput {
  const places = growths
    .map((one) => `${one.operator} ${one.path.join('.')}${one === short ? ' a little' : ''}`)
    .join(', ')
  const scenario = {
    name: scene.name,
    followCpuMs: FOLLOW_CPU_MS,
    buildParts: () => scene.parts,
    run: (trial, parts) => runScene(trial, scene, parts),
  }
  const name = `${scene.name} (${places || 'unchanged'}; ${engine})`
  return {
    name,
    growTo: (bytes) => ({
      name: `${name} at ${bytes} bytes`,
      scenario,
      round: 0,
      engine,
      encoding: 'json',
      createRandom: () => new Random(SEED),
      buildParts: () => growParts(scene.parts, growths, bytes, short),
    }),
    listShorter: () =>
      growths.length < 2 || short
        ? []
        : growths.filter(isLengthening).map((one) => buildSceneInput(scene, growths, engine, one)),
  }
}

/** Returns an input for every operator at every place of a scene. */
export const listSingles = (scene: Scene, engine: Engine): SceneInput[] =>
  listGrowths(scene.parts, OPERATORS).map((growth) => buildSceneInput(scene, [growth], engine))

/** Returns an input for every two places of a scene. One of the two operators for numbers is enough here. */
export function listPairs(scene: Scene, engine: Engine): SceneInput[] {
  const growths = listGrowths(scene.parts, OPERATORS).filter(({ operator }) => operator !== 'maximize')
  return growths.flatMap((first, i) =>
    growths.slice(i + 1).map((second) => buildSceneInput(scene, [first, second], engine)),
  )
}

/** Returns up to `count` items in a random order. */
export const sample = <T>(random: Random, items: readonly T[], count: number): T[] =>
  items
    .map((item) => ({ item, rank: random.next() }))
    .sort((a, b) => a.rank - b.rank)
    .slice(0, count)
    .map(({ item }) => item)
