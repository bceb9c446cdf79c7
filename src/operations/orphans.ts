/** Lists and deletes stored data that has no VirtualCluster: the client of manager/api/orphans.ts. */
import { randomUUID } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { ignoreNotFound } from '../client/errors.ts'
import { resources } from '../client/resources.ts'
import { parseJson } from '../machinery/codec/json.ts'
import type { KubeObject } from '../machinery/object.ts'
import { replaceAnnotations } from '../manager/api/annotations.ts'
import {
  ORPHANS_REQUEST_ANNOTATION,
  ORPHANS_RESPONSE_ANNOTATION,
  type Orphan,
  type OrphansResponse,
} from '../manager/api/orphans.ts'
import {
  RESERVED_STATE,
  SAVED_STATE_ANNOTATION,
  STATE_ANNOTATION,
  type VirtualCluster,
} from '../manager/api/virtual-cluster.ts'
import { getHolder, MANAGER_LEASE_NAME, type Lease } from '../manager/leader-election/elector.ts'
import { CliError, exitCodes } from './errors.ts'
import type { Host } from './virtual-clusters.ts'

export interface OrphansTarget extends Pick<Host, 'client'> {
  /** The namespace of the manager's Lease. */
  readonly namespace: string
  readonly timeoutSeconds: number
}

const POLL_MS = 100

/** Whether the VirtualCluster continues with the data of an earlier one. */
export const hasAdoptedState = ({ metadata }: VirtualCluster): boolean =>
  (metadata.annotations?.[STATE_ANNOTATION] ?? metadata.uid) !== metadata.uid &&
  metadata.annotations?.[SAVED_STATE_ANNOTATION] !== RESERVED_STATE

/** Returns the namespace of the Lease of the one running manager. @throws CliError */
export async function findManagerNamespace({ client }: Pick<Host, 'client'>, given?: string): Promise<string> {
  const leases =
    given === undefined
      ? (await client.list<Lease>(resources.leases, { fieldSelector: `metadata.name=${MANAGER_LEASE_NAME}` })).items
      : [await ignoreNotFound(client.get<Lease>(resources.leases, MANAGER_LEASE_NAME, { namespace: given }))]
  const namespaces = leases.flatMap((lease) => (getHolder(lease) === undefined ? [] : [lease!.metadata.namespace!]))
  if (namespaces.length === 1) return namespaces[0]!
  if (namespaces.length > 1)
    throw new CliError(
      `managers have Leases in ${namespaces.join(', ')}`,
      exitCodes.usage,
      'Choose one with --namespace.',
    )
  throw new CliError(
    `no manager holds the Lease ${MANAGER_LEASE_NAME}${given === undefined ? '' : ` in namespace "${given}"`}`,
    exitCodes.unreachable,
    'Start the manager. --namespace names the namespace of its Lease.',
  )
}

/** @throws CliError */
export async function listOrphans(target: OrphansTarget): Promise<Orphan[]> {
  const all: Orphan[] = []
  for (;;) {
    const { orphans = [], hasMore } = await sendRequest(target, `list ${all.at(-1)?.id ?? ''}`)
    all.push(...orphans)
    if (hasMore !== true) return all
  }
}

/** Resolves when the state and its host objects are gone. @throws CliError */
export async function deleteOrphan(target: OrphansTarget, id: string): Promise<void> {
  await sendRequest(target, `delete ${id}`)
}

async function sendRequest(
  { client, namespace, timeoutSeconds }: OrphansTarget,
  words: string,
): Promise<OrphansResponse> {
  const request = `${randomUUID()} ${words}`
  const deadline = performance.now() + timeoutSeconds * 1000
  const patch = {
    type: 'merge',
    body: { metadata: { annotations: { [ORPHANS_REQUEST_ANNOTATION]: request } } },
  } as const
  const requested = await client.patch(resources.leases, MANAGER_LEASE_NAME, patch, { namespace })
  while (performance.now() < deadline) {
    await delay(POLL_MS)
    const lease: KubeObject = await client.get(resources.leases, MANAGER_LEASE_NAME, { namespace })
    const { annotations = {} } = lease.metadata
    if (annotations[ORPHANS_REQUEST_ANNOTATION] === request) continue
    const response = parseJson(annotations[ORPHANS_RESPONSE_ANNOTATION] ?? '{}') as OrphansResponse
    if (response.request !== request)
      throw new CliError('another "tenantry orphans" has replaced the request', exitCodes.failed, 'Try again.')
    await replaceAnnotations(client, resources.leases, lease, ORPHANS_RESPONSE_ANNOTATION)
    if (response.error === undefined) return response
    throw new CliError(response.error, exitCodes.failed, 'List the states again with "tenantry orphans".')
  }
  await replaceAnnotations(client, resources.leases, requested, ORPHANS_REQUEST_ANNOTATION)
  throw new CliError(
    `timed out after ${timeoutSeconds} s waiting for the manager in namespace "${namespace}"`,
    exitCodes.timeout,
    'Check that the manager is running and has this release. A deletion that has started continues.',
  )
}
