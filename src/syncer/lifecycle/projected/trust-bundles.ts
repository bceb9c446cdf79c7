/**
 * Syncs a tenant's ClusterTrustBundles for host pods, with one ConfigMap for each distinct selection in a pod's
 * volumes.
 */
import { resources } from '../../../client/resources.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import type { Host } from '../../host/host.ts'
import { matchesValue } from '../../resources/data-digest.ts'
import { annotations, DOMAIN, buildIdentityMetadata } from '../../identity.ts'
import type { Session } from '../../tenant/session.ts'
import { parseTrustKey, TRUST_KEY, trustKey, trustMapName, type TrustUse } from '../../resources/projected/trust-use.ts'
import { createProjectedObject, type ProjectedContext } from './objects.ts'

const USE_ANNOTATION = `${DOMAIN}/trust`

export class TrustBundles {
  readonly #context: ProjectedContext
  readonly #host: Host

  constructor(context: ProjectedContext) {
    this.#context = context
    this.#host = context.host
  }

  /** Returns the use that a host ConfigMap serves, or undefined if it is not a trust bundle ConfigMap. */
  useOf(host: KubeObject): TrustUse | undefined {
    const text = host.metadata.annotations?.[USE_ANNOTATION]
    if (text === undefined) return undefined
    // The annotation may have been edited on the host.
    try {
      return { ...parseTrustKey(text), namespace: host.metadata.annotations![annotations.namespace]! }
    } catch {
      return undefined
    }
  }

  async sync(session: Session, use: TrustUse, ensureNamespace: (namespace: string) => Promise<unknown>): Promise<void> {
    const { tenant, bundles } = session
    const namespace = tenant.placement.namespace(use.namespace)
    const name = trustMapName(tenant.uid, use)
    const text = bundles.wanted(use) ? await bundles.select(use, session.pacer) : undefined
    const existing = this.#host.informers.ConfigMap.get(namespace, name)
    if (text === undefined) {
      // Pods that need the bundle wait, as they do for any missing ConfigMap.
      if (existing !== undefined) await this.#host.delete(resources.configmaps, existing)
      return
    }
    const data = { [TRUST_KEY]: text }
    if (existing !== undefined) {
      if (matchesValue(existing.data?.[TRUST_KEY], text)) return
      await this.#host.patch(resources.configmaps, existing, 'merge', {
        metadata: { uid: existing.metadata.uid },
        data,
      })
      return
    }
    await ensureNamespace(use.namespace)
    if (session.stopped) return
    // Kubernetes names cannot contain a space, so this identity cannot collide with a tenant object's.
    const source = { metadata: { name: `trust ${name}`, namespace: use.namespace, uid: name } } as KubeObject
    const own = buildIdentityMetadata(source, tenant)
    const object: KubeObject = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: {
        name,
        namespace,
        labels: { ...tenant.placement.labels(use.namespace), ...own.labels },
        annotations: { ...own.annotations, [USE_ANNOTATION]: trustKey(use) },
      },
      data,
    }
    await createProjectedObject(this.#context, session, object)
  }
}
