/** kube-apiserver alone on Tenantry's etcd adapter, without the own API server in front of it. */
import { startTestAdapter, type TestAdapter, type TestAdapterOptions } from '../../src/cluster/upstream/etcd/fixture.ts'
import { startControlPlane, type ControlPlane } from './control-plane.ts'

export interface AdaptedControlPlane extends AsyncDisposable {
  readonly adapter: TestAdapter
  readonly plane: ControlPlane
}

export async function startOnAdapter(
  programs: string,
  { apiserver = [], ...options }: TestAdapterOptions & { readonly apiserver?: readonly string[] } = {},
): Promise<AdaptedControlPlane> {
  await using stack = new AsyncDisposableStack()
  const adapter = stack.use(await startTestAdapter(options))
  // kube-apiserver cannot create its Service, because the adapter rejects writes of Services.
  await adapter.own.create('v1/services', {
    metadata: { name: 'kubernetes', namespace: 'default', labels: { component: 'apiserver', provider: 'kubernetes' } },
    spec: { clusterIP: '10.96.0.1', ports: [{ name: 'https', port: 443, targetPort: 6443 }] },
  })
  const plane = stack.use(
    await startControlPlane({ programs, controllers: false, adapter: adapter.socketPath, apiserver }),
  )
  const started = stack.move()
  return { adapter, plane, [Symbol.asyncDispose]: () => started.disposeAsync() }
}
