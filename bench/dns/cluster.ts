/** The Services of a medium-sized cluster, and the names that its pods query. */
import { resources, type Client } from '../../src/index.ts'

const SERVICES = 1000
const HEADLESS = 100

export async function fill(client: Client): Promise<void> {
  const namespace = 'default'
  const ports = [{ name: 'http', port: 80, protocol: 'TCP' }]
  await Promise.all(
    Array.from({ length: SERVICES + HEADLESS }, async (_, i) => {
      const isHeadless = i >= SERVICES
      const name = isHeadless ? `db${i - SERVICES}` : `web${i}`
      await client.create(resources.services, {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name, namespace },
        spec: { ports, ...(isHeadless && { clusterIP: 'None' }) },
      })
      if (!isHeadless) return
      await client.create(resources.endpointslices, {
        apiVersion: 'discovery.k8s.io/v1',
        kind: 'EndpointSlice',
        metadata: { name, namespace, labels: { 'kubernetes.io/service-name': name } },
        addressType: 'IPv4',
        ports,
        endpoints: [1, 2, 3].map((n) => ({ addresses: [`10.1.${i - SERVICES}.${n}`], conditions: { ready: true } })),
      })
    }),
  )
}

/** Returns the names that a resolver with search domains queries: a Service, its endpoints and an external name. */
export function names(round: number): readonly string[] {
  const domain = 'default.svc.cluster.local'
  return [
    `web${round % SERVICES}.${domain}`,
    `db${round % HEADLESS}.${domain}`,
    `api${round % SERVICES}.example.com.${domain}`,
  ]
}
