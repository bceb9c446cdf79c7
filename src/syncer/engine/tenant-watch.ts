/** Turns the events of one tenant's informers into work for the syncer. */
import type { HandlerOptions, Informer, InformerEvent } from '../../client/contract.ts'
import type { Replays } from '../../client/informer/replays.ts'
import { equalJson } from '../../machinery/equality.ts'
import { CLASS_KINDS } from '../from-host/classes.ts'
import { traitsOf } from '../resources/traits.ts'
import { annotations, isCopiedFromHost } from '../identity.ts'
import { notifyClassesChange, tenantHooksOf } from '../lifecycle/tenant-hooks.ts'
import { copiesCrds } from '../policy/host-rules.ts'
import type { SyncedKind } from '../resources/registry.ts'
import { needsSync } from '../tenant/changes.ts'
import type { Session, SessionEvents } from '../tenant/session.ts'
import type { ClassKind } from '../types.ts'

const ONLY_COPIES: HandlerOptions = { existingWith: [annotations.view] }
const ONLY_CHANGES: HandlerOptions = { existingWith: [] }

/**
 * Reports all existing objects, and then every change until the session stops. The caches must be filled. The session's
 * references are incomplete until `replays` is done, so `events` is not called before that.
 *
 * @param runStart wraps the reports of the existing objects
 */
export function watchTenant(
  session: Session,
  events: SessionEvents,
  replays: Replays,
  runStart: (report: () => void) => void = (report) => report(),
): void {
  const { held, release } = holdEvents(events)
  session.events = held
  replays.collect(() => {
    for (const kind of session.kinds.all) watchObjects(session, kind, held)
  })
  const mayHaveMissedChanges = !replays.isDone
  replays.afterAll(() =>
    runStart(() => {
      session.events = events
      release()
      watchClasses(session, events)
      if (mayHaveMissedChanges) notifyClassesChange(session)
      watchNamespaces(session, events)
      session.isReplayDone = true
      watchNodes(session, events)
    }),
  )
}

/** Returns events that record their calls until `release`, which makes them in order. */
function holdEvents(events: SessionEvents): { readonly held: SessionEvents; release(): void } {
  let calls: (() => void)[] | undefined = []
  const hold =
    <Args extends unknown[]>(send: (...args: Args) => void) =>
    (...args: Args): void =>
      calls === undefined ? send(...args) : void calls.push(() => send(...args))
  return {
    held: {
      down: hold(events.down),
      token: hold(events.token),
      trust: hold(events.trust),
      certificate: hold(events.certificate),
      node: hold(events.node),
      nodes: hold(events.nodes),
      namespace: hold(events.namespace),
      ownVolume: hold(events.ownVolume),
      volume: hold(events.volume),
      classes: hold(events.classes),
      coalesce: hold(events.coalesce),
    },
    release() {
      const waiting = calls!
      calls = undefined
      for (const call of waiting) call()
    },
  }
}

function watchObjects(session: Session, kind: SyncedKind, events: SessionEvents): void {
  const { watch, onEvent } = tenantHooksOf(kind)
  // The users of such objects queue them, so among the existing ones only the copies from the host matter here.
  const isPassive = traitsOf(kind).isSyncedOnReference === true && session.kinds.of(kind).uses === undefined
  const informer: Informer = session.informers[kind]
  session.onStop(
    ...(watch?.(session, events) ?? []),
    informer.onEvent(
      (event) =>
        onEvent === undefined ? handleObjectEvent(session, kind, event, events) : onEvent(session, event, events),
      isPassive ? ONLY_COPIES : undefined,
    ),
  )
}

function handleObjectEvent(session: Session, kind: SyncedKind, event: InformerEvent, events: SessionEvents): void {
  const { object } = event
  const old = event.type === 'update' ? event.old : undefined
  if (old !== undefined && !needsSync(kind, old, object)) return
  if (isCopiedFromHost(object) || (old !== undefined && isCopiedFromHost(old))) events.classes()
  session.updateUses(kind, object, event.type === 'delete', events)
  if (!session.shouldSync(kind, object) && (old === undefined || !session.shouldSync(kind, old))) return
  events.down(kind, object.metadata.namespace ?? '', object.metadata.name!)
  tenantHooksOf(kind).afterChange?.(session, object, events)
}

function watchClasses(session: Session, events: SessionEvents): void {
  const { classes } = session.caches
  const hasAny = (kind: ClassKind): boolean => session.offered(kind).length + classes[kind].list().length > 0
  const hasMirrors = session.rules.fromHost.length > 0 || session.tenant.withdrawnRules?.fromHost !== undefined
  if (copiesCrds(session.rules) || hasMirrors || CLASS_KINDS.some(hasAny)) events.classes()
  const onEvent = ({ type }: InformerEvent): void => {
    if (type === 'add' && !session.isReplayDone) return
    events.classes()
    notifyClassesChange(session)
  }
  for (const kind of CLASS_KINDS) session.onStop(classes[kind].onEvent(onEvent, ONLY_CHANGES))
}

function watchNamespaces(session: Session, events: SessionEvents): void {
  session.onStop(
    session.namespaces.onEvent((event) => {
      // The objects that depend on a namespace have been queued by their own replay.
      if (event.type === 'add' && !session.isReplayDone) return
      const { name, labels } = event.object.metadata
      if (event.type === 'delete') {
        for (const kind of session.kinds.all) tenantHooksOf(kind).onNamespaceDeleted?.(session, name!, events)
        events.namespace(name!)
      }
      if (event.type === 'add' && session.rules.fromHost.length > 0) events.classes()
      if (event.type === 'update' && equalJson(event.old.metadata.labels, labels)) return
      events.coalesce('namespaces', () => {
        for (const kind of session.kinds.all) tenantHooksOf(kind).onNamespaceLabelsChange?.(session, events)
      })
    }, ONLY_CHANGES),
  )
}

function watchNodes(session: Session, events: SessionEvents): void {
  session.onStop(
    session.nodes.watch({
      node(name, delay) {
        events.node(name, delay)
        for (const kind of session.kinds.all) tenantHooksOf(kind).onNodeChange?.(session, name, events)
      },
      all: events.nodes,
      choice() {
        events.coalesce('nodes', () => {
          for (const kind of session.kinds.all) tenantHooksOf(kind).onNodeChoiceChange?.(session, events)
        })
      },
    }),
  )
}
