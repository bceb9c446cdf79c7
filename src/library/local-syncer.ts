/**
 * A syncer in the test's process, for tenants that a program adds itself: their client and placement are objects of
 * that process. This file is part of the program's bundles and needs the same Node as `tenantry/in-process`.
 */
import type { Client } from '../client/contract.ts'
import { createFairQueue } from '../client/fair-queue.ts'
import { HttpsClient } from '../client/https.ts'
import { parseKubeconfig } from '../client/kubeconfig.ts'
import { ClientMiddleware } from '../client/middleware/base.ts'
import { resources } from '../client/resources.ts'
import { StatusError } from '../machinery/status.ts'
import type { HostRules } from '../syncer/policy/host-rules.ts'
import { Syncer } from '../syncer/syncer.ts'
import { placement } from '../syncer/translate/placement.ts'
import type { Placement } from '../syncer/types.ts'
import type { Log, Tenant } from './contract.ts'

export interface LocalSyncerOptions {
  /** The content of the host's admin kubeconfig. */
  readonly kubeconfig: string
  readonly rules: Partial<HostRules> | undefined
  readonly log: Log | undefined
}

export type LocalSyncer = Pick<Syncer, 'remove' | 'setWeight' | 'scan' | 'hostPod' | 'hostService' | 'waiting'> & {
  add(tenant: Tenant): Promise<void>
  stop(): Promise<void>
}

export async function startLocalSyncer({ kubeconfig, rules = {}, log }: LocalSyncerOptions): Promise<LocalSyncer> {
  const host = new HttpsClient(parseKubeconfig(kubeconfig))
  const syncer = new Syncer({
    host,
    rules,
    newQueue: () => createFairQueue({ flowConcurrency: 32 }),
    onError: (message, fields) => log?.warn(message, fields),
  })
  // The manager purges a deleted virtual cluster, and this syncer would recreate its host objects.
  host.informer(resources.virtualclusters).onEvent(({ type, object: { metadata } }) => {
    if (type === 'delete' || metadata.deletionTimestamp !== undefined) syncer.remove(metadata.uid!)
  })
  await syncer.start()
  return {
    add: (tenant) =>
      syncer.add({
        ...tenant,
        client: new ForeignClient(tenant.client as Client),
        placement: completePlacement(tenant),
      }),
    remove: syncer.remove.bind(syncer),
    setWeight: syncer.setWeight.bind(syncer),
    scan: syncer.scan.bind(syncer),
    hostPod: syncer.hostPod.bind(syncer),
    hostService: syncer.hostService.bind(syncer),
    waiting: syncer.waiting.bind(syncer),
    async stop() {
      await syncer.stop()
      await host.close()
    },
  }
}

/** The library is a separate bundle with its own StatusError class, which the syncer would not recognize. */
class ForeignClient extends ClientMiddleware {
  protected readonly inner: Client

  constructor(inner: Client) {
    super()
    this.inner = inner
  }

  protected override call<T>(request: (client: Client) => Promise<T>): Promise<T> {
    return request(this.inner).catch((error: unknown) => {
      const { name, status } = error as StatusError
      throw name === 'StatusError' ? new StatusError(status) : error
    })
  }
}

/** The caller names namespaced objects. Sealed names and cluster-scoped objects follow the built-in placement. */
function completePlacement({ uid, namespace, name, placement: given }: Tenant): Placement {
  const builtin = placement({ mode: given.mode, uid, namespace, name })
  const choose = (tenantNamespace: string): Tenant['placement'] => (tenantNamespace === '' ? builtin : given)
  return {
    ...builtin,
    namespace: (tenantNamespace) => choose(tenantNamespace).namespace(tenantNamespace),
    name: (tenantNamespace, objectName) => choose(tenantNamespace).name(tenantNamespace, objectName),
    labels: (tenantNamespace) => choose(tenantNamespace).labels(tenantNamespace),
  }
}
