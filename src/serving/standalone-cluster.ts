/** Starts one cluster with a store of its own, without a manager. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { PodGuard } from '../apiserver/admission/pod-guard.ts'
import type { ClusterFacts, ClusterOptions } from '../cluster/contract.ts'
import { ENVTEST_OPTIONS } from '../cluster/envtest.ts'
import { StaleStateError } from '../cluster/storage/revision-check.ts'
import { ONLY_CLUSTER, openStore } from '../cluster/storage/store.ts'
import type { Log } from '../controllers/contract.ts'
import type { HostControllerSet } from '../controllers/controller-sets.ts'
import { CliError, exitCodes } from '../operations/errors.ts'
import type { PodRules } from '../syncer/resources/pod/guard.ts'

/** A tenant's process starts its database thread only after this many commits, because the thread costs 10 MiB. */
const LOOP_COMMITS = 50

interface StandaloneSettings {
  readonly store: 'sqlite' | 'memory'
  readonly dataDir: string
  /** host, virtual, own-nodes or mixed. */
  readonly role: string
  readonly nodes: number
  readonly controllerSet: HostControllerSet
  readonly bootstrapSigner: boolean
  readonly podRules: PodRules | undefined
  readonly log: Log
}

/** The caller stops the cluster and then closes the runtime. @throws CliError if the stored data is outdated */
export async function startStandaloneCluster(
  { store, dataDir, role, nodes, controllerSet, bootstrapSigner, podRules, log }: StandaloneSettings,
  options: Omit<ClusterOptions, 'id' | 'runtime' | 'logs'>,
) {
  const mixed = role === 'mixed'
  const [virtual, tenants] = [role === 'virtual' || mixed, role !== 'host']
  // Open the store first, so that its thread, if any, starts while this thread loads the remaining modules.
  const opening = openStore({ store, dataDir, loopCommits: tenants ? LOOP_COMMITS : 0 })
  await Promise.race([opening, nextTurn()])
  const [{ startCluster }, { Runtime }, { hostControllers, mixedControllers, virtualControllers }, { simulatedNodes }] =
    await Promise.all([
      import('../cluster/cluster.ts'),
      import('../cluster/runtime/runtime.ts'),
      import('../controllers/controller-sets.ts'),
      import('../cluster/simulated.ts'),
    ])
  const runtime = new Runtime({ log, store: await opening })
  const signs = role === 'own-nodes' || bootstrapSigner
  const withSigner = (found: ClusterFacts) => ({ ...found, bootstrapSigner: signs })
  const starting = startCluster({
    runtime,
    ...(controllerSet === 'envtest' && !tenants && ENVTEST_OPTIONS),
    ...options,
    ...(podRules !== undefined && { podGuard: await loadPodGuard(podRules) }),
    id: ONLY_CLUSTER,
    ...(virtual
      ? {
          mixed,
          lazyControllers: (mixed ? mixedControllers : virtualControllers).map(({ of, ...rest }) => ({
            ...rest,
            of: (found) => of(withSigner(found)),
          })),
        }
      : { controllers: (found) => hostControllers({ ...withSigner(found), nodes }, controllerSet) }),
    ...simulatedNodes(runtime.now),
  })
  const cluster = await starting.catch(async (error: unknown) => {
    if (!(error instanceof StaleStateError)) throw error
    await runtime.close()
    throw new CliError(error.message, exitCodes.outdated, 'Restore the newer data, or continue with --accept-older.')
  })
  return { cluster, runtime }
}

/** Imports the isolation policy lazily, because only virtual clusters need it. */
async function loadPodGuard(rules: PodRules): Promise<PodGuard> {
  const { createPodGuard } = await import('../syncer/resources/pod/guard.ts')
  return createPodGuard(rules)
}
