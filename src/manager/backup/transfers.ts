/** Handles backup and restore requests. A client annotates the VirtualCluster, and the manager answers with its endpoint. */
import { createWriteStream, createReadStream } from 'node:fs'
import { rm, statfs } from 'node:fs/promises'
import { dirname } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { timingSafeEqual } from 'node:crypto'
import type { Client } from '../../client/contract.ts'
import { ifThere } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import { partsOf } from '../../cluster/backup/file.ts'
import { broken, type Head } from '../../cluster/backup/format.ts'
import { UsageCounter, type Usage } from '../../store/usage.ts'
import type { ControlPlane, Engine } from '../engines/engine.ts'
import type { MemoryBudget } from '../memory/budget.ts'
import { explainOversizedBackup } from '../memory/restore.ts'
import { Undecided } from '../state/recovery.ts'
import type { Identified } from '../state/identify.ts'
import { keyOf } from '../state/registry.ts'
import { DOOR, KUBECONFIG_KEY, kubeconfigSecretName, TRANSFER, type VirtualCluster } from '../api/virtual-cluster.ts'
import { Arrivals, type Arrival } from './pending-restores.ts'
import { Door, hashOf, Refused, type DoorOptions, type Guest } from './server.ts'
import type { StateId } from '../api/ids.ts'

export interface TransfersOptions extends DoorOptions {
  readonly host: Client
  readonly budget: MemoryBudget
  /** The directory for uploaded backups. */
  readonly dir: string
  now(): number
  readonly engines: Readonly<Record<VirtualCluster['spec']['engine'], Engine>>
  /** The running control plane of a state. */
  plane(id: StateId): ControlPlane | undefined
  /** Enqueues the VirtualCluster for reconciliation. */
  again(object: VirtualCluster): void
}

const ASKED = /^(backup|restore):([0-9a-f]{64})$/
/** An upload leaves this much free for other clusters' states, or a tenth of the volume if that is less. */
const SPARE = 1 << 30
/** Free space is checked after this many bytes. */
const LOOK = 16 << 20

export class Transfers {
  readonly #options: TransfersOptions
  readonly #door: Door
  readonly #arrivals: Arrivals

  constructor(options: TransfersOptions) {
    this.#options = options
    this.#door = new Door(options)
    this.#arrivals = new Arrivals(options.dir)
  }

  /** Returns the backup that must be restored before the state is used again. */
  incoming(id: StateId): Arrival | undefined {
    return this.#arrivals.of(id)
  }

  /** Whether a virtual cluster without a state must wait for a backup. */
  awaited(object: VirtualCluster): boolean {
    return asked(object)?.verb === 'restore'
  }

  forget(id: StateId): Promise<void> {
    return this.#arrivals.remove(id)
  }

  close(): Promise<void> {
    return this.#door.close()
  }

  /** If the VirtualCluster requests a transfer, starts the backup server and publishes its endpoint in an annotation. */
  async admit(object: VirtualCluster, state: Identified): Promise<void> {
    const request = asked(object)
    if (request === undefined || this.#door.expects(request.hash)) return
    const { namespace = '', name = '' } = object.metadata
    const transfer: Guest = {
      verb: request.verb,
      of: keyOf(object),
      check: (hash) => this.#check(object, state, hash),
      give: () => this.#give(object, state),
      take: (file, newVolumes) => this.#take(object, state, file, newVolumes),
    }
    const endpoint = await this.#door.expect(request.hash, transfer, (await this.#kubeconfigHash(object)) ?? '')
    const body = { metadata: { uid: object.metadata.uid, annotations: { [DOOR]: JSON.stringify(endpoint) } } }
    await this.#options.host.patch(resources.virtualclusters, name, { type: 'merge', body }, { namespace })
  }

  async #check(object: VirtualCluster, { state }: Identified, hash = ''): Promise<void> {
    const known = await this.#kubeconfigHash(object)
    // A cluster that has never run has no keys to protect.
    if (known === undefined && (state !== 'kept' || object.status?.endpoint === undefined)) return
    const given = Buffer.from(hash)
    if (known !== undefined && known.length === given.length && timingSafeEqual(Buffer.from(known), given)) return
    const secret = `${object.metadata.namespace!}/${kubeconfigSecretName(object.metadata)}`
    throw new Refused(403, `a backup or restore requires permission to read the Secret ${secret}`)
  }

