import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AUTO_ENGINE } from './auto-engine.ts'
import { chooseTarget, dropOutdatedFailures, type Choice } from './target.ts'

const SERVERS = { own: undefined, old: { version: 'v1.35.12' }, new: { version: 'v1.36.8' } }
const owner = { namespace: 'team', name: 'a' }

/** @param text `ENGINE/SERVER` */
function parseTarget(text) {
  const [engine, server] = text.split('/')
  return { engine, server: SERVERS[server] }
}
const formatTarget = ({ engine, server }) =>
  `${engine}/${Object.keys(SERVERS).find((name) => SERVERS[name] === server)}`

/** @param text `ENGINE/SERVER KIND [FALLBACK]` */
function parseFailure(text) {
  const [target, kind, fallback] = text.split(' ')
  const recheckMs = { Downloading: 1000, VersionUnavailable: 45_000 }[kind]
  return { target: parseTarget(target), kind, fallback, message: `cause of ${target}.`, at: 0, recheckMs }
}

/** @param flags `from=SERVER` names the previous API server */
function buildWanted(text) {
  const [target, ...flags] = text.split(' ')
  const from = flags.find((flag) => flag.startsWith('from='))?.slice('from='.length)
  const isSubstitute = flags.includes('substitute')
  return {
    ...parseTarget(target),
    previous: from === undefined && !isSubstitute ? undefined : { server: SERVERS[from], isSubstitute },
    isAuto: flags.includes('auto'),
    isQuarantined: flags.includes('quarantined'),
    hasServed: !flags.includes('first') && !isSubstitute,
    owner,
  }
}

const choose = (wanted, running, failures) =>
  chooseTarget(buildWanted(wanted), running ? parseTarget(running) : undefined, failures.map(parseFailure))

function summarize({ action, target, blocker, checksMemory, conditions = [], answered = [], recheckMs }: Choice) {
  return [
    action,
    target && formatTarget(target),
    blocker?.reason,
    checksMemory && 'if-it-fits',
    ...conditions.map(([type, , reason]) => `${type}=${reason}`),
    ...(action === 'fail' ? [] : answered.map(({ fallback }) => `remember=${fallback}`)),
    recheckMs && `recheck=${recheckMs}`,
  ]
    .filter(Boolean)
    .join(' ')
}

