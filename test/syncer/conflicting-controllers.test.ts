/** When a host controller keeps reverting an object, the syncer writes once and does not fight it. */
import assert from 'node:assert/strict'
import { suite, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Resource } from '../../src/client/contract.ts'
import { resources, type KubeObject } from '../../src/index.ts'
import { at, startChain } from '../support/chain.ts'
import { eventually } from '../support/eventually.ts'

/** The state that the host's controller restores after any change. */
const WISHES: readonly (readonly [resource: Resource, name: string, body: (now: KubeObject) => object])[] = [
  [resources.configmaps, 'settings', () => ({ data: { mode: 'host' } })],
  [resources.services, 'web', () => ({ spec: { sessionAffinity: 'ClientIP' } })],
  [
    resources.pods,
    'web',
    ({ spec }) => ({ spec: { containers: [{ ...spec.containers[0], image: 'mirror.example/c:1' }] } }),
  ],
]
/**
 * A fight has two rounds per second. This waits in 50 ms timer steps, because no fight advances while the process is
 * stalled.
 */
const TURNS = 80

/** Whether all of a value is in another one; `null` is what must not be there. */
const has = (whole: unknown, part: unknown): boolean =>
  typeof part === 'object' && part !== null
    ? Object.entries(part).every(([key, value]) => has((whole as Record<string, unknown> | undefined)?.[key], value))
    : (whole ?? null) === part

suite('a host controller that reverts the syncer’s writes', () => {
  for (const mode of ['namespaces', 'single'] as const)
    test(`placement ${mode}`, async () => {
      await using chain = await startChain(mode)
      const { host, tenant } = chain
      const labels = { tier: 'a' }
      const create = (resource: Resource, name: string, more: object) =>
        tenant.client.create(resource, { metadata: { name, labels }, ...more }, at)
      await create(resources.configmaps, 'settings', { data: { mode: 'fast' } })
      await create(resources.services, 'web', { spec: { selector: labels, ports: [{ port: 80 }] } })
      const envFrom = [{ configMapRef: { name: 'settings' } }]
      await chain.run('web', { containers: [{ name: 'c', image: 'c', envFrom }] }, { labels })
      const over = new AbortController()
      const hostObjects = await Promise.all(WISHES.map(([resource, name]) => chain.getHostObject(resource, name)))
      const writing = WISHES.map(async ([resource, , body], i) => {
        const { name, namespace } = hostObjects[i]!.metadata as { name: string; namespace: string }
        let count = 0
        let content = true
        const watch = host.client.watch(resource, {
          namespace,
          fieldSelector: `metadata.name=${name}`,
          signal: over.signal,
        })
        for await (const { type, object } of watch) {
          if (type !== 'ADDED' && type !== 'MODIFIED') continue
          // Compares its label and its body, but not the annotations that others added.
          const own = Object.keys(object.metadata.labels!).find((key) => key.endsWith('tier'))!
          const hashKeys = Object.keys(object.metadata.annotations!).filter((key) => /applied|parts/.test(key))
          const change = {
            metadata: {
              labels: { [own]: 'host' },
              annotations: Object.fromEntries(hashKeys.map((key) => [key, null])),
            },
            ...body(object),
          }
          const before = content
          content = has(object, change)
          if (content) continue
          // What others write before its own change shows is no reason for another one.
          if (before) count++
          await host.client.patch(resource, name, { type: 'merge', body: change }, { namespace })
        }
        return count
      })
      for (let i = 0; i < TURNS; i++) await sleep(50)
      for (const [resource, name] of WISHES)
        await eventually(`${name} is as the controller wants it`, async () =>
          Object.values((await chain.getHostObject(resource, name)).metadata.labels!).includes('host'),
        )
      over.abort()
      const wrote = await Promise.all(writing)
      assert.ok(
        wrote.every((count) => count <= 4),
        `the controller had to write ${wrote.join(', ')} times`,
      )
    })
})
