/** The status fields and conditions of a cluster that is being served. */
import { KUBERNETES_VERSION } from '../../../cluster/version.ts'
import { equalJson } from '../../../machinery/equality.ts'
import { getNonDefaultRules } from '../../../syncer/policy/host-rules.ts'
import { isSyncStopped } from '../../api/quarantine.ts'
import type { ConditionUpdate } from '../../api/reasons.ts'
import { describeNamespaceScope } from '../../isolation/namespace-scope.ts'
import { computeNextSleep } from '../../lifecycle/sleep-timing.ts'
import type { ActionResult, StatusFields } from '../../lifecycle/status.ts'
import { describeSync } from '../../quarantine/condition.ts'
import type { ApiAddresses, Publication } from '../actions/expose.ts'
import type { Running } from '../cluster-runtime.ts'
import type { ReconcileContext, Reconciliation, ResolvedSettings } from '../context.ts'
import { describeDns } from '../settings/dns.ts'
import { describeEngine } from './auto-engine.ts'
import { observePodRanges } from './pod-ranges.ts'
import { observeLostClaims } from './lost-claims.ts'
import { reportExceededQuota } from './quota-change.ts'
import { describeRules } from './rules.ts'
import { observeSharedServices } from './shared-services.ts'

const OWN_NODES_MESSAGE = 'pods run on the virtual cluster\'s own nodes, which join with "tenantry node-token"'

/** Resolves once the endpoint is published and the state is durable. */
export async function describeServing(
  context: ReconcileContext,
  current: Reconciliation,
  { isolation, rules, withdrawnRules, dns }: ResolvedSettings,
  { exposure }: ApiAddresses,
  running: Running,
  { endpoint, internal, written }: Publication,
): Promise<ActionResult & { readonly fields: StatusFields }> {
  const { plane } = running
  const secret = await written
  const object = { ...context.statusWriter.getLatest(current.object), spec: current.object.spec }
  const { status } = object
  const hasOwnNodes = object.spec.nodes === 'own'
  const { quota } = isolation
  if (
    status?.isolation !== undefined &&
    !hasOwnNodes &&
    quota !== undefined &&
    !equalJson(status.isolation.quota, quota)
  ) {
    running.reportQuota = () => {
      running.reportQuota = undefined
      const warn = (message: string): void => context.event(object, 'Warning', 'QuotaExceeded', message)
      // The report fails if the control plane has stopped in the meantime.
      reportExceededQuota(plane, quota, context.now(), warn).catch(() => undefined)
    }
    // A change of a class would otherwise start all of its clusters at once.
    if (plane.isDormant !== true) running.reportQuota()
  }

  const appliedRules = await describeRules(context, current, rules, isolation)
  const observed = { revision: await plane.revision(), ...(context.volatile && { volatile: true }) }
  // Following every revision would cost a write in each reconciliation.
  const isKnown =
    status?.state !== undefined && status.state.volatile === observed.volatile && !current.runtime.isDataReplaced
  const { store, findings } = plane.describeStore()
  const { credentialsVersion } = plane
  const customRules = getNonDefaultRules(rules)
  const scope = describeNamespaceScope(context.host)
  const engine = describeEngine(current, running)
  const caveat = isSyncStopped(status?.quarantine) ? ', but no pod starts until the quarantine is lifted' : ''
  return {
    recheckMs: appliedRules.recheckMs,
    fields: {
      store,
      ...(!hasOwnNodes && { isolation }),
      rules: Object.keys(customRules).length > 0 ? customRules : undefined,
      withdrawnRules,
      dns: dns.status,
      nextSleep: computeNextSleep(object.spec.sleep, status?.nextSleep, context.now()),
      endpoint,
      localEndpoint: context.services.reachable || endpoint === internal ? undefined : internal,
      version: running.server?.version ?? KUBERNETES_VERSION,
      kubernetes: running.server,
      engine: engine?.choice,
      dataVersion: undefined,
      kubeconfigSecret: secret.name,
      ...(credentialsVersion !== undefined && { credentialsVersion }),
      ...(!isKnown && { state: observed }),
    },
    conditions: [
      ['Ready', 'True', 'Serving', `the API server is serving at ${endpoint}${caveat}`],
      hasOwnNodes ? ['Synced', 'True', 'OwnNodes', OWN_NODES_MESSAGE] : describeSync(status),
      ...findings,
      ...observeLostClaims(context, current, running),
      ...(engine === undefined ? [] : [engine.condition]),
      ...observePodRanges(context, current, isolation),
      ...observeSharedServices(context, current, rules),
      ...appliedRules.conditions,
      ...describeDns(context, object, dns),
      ...running.exposure.observe(object, exposure, plane),
      ...(secret.copiesEnd === undefined ? [] : [describeRenewal(secret.name, secret.copiesEnd)]),
      ...(scope === undefined ? [] : [['Limited', 'True', 'NamedNamespaces', scope.restrictions] as const]),
    ],
  }
}

function describeRenewal(secret: string, end: string): ConditionUpdate {
  const message = `certificates were renewed: earlier copies of the kubeconfig expire at ${end}; get the new kubeconfig from the Secret ${secret}`
  return ['Renewed', 'True', 'CopiesEnd', message]
}