/** The title, what is wanted, what runs, the failures, and the choice. */
// prettier-ignore
const TABLE: [string, string, string, string[], string][] = [
  ['a new packed cluster', 'packed/own first', '', [], 'start packed/own'],
  ['a packed start that fails', 'packed/own', '', ['packed/own NotReady'], 'fail'],
  ['a dedicated cluster', 'dedicated/own', '', [], 'start dedicated/own'],
  ['a dedicated start without memory', 'dedicated/own', '', ['dedicated/own NoMemory'], 'fail'],
  ['a dedicated pod that is blocked', 'dedicated/own', '', ['dedicated/own PodBlocked'], 'wait WaitingForPod'],
  ['a change to dedicated', 'dedicated/own', 'packed/own', [], 'start dedicated/own if-it-fits'],
  ['a change to dedicated that does not fit', 'dedicated/own', 'packed/own', ['dedicated/own NoMemoryToMove'], 'start packed/own EngineChosen=InsufficientMemory recheck=30000'],
  ['a change to dedicated whose pod starts', 'dedicated/own', 'packed/own', ['dedicated/own PodStarting'], 'keep packed/own'],
  ['a change to dedicated whose pod is blocked', 'dedicated/own', 'packed/own', ['dedicated/own PodBlocked'], 'keep packed/own'],
  ['a change to packed', 'packed/own', 'dedicated/own', [], 'start packed/own'],

  ['a quarantine', 'packed/own quarantined', 'packed/own', [], 'start dedicated/own'],
  ['a quarantine whose pod starts', 'packed/own quarantined', 'packed/own', ['dedicated/own PodStarting'], 'stop'],
  ['a quarantine after that stop', 'packed/own quarantined', '', ['dedicated/own PodStarting'], 'wait WaitingForPod'],
  ['a quarantine under auto that fails', 'packed/own auto quarantined', '', ['dedicated/own NotReady'], 'fail'],
  ['a quarantined pod during a move', 'packed/new quarantined from=old', 'dedicated/old', ['dedicated/new PodStarting'], 'keep dedicated/old VersionApplied=WaitingForPod'],

  ['auto for a quiet cluster', 'packed/own auto', 'packed/own', [], 'start packed/own'],
  ['auto for a quiet cluster that fails', 'packed/own auto', '', ['packed/own NotReady'], 'fail'],
  ['auto for a busy cluster', 'dedicated/own auto', 'packed/own', [], 'start dedicated/own if-it-fits'],
  ['auto without room for the move', 'dedicated/own auto', 'packed/own', ['dedicated/own NoMemoryToMove'], 'start packed/own remember=packed-engine'],
  ['auto after a start without memory', 'dedicated/own auto', '', ['dedicated/own NoMemory'], 'start packed/own remember=packed-engine'],
  ['auto after a failed start', 'dedicated/own auto', '', ['dedicated/own NotReady'], 'start packed/own remember=packed-engine'],
  ['auto if both engines fail', 'dedicated/own auto', '', ['dedicated/own NotReady', 'packed/own NotReady'], 'fail'],
  ['auto with a blocked pod while packed', 'dedicated/own auto', 'packed/own', ['dedicated/own PodBlocked'], 'keep packed/own'],
  ['auto with a blocked pod while stopped', 'dedicated/own auto', '', ['dedicated/own PodBlocked'], 'start packed/own remember=packed-engine'],
  ['auto with a starting pod while stopped', 'dedicated/own auto', '', ['dedicated/own PodStarting'], 'wait WaitingForPod'],
  ['auto with kube-apiserver that fails', 'packed/new auto', '', ['dedicated/new NotReady'], 'fail'],
  ['dedicated after a failure under auto', 'dedicated/own', '', ['dedicated/own NotReady packed-engine'], 'start dedicated/own'],

  ['a new cluster on kube-apiserver', 'packed/new first', '', [], 'start dedicated/new VersionApplied=Applied'],
  ['its download', 'packed/new first', '', ['dedicated/new Downloading'], 'wait Downloading VersionApplied=Downloading recheck=1000'],
  ['its failed download', 'packed/new first', '', ['dedicated/new VersionUnavailable'], 'wait VersionUnavailable VersionApplied=VersionUnavailable recheck=45000'],
  ['its rejected flags', 'packed/new first', '', ['dedicated/new FlagsRejected'], 'wait StartFailed VersionApplied=StartFailed recheck=60000'],
  ['its rejected flags in a pod', 'packed/new first', '', ['dedicated/new PodFlagsRejected'], 'wait WaitingForPod VersionApplied=StartFailed'],
  ['its other failure', 'packed/new first', '', ['dedicated/new NotReady'], 'fail'],
  ['flags that have served before', 'packed/new', '', ['dedicated/new FlagsRejected'], 'fail'],
  ['flags that have served before in a pod', 'packed/new', '', ['dedicated/new PodFlagsRejected'], 'wait WaitingForPod'],
  ['a minimum version that is downloaded', 'packed/new substitute', '', ['dedicated/new Downloading'], 'wait Downloading VersionApplied=Downloading recheck=1000'],
  ['a minimum version that is unavailable', 'packed/new substitute', '', ['dedicated/new VersionUnavailable'], 'start packed/own VersionApplied=VersionUnavailable recheck=45000'],
  ['a minimum version that fails', 'packed/new substitute', '', ['dedicated/new FlagsRejected'], 'start packed/own VersionApplied=RolledBack remember=previous-server'],

  ['a move', 'packed/new from=own', 'packed/own', [], 'start dedicated/new VersionApplied=Applied'],
  ['a move during its download', 'packed/new from=old', 'dedicated/old', ['dedicated/new Downloading'], 'start dedicated/old VersionApplied=Downloading recheck=1000'],
  ['a move if both versions are missing', 'packed/new from=old', '', ['dedicated/new VersionUnavailable', 'dedicated/old Downloading'], 'wait Downloading VersionApplied=VersionUnavailable recheck=1000'],
  ['a move whose pod starts', 'packed/new from=own', 'packed/own', ['dedicated/new PodStarting'], 'keep packed/own VersionApplied=WaitingForPod'],
  ['a move whose pod is blocked', 'packed/new from=old', 'dedicated/old', ['dedicated/new PodFlagsRejected'], 'keep dedicated/old VersionApplied=WaitingForPod'],
  ['a stopped move whose pod starts', 'packed/new from=old', '', ['dedicated/new PodStarting'], 'wait WaitingForPod'],
  ['a stopped move whose pod is blocked', 'packed/new from=old', '', ['dedicated/new PodBlocked'], 'start dedicated/old VersionApplied=RolledBack remember=previous-server'],
  ['a move that fails', 'packed/new from=own', '', ['dedicated/new NotReady'], 'start packed/own VersionApplied=RolledBack remember=previous-server'],
  ['a move without memory', 'packed/new from=old', '', ['dedicated/new NoMemory'], 'start dedicated/old VersionApplied=RolledBack remember=previous-server'],
  ['a rollback whose pod starts', 'packed/new from=old', '', ['dedicated/new NotReady', 'dedicated/old PodStarting'], 'wait WaitingForPod VersionApplied=RolledBack remember=previous-server'],
  ['a rollback that fails too', 'packed/new from=old', '', ['dedicated/new NotReady', 'dedicated/old NotReady'], 'fail'],
  ['a rollback under auto that falls back', 'dedicated/new auto from=own', '', ['dedicated/new NotReady', 'dedicated/own NoMemory'], 'start packed/own VersionApplied=RolledBack remember=packed-engine remember=previous-server'],
  ['an earlier rollback', 'packed/new from=old', 'dedicated/old', ['dedicated/new PodBlocked previous-server'], 'start dedicated/old VersionApplied=RolledBack'],
  ['a return to the own API server', 'packed/own from=old', 'dedicated/old', [], 'start packed/own'],
  ['a return that fails in both engines', 'dedicated/own auto from=old', '', ['dedicated/own NotReady', 'packed/own NotReady'], 'start dedicated/old VersionApplied=RolledBack remember=previous-server'],
]

