/** A tenant that keeps creating and deleting the same few names, or stays idle. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Client, Resource } from '../../../src/client/contract.ts'
import { HttpsClient } from '../../../src/client/https.ts'
import { parseKubeconfig } from '../../../src/client/kubeconfig.ts'
import { resources } from '../../../src/client/resources.ts'
import type { KubeObject } from '../../../src/machinery/object.ts'
import type { Random } from './random.ts'

export const NAMES = ['x', 'y', 'z']
export const SPACES = ['default', 'shop']
const KINDS = ['pods', 'services', 'configmaps', 'secrets'] as const
type Kind = (typeof KINDS)[number]

export class Tenant {
  readonly name: string
  /** Detects an unavailable control plane quickly. */
  client!: Client
  /** The timeout for a slow control plane. */
  patient!: Client
  port = 0

  constructor(name: string, kubeconfig: string) {
    this.name = name
    this.connect(kubeconfig)
  }

  async close(): Promise<void> {
    await Promise.all([this.client.close(), this.patient.close()])
  }

  connect(kubeconfig: string): void {
    this.port = Number(new URL(parseKubeconfig(kubeconfig).server).port)
    this.patient = new HttpsClient(parseKubeconfig(kubeconfig))
    this.client = new HttpsClient(parseKubeconfig(kubeconfig), { timeout: 5000, retries: 0 })
  }

  /** One of everything, under each name. */
  async settle(): Promise<void> {
    for (const namespace of SPACES)
      for (const name of NAMES)
        for (const kind of KINDS) await this.patient.create(resources[kind], objectOf(kind, name, 0), { namespace })
  }

  /** Acts as fast as possible, at least a minimum number of times. */
  async hurry(random: Random, until: AbortSignal): Promise<void> {
    for (let count = 0; count < 10 || !until.aborted; count++) await this.#act(random)
  }

  /** Performs one action. Failures are ignored, because the control plane may be unavailable. */
  async #act(random: Random): Promise<void> {
    const [kind, name, where] = [random.of(KINDS), random.of(NAMES), { namespace: random.of(SPACES) }]
    const resource: Resource = resources[kind]
    const object = objectOf(kind, name, random.below(1000))
    const change = random.next() < 0.3
    try {
      if (change) {
        const { spec: _, ...patch } = object
        await this.client.patch(resource, name, { type: 'merge', body: patch }, where)
      } else {
        await this.client.delete(resource, name, { ...where, gracePeriodSeconds: 0 })
        await this.client.create(resource, object, where)
      }
    } catch {
      await this.client.create(resource, object, where).catch(() => delay(20))
    }
  }

  /** All of the tenant's objects, by kind. */
  async all(): Promise<ReadonlyMap<string, readonly KubeObject[]>> {
    const lists = KINDS.map(async (kind) => {
      const { items } = await this.client.list(resources[kind])
      return [resources[kind].kind, items] as const
    })
    return new Map(await Promise.all(lists))
  }
}

function objectOf(kind: Kind, name: string, version: number): KubeObject {
  const metadata = { name, labels: { app: name, version: `v${version}` } }
  if (kind === 'configmaps') return { metadata, data: { version: `${version}` } }
  if (kind === 'secrets') return { metadata, data: { version: Buffer.from(`${version}`).toString('base64') } }
  if (kind === 'services') return { metadata, spec: { selector: { app: name }, ports: [{ port: 80 + (version % 9) }] } }
  const envFrom = [{ configMapRef: { name, optional: true } }, { secretRef: { name, optional: true } }]
  return { metadata, spec: { terminationGracePeriodSeconds: 0, containers: [{ name: 'c', image: 'i', envFrom }] } }
}