  /** Returns the hash of the kubeconfig Secret, or undefined if the Secret does not exist. */
  async #kubeconfigHash({ metadata }: VirtualCluster): Promise<string | undefined> {
    const where = { namespace: metadata.namespace! }
    const secret = await ifThere(this.#options.host.get(resources.secrets, kubeconfigSecretName(metadata), where))
    return secret && hashOf((secret['data']?.[KUBECONFIG_KEY] as string | undefined) ?? '')
  }

  async #give(object: VirtualCluster, { id, state }: Identified): Promise<AsyncIterable<Uint8Array>> {
    if (state !== 'kept' && this.#options.plane(id) === undefined)
      throw new Refused(409, 'the virtual cluster has no stored state to back up')
    const { namespace = '', name = '', labels, annotations = {} } = object.metadata
    const own = Object.entries(annotations).filter(([key]) => !key.startsWith('tenantry.dev/'))
    const virtualCluster = {
      namespace,
      name,
      ...(labels && { labels }),
      ...(own.length > 0 && { annotations: Object.fromEntries(own) }),
      spec: object.spec,
    }
    const about = { id, taken: new Date(this.#options.now()).toISOString(), virtualCluster }
    try {
      return (
        this.#options.plane(id)?.backup(about) ?? (await this.#options.engines[object.spec.engine].backup(id, about))
      )
    } catch (error) {
      throw error instanceof Undecided ? new Refused(507, error.message) : error
    }
  }

  async #take(object: VirtualCluster, { id }: Identified, file: AsyncIterable<Uint8Array>, newVolumes: boolean) {
    const place = this.#arrivals.place()
    try {
      await pipeline(file, (bytes: AsyncIterable<Uint8Array>) => roomy(bytes, place), createWriteStream(place, { mode: 0o600 })) // prettier-ignore
      const { head, usage } = await onlyOne(place)
      const oversized = explainOversizedBackup(this.#options.budget, id, object.spec, usage)
      if (oversized !== undefined) throw new Refused(507, oversized)
      const { namespace, name } = head.virtualCluster
      const copy = `${namespace}/${name}` !== keyOf(object)
      await this.#arrivals.take(id, copy ? 'copy' : newVolumes ? 'new-volumes' : 'same', place)
    } finally {
      await rm(place, { force: true })
    }
    this.#options.again(object)
  }
}

function asked({ metadata }: VirtualCluster): { readonly verb: Guest['verb']; readonly hash: string } | undefined {
  const [, verb, hash] = ASKED.exec(metadata.annotations?.[TRANSFER] ?? '') ?? []
  return hash === undefined ? undefined : { verb: verb as Guest['verb'], hash }
}

/** Passes the bytes through while the volume of `place` has enough free space. */
async function* roomy(bytes: AsyncIterable<Uint8Array>, place: string): AsyncGenerator<Uint8Array> {
  let until = 0
  for await (const piece of bytes) {
    if (until <= 0) {
      await demandRoom(place, 0)
      until = LOOK
    }
    until -= piece.length
    yield piece
  }
}

/** @throws TransferError if the volume of `place` has no space for `bytes` more */
async function demandRoom(place: string, bytes: number): Promise<void> {
  const { bavail, blocks, bsize } = await statfs(dirname(place))
  if (bavail * bsize - bytes > Math.min(SPARE, (blocks * bsize) / 10)) return
  throw new Refused(507, "the manager's data volume has too little free space for the backup; enlarge the volume")
}

/** Returns the header and the size of a file that holds exactly one complete backup. @throws BackupError, TransferError */
async function onlyOne(place: string): Promise<{ readonly head: Head; readonly usage: Usage }> {
  const usage = new UsageCounter()
  let head: Head | undefined
  let bytes = 0
  let checkedBytes = 0
  for await (const part of partsOf(createReadStream(place))) {
    if ('item' in part) {
      bytes += part.item.bytes.length
      usage.replace(part.item.key, undefined, part.item.bytes.length)
    }
    // A small compressed file may expand to a lot of data.
    if (bytes - checkedBytes > LOOK) await demandRoom(place, (checkedBytes = bytes))
    if (!('head' in part)) continue
    if (head !== undefined) throw broken('it contains more than one virtual cluster')
    head = part.head
  }
  await demandRoom(place, bytes)
  return { head: head!, usage }
}
