/** Every namespace has the ConfigMap `kube-root-ca.crt` with the CA that pods need to trust the API server. */
import { EXEMPT_ACTOR } from '../client/actors.ts'
import { resources } from '../client/resources.ts'
import type { KubeObject } from '../machinery/object.ts'
import type { CertificateAuthority } from './certificate-authority.ts'
import type { ControllerFactory } from './contract.ts'
import { annotation, sameValue } from './meta.ts'
import type { Namespace } from './objects.ts'
import { createUnlessTerminating, isNamespaceTerminating } from './service-account.ts'

const NAME = 'kube-root-ca.crt'
const DESCRIPTION = 'kubernetes.io/description'
const TEXT =
  'Contains a CA bundle that can be used to verify the kube-apiserver when using internal endpoints such as the internal service IP or kubernetes.default.svc. No other usage is guaranteed across distributions of Kubernetes clusters.'

export function rootCaMap(namespace: string, certificate: string): KubeObject {
  return {
    kind: 'ConfigMap',
    apiVersion: 'v1',
    metadata: { name: NAME, namespace, annotations: { [DESCRIPTION]: TEXT } },
    data: { 'ca.crt': certificate },
  }
}

export interface RootCaOptions {
  readonly ca: Pick<CertificateAuthority, 'certificate' | 'onRenewal'>
}

/** Creates the ConfigMap where it is missing, and reverts changes to it. Keys are namespaces. */
export function rootCaController({ ca }: RootCaOptions): ControllerFactory {
  return (context) => {
    const namespaces = context.client.informer<Namespace>(resources.namespaces)
    const maps = context.client.informer(resources.configmaps)
    return {
      name: 'root-ca',
      start() {
        namespaces.onEvent(({ type, object }) => {
          if (type !== 'delete') context.enqueue(object.metadata.name!)
        })
        maps.onEvent(
          ({ type, object }) => {
            if (object.metadata.name === NAME && type !== 'add') context.enqueue(object.metadata.namespace!)
          },
          { existingWith: [] },
        )
        ca.onRenewal(() => {
          for (const { metadata } of namespaces.list()) context.enqueue(metadata.name!)
        })
      },
      async reconcile(namespace) {
        if (!maps.synced) await maps.ready()
        const owner = namespaces.get('', namespace)
        if (owner === undefined || isNamespaceTerminating(owner)) return
        const current = maps.get(namespace, NAME)
        const data = { 'ca.crt': ca.certificate }
        if (current === undefined) {
          const map = rootCaMap(namespace, ca.certificate)
          await createUnlessTerminating(() => context.client.create(resources.configmaps, map, { namespace }))
          return
        }
        const described = annotation(current, DESCRIPTION) === TEXT
        if (described && sameValue(current['data'], data) && current['binaryData'] === undefined) return
        const annotations = { ...current.metadata.annotations, [DESCRIPTION]: TEXT }
        const { binaryData: _, ...kept } = current
        await context.client.update(
          resources.configmaps,
          { ...kept, metadata: { ...current.metadata, annotations }, data },
          // A fork has another CA, and its pods cannot call the API server until they have it.
          { namespace, actor: EXEMPT_ACTOR },
        )
      },
    }
  }
}
