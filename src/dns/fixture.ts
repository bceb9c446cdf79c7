/** An in-process API server without controllers, which backs DNS in tests and the benchmark. */
import { bootstrapEntries } from '../apiserver/bootstrap/entries.ts'
import { InProcessClient } from '../apiserver/inprocess/client.ts'
import { createApi } from '../apiserver/registry/api.ts'
import type { Client } from '../client/contract.ts'
import { resources } from '../client/resources.ts'
import type { KubeObject } from '../machinery/object.ts'
import { memoryStore } from '../store/memory.ts'

export interface ZoneCluster extends AsyncDisposable {
  /** Opens a new client. */
  open(): Client
  service(name: string, spec: object, namespace?: string): Promise<KubeObject>
  /** Creates an EndpointSlice from `[hostname=]address[!]` strings, where `!` marks an endpoint as not ready. */
  slice(
    service: string,
    endpoints: readonly string[],
    ports: readonly object[],
    namespace?: string,
  ): Promise<KubeObject>
}

let clusters = 0

export async function createZoneCluster(): Promise<ZoneCluster> {
  const store = memoryStore()
  const range = await store.open(`dns-${clusters++}`, { base: bootstrapEntries() })
  const authorizer = {
    authorize: () => ({ allowed: true, reason: '' }),
    rulesFor: () => ({ resourceRules: [], nonResourceRules: [], incomplete: false }),
  }
  const api = createApi({ range, authorizer })
  const open = () => new InProcessClient({ api })
  const client = open()
  let slices = 0
  return {
    open,
    service: (name, spec, namespace = 'default') =>
      client.create(resources.services, { apiVersion: 'v1', kind: 'Service', metadata: { name, namespace }, spec }),
    slice: (service, endpoints, ports, namespace = 'default') =>
      client.create(resources.endpointslices, {
        apiVersion: 'discovery.k8s.io/v1',
        kind: 'EndpointSlice',
        metadata: {
          name: `${service}-${1000 + slices++}`,
          namespace,
          labels: { 'kubernetes.io/service-name': service },
        },
        addressType: endpoints.some((text) => text.includes(':')) ? 'IPv6' : 'IPv4',
        ports,
        endpoints: endpoints.map((text) => {
          const [address = '', hostname] = text.replace('!', '').split('=').reverse()
          return { addresses: [address], conditions: { ready: !text.endsWith('!') }, ...(hostname && { hostname }) }
        }),
      }),
    async [Symbol.asyncDispose]() {
      await client.close()
      await store.close()
    },
  }
}
