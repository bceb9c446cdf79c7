/** Two servers behind the Service `pair`, one on each of two nodes. */
import assert from 'node:assert/strict'
import { eventually } from '../eventually.ts'
import type { Kubectl } from '../kubectl.ts'
import { images } from './images.ts'

const labels = { app: 'pair' }
const PAIR = {
  apiVersion: 'v1',
  kind: 'List',
  items: [
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'pair' },
      spec: {
        replicas: 2,
        selector: { matchLabels: labels },
        template: {
          metadata: { labels },
          spec: {
            terminationGracePeriodSeconds: 1,
            topologySpreadConstraints: [
              {
                maxSkew: 1,
                topologyKey: 'kubernetes.io/hostname',
                whenUnsatisfiable: 'DoNotSchedule',
                // Excludes a node that is being drained.
                nodeTaintsPolicy: 'Honor',
                labelSelector: { matchLabels: labels },
              },
            ],
            containers: [{ name: 'web', image: images.agnhost, args: ['netexec', '--http-port=8080'] }],
          },
        },
      },
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'pair' },
      spec: { selector: labels, ports: [{ port: 8080 }] },
    },
  ],
}

interface Pod {
  readonly metadata: { readonly name: string; readonly deletionTimestamp?: string }
  readonly spec: { readonly nodeName: string }
  readonly status: { readonly podIP: string }
}

/**
 * Starts them, or waits until they are there again; each reaches the other by its address, and both by the name of the Service.
 * @returns the names of their nodes
 */
export async function pair(kubectl: Kubectl): Promise<string[]> {
  await kubectl.run('apply -f -', { stdin: JSON.stringify(PAIR) })
  await kubectl.run('rollout status deployment/pair --timeout=300s')
  const { items } = JSON.parse(await kubectl.run('get pods --selector=app=pair --output=json')) as { items: Pod[] }
  const [one, other] = items.filter(({ metadata }) => metadata.deletionTimestamp === undefined) as [Pod, Pod]
  for (const [from, to] of [
    [one, other],
    [other, one],
  ] as const) {
    const fetchFrom = async (host: string): Promise<string> => {
      const words = `exec ${from.metadata.name} -- curl --silent --fail --max-time 5 http://${host}:8080/hostname`
      return (await kubectl.run(words)).trim()
    }
    const where = `from ${from.spec.nodeName} to ${to.spec.nodeName}`
    await eventually(`connectivity ${where}`, async () => (await fetchFrom(to.status.podIP)) === to.metadata.name)
    const responders = new Set<string>()
    await eventually(
      `connectivity ${where} through the Service`,
      async () => responders.add(await fetchFrom('pair')).size === 2,
    )
    assert.deepEqual(responders, new Set([one.metadata.name, other.metadata.name]))
  }
  return [one.spec.nodeName, other.spec.nodeName].toSorted()
}