for (const [title, wanted, running, failures, expected] of TABLE)
  test(`chooseTarget: ${title}`, () => assert.equal(summarize(choose(wanted, running, failures)), expected))

test('chooseTarget names the cause of a rollback, and the next value of the annotation', () => {
  const wanted = { ...buildWanted('packed/new from=own'), retry: '7' }
  const { conditions, answered } = chooseTarget(wanted, undefined, [parseFailure('dedicated/new NotReady')])
  const message =
    'the own API server stays in use: kube-apiserver v1.36.8 has not become ready: cause of dedicated/new. Change spec.kubernetes, or try again with "kubectl annotate --overwrite -n team virtualcluster a tenantry.dev/retry-version=8"'
  assert.deepEqual(conditions, [['VersionApplied', 'False', 'RolledBack', message]])
  assert.deepEqual(chooseTarget({ ...wanted, retry: undefined }, undefined, answered).conditions, conditions)
})

test('dropOutdatedFailures keeps a rollback until the spec or the annotation changes', () => {
  const rollback = { ...parseFailure('dedicated/new NotReady previous-server'), retry: '1' }
  const isKept = (wanted, retry) =>
    dropOutdatedFailures({ ...buildWanted(wanted), retry }, [rollback], Infinity).length > 0
  assert.deepEqual([isKept('packed/new from=own', '1'), isKept('dedicated/new from=own', undefined)], [true, true])
  assert.deepEqual(
    [isKept('packed/new from=own', '2'), isKept('packed/old from=own', '1'), isKept('packed/new', '1')],
    [false, false, false],
  )
})

test('dropOutdatedFailures keeps the failure of an engine for retryMs', () => {
  const failures = [parseFailure('dedicated/own NotReady packed-engine')]
  const count = (now) => dropOutdatedFailures(buildWanted('packed/own auto'), failures, now).length
  assert.deepEqual([count(AUTO_ENGINE.retryMs - 1), count(AUTO_ENGINE.retryMs)], [1, 0])
})
