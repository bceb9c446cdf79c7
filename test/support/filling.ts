/** Helpers for tests that fill virtual clusters with data. */
import assert from 'node:assert/strict'
import type { Client } from '../../src/client/contract.ts'
import { ConnectionError } from '../../src/client/errors.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import type { KubeObject } from '../../src/machinery/object.ts'
import { StatusError } from '../../src/machinery/status.ts'
import type { Condition, VirtualCluster } from '../../src/manager/api/virtual-cluster.ts'
import { eventually } from './eventually.ts'
import { at, type ManagedHost } from './managers.ts'
import { IS_MACHINE_IDLE } from './promised-times.ts'

export const MIB = 1 << 20

/** Returns a Secret whose data takes `bytes` in the store. */
export function buildSecret(name: string, bytes: number, metadata: object = {}): KubeObject {
  return { apiVersion: 'v1', kind: 'Secret', metadata: { name, ...metadata }, data: { blob: 'A'.repeat(bytes) } }
}

/** Connects to a running virtual cluster with the kubeconfig from its Secret. */
export async function connectTenant(host: ManagedHost, name: string): Promise<HttpsClient> {
  const { status } = await host.phase(name, 'Running')
  const secret = await host.client.get(resources.secrets, status!.kubeconfigSecret!, at)
  return new HttpsClient(parseKubeconfig(Buffer.from(secret['data'].kubeconfig, 'base64').toString()))
}

export interface FillOptions {
  readonly bytes: number
  /** The test fails if more Secrets are accepted. */
  readonly most: number
  readonly writers?: number
  readonly namespace?: string
  readonly prefix?: string
}

/** Creates Secrets until each writer gets 403. Returns how many were accepted, and the message. */
export async function fill(
  client: Client,
  { bytes, most, writers = 1, namespace = 'default', prefix = 'fill' }: FillOptions,
): Promise<{ count: number; message: string }> {
  let [next, count, failures, message] = [0, 0, 0, '']
  const write = async (): Promise<void> => {
    for (;;) {
      try {
        await client.create(resources.secrets, buildSecret(`${prefix}-${next++}`, bytes), { namespace })
      } catch (error) {
        if (error instanceof StatusError && error.code === 403) return void (message = error.message)
        // On a busy machine a request may time out. A server that has died fails all of them.
        const isTransient =
          (error instanceof ConnectionError && !IS_MACHINE_IDLE) ||
          (error instanceof StatusError && [429, 504].includes(error.code))
        if (!isTransient || ++failures > 4 * writers) throw error
        continue
      }
      assert.ok(++count <= most, `more than ${most} Secrets were accepted`)
    }
  }
  await Promise.all(Array.from({ length: writers }, write))
  return { count, message }
}

export const findCondition = ({ status }: VirtualCluster, type: Condition['type']): Condition | undefined =>
  status?.conditions?.find((condition) => condition.type === type)

/** Waits until the condition StorePressure has this reason, or until it is gone. */
export function waitForPressure(host: ManagedHost, name: string, reason: string | undefined): Promise<VirtualCluster> {
  return eventually(`StorePressure of ${name} is ${reason ?? 'gone'}`, async () => {
    const object = await host.get(name)
    return findCondition(object, 'StorePressure')?.reason === reason && object
  })
}
