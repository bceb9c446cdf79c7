/** Writes a plan to the virtual cluster. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Client } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { queryString, resourcePath } from '../../client/path.ts'
import { resources } from '../../client/resources.ts'
import { retryTransient } from '../../client/retry.ts'
import { forEachLimited } from '../../controllers/batches.ts'
import { parseJson } from '../../machinery/codec/json.ts'
import { apiVersionOf, type KubeObject } from '../../machinery/object.ts'
import { isReason, StatusError } from '../../machinery/status.ts'
import { findDroppedFields } from '../../syncer/translate/dropped-fields.ts'
import { mergeDiff } from '../../syncer/translate/merge-patch.ts'
import { isUnserved } from '../errors.ts'
import { countByResource, Findings, formatResource } from './contract.ts'
import type { OnProgress, Plan, PlannedObject, Report } from './contract.ts'
import { listDifferences } from './differences.ts'
import { buildFinalStatus, hasCondition, isFinishedJob } from './jobs.ts'
import { ADMISSION_STAGE } from './plan.ts'
import { stringifyCopy } from './raw-fields.ts'
import { CRDS, isMirror } from './skips.ts'

/** The last write to an object replaces its field managers with those of the source, so this one marks an incomplete copy. */
const FIELD_MANAGER = 'tenantry-import'
const CONCURRENT_WRITES = 8
const CRD_POLL_INTERVAL_MS = 100
const MAX_CRD_POLLS = 300
const MAX_NAMED_FIELDS = 5

interface FieldsEntry {
  readonly manager?: string
  readonly subresource?: string
}

const listManagers = ({ metadata }: KubeObject): readonly FieldsEntry[] =>
  (metadata.managedFields ?? []) as FieldsEntry[]
/** A custom resource that has only a status gets no field manager when it is created. */
const isIncomplete = ({ copy }: PlannedObject, object: KubeObject): boolean =>
  listManagers(object).some(({ manager }) => manager === FIELD_MANAGER) ||
  (copy['status'] !== undefined && listManagers(object).length === 0)

/** The virtual cluster creates these objects itself, and the source may have added labels or pull secrets to them. */
const isMerged = ({ resource, object }: PlannedObject): boolean =>
  formatResource(resource) === 'namespaces' ||
  (formatResource(resource) === 'serviceaccounts' && object.metadata.name === 'default')

function listFields(fields: readonly string[]): string {
  const rest = fields.length > MAX_NAMED_FIELDS ? ` and ${fields.length - MAX_NAMED_FIELDS} more fields` : ''
  return fields.slice(0, MAX_NAMED_FIELDS).join(', ') + rest
}

const describeDifferences = (fields: readonly string[]): string =>
  `they were not copied, because they exist with other values of ${listFields(fields)}; copy the values that you need`

/**
 * An object that the virtual cluster rejects is reported, and does not stop the others.
 * @throws ConnectionError, and StatusError if the credentials are no longer valid
 */
export function writePlan(client: Client, plan: Plan, onProgress: OnProgress): Promise<Report> {
  return new PlanWriter(client, plan).write(onProgress)
}

/** Stops at the first error, so that a lost connection is not retried for every remaining object. */
async function forEachUntilError<T>(items: readonly T[], write: (item: T) => Promise<void>): Promise<void> {
  let hasFailed = false
  const writeUnlessFailed = async (item: T): Promise<void> => {
    try {
      if (!hasFailed) await write(item)
    } catch (error) {
      hasFailed = true
      throw error
    }
  }
  await forEachLimited(items, writeUnlessFailed, CONCURRENT_WRITES)
}

class PlanWriter {
  readonly #client: Client
  readonly #plan: Plan
  /** Maps the uid of an object in the source to that of its copy. */
  readonly #uids = new Map<string, string>()
  /** The source uids of the objects that are still to be created. */
  readonly #pending: Set<string | undefined>
  /** The copies that wait for an owner to be created. */
  readonly #waiting = new Map<PlannedObject, KubeObject>()
  readonly #copied = new Set<PlannedObject>()
  readonly #skipped = new Findings()
  readonly #failed = new Findings()
  readonly #warnings = new Findings()

  constructor(client: Client, plan: Plan) {
    this.#client = client
    this.#plan = plan
    this.#pending = new Set(plan.stages.flatMap(({ objects }) => objects.map(({ object }) => object.metadata.uid)))
  }

  async write(onProgress: OnProgress): Promise<Report> {
    for (const { name, objects } of this.#plan.stages) {
      if (name === ADMISSION_STAGE) await this.#completeWaiting()
      let done = 0
      onProgress(`copying ${name}`, done, objects.length)
      await forEachUntilError(objects, async (planned) => {
        await this.#reportRejection(planned, () => this.#copy(planned))
        this.#pending.delete(planned.object.metadata.uid)
        onProgress(`copying ${name}`, ++done, objects.length)
      })
    }
    await this.#completeWaiting()
    await this.#checkStorageClasses()
    return {
      copied: countByResource(this.#copied),
      skipped: [...this.#plan.skipped, ...this.#skipped.list()],
      failed: this.#failed.list(),
      warnings: [...this.#plan.warnings, ...this.#warnings.list()],
    }
  }

  async #reportRejection(planned: PlannedObject, write: () => Promise<void>): Promise<void> {
    try {
      await retryTransient(write)
    } catch (error) {
      if (!(error instanceof StatusError) || error.code === 401) throw error
      const unserved = `the virtual cluster does not serve this resource in ${apiVersionOf(planned.resource)}`
      this.#copied.delete(planned)
      this.#failed.add(planned, isUnserved(error) ? unserved : error.message)
    }
  }

  async #copy(planned: PlannedObject): Promise<void> {
    const { created, differences } = await this.#create(planned)
    this.#uids.set(planned.object.metadata.uid!, created.metadata.uid!)
    if (isMirror(created)) return this.#skipped.add(planned, 'the host cluster provides objects with these names')
    if (differences.length === 0) this.#copied.add(planned)
    else this.#warnings.add(planned, describeDifferences(differences))
    if (formatResource(planned.resource) === CRDS) await this.#waitUntilEstablished(planned, created)
    if (differences.length > 0 && !isIncomplete(planned, created)) return
    if (isIncomplete(planned, created)) await this.#copyStatus(planned, created)
    if (this.#waitsForOwner(planned)) this.#waiting.set(planned, created)
    else await this.#complete(planned, created)
  }

  /** Returns the new object, or the one that exists already and the fields in which it differs. */
  async #create(planned: PlannedObject): Promise<{ created: KubeObject; differences: string[] }> {
    const { resource, copy } = planned
    const { name = '', namespace = '' } = copy.metadata
    // Strict validation reports a field that this release does not know, instead of dropping it.
    const query = queryString({ fieldManager: FIELD_MANAGER, fieldValidation: 'Strict' })
    try {
      const response = await this.#client.raw('POST', resourcePath(resource, namespace) + query, stringifyCopy(planned))
      const created = parseJson(response) as KubeObject
      // Strict validation accepts a known field whose feature gate is off, which is then dropped.
      const dropped = findDroppedFields(copy['spec'], created['spec'], 'spec')
      if (dropped.length > 0)
        this.#warnings.add(
          planned,
          `they lack ${listFields(dropped)}; choose a Kubernetes version or feature gates that have these fields`,
        )
      return { created, differences: [] }
    } catch (error) {
      // Admission runs first, so an exhausted quota or a webhook can hide that the object exists.
      const existing =
        error instanceof StatusError ? await ignoreNotFound(this.#client.get(resource, name, { namespace })) : undefined
      if (existing === undefined) throw error
      const created =
        (isMerged(planned) && isReason(error, 'AlreadyExists') && (await this.#patch(planned, copy))) || existing
      return { created, differences: listDifferences(planned, created) }
    }
  }

  /** Returns undefined if a controller has deleted the object, such as a Job whose time to live has passed. */
  #patch({ resource, copy }: PlannedObject, body: object, subresource = ''): Promise<KubeObject | undefined> {
    const { name = '', namespace = '' } = copy.metadata
    const query = { namespace, subresource, fieldManager: FIELD_MANAGER }
    return ignoreNotFound(this.#client.patch(resource, name, { type: 'merge', body }, query))
  }

  /** If the CRD is never established, its objects are reported as not served. */
  async #waitUntilEstablished({ resource }: PlannedObject, created: KubeObject): Promise<void> {
    for (let crd = created, polls = 0; !hasCondition(crd, 'Established') && polls < MAX_CRD_POLLS; polls++) {
      if (polls > 0) await delay(CRD_POLL_INTERVAL_MS)
      crd = await this.#client.get(resource, created.metadata.name!)
    }
  }

  async #copyStatus(planned: PlannedObject, created: KubeObject): Promise<void> {
    const { resource, object, copy } = planned
    if (formatResource(resource) === 'jobs.batch' && isFinishedJob(object)) {
      if (!isFinishedJob(created)) await this.#patch(planned, { status: buildFinalStatus(object) }, 'status')
      await this.#patch(planned, { spec: { suspend: object['spec'].suspend ?? false } })
    } else if (copy['status']) {
      // An operator that started during an interrupted import has a newer status than the source.
      if (
        listManagers(created).some(({ manager, subresource }) => subresource === 'status' && manager !== FIELD_MANAGER)
      )
        return
      // The new object may have a default status, which the patch replaces.
      const status = mergeDiff(created['status'], copy['status'])
      if (status !== undefined) await this.#patch(planned, { status }, 'status')
    }
  }

  #waitsForOwner({ object }: PlannedObject): boolean {
    return (object.metadata.ownerReferences ?? []).some(({ uid }) => this.#pending.has(uid))
  }

  async #completeWaiting(): Promise<void> {
    const ready = [...this.#waiting].filter(([planned]) => !this.#waitsForOwner(planned))
    await forEachUntilError(ready, async ([planned, created]) => {
      this.#waiting.delete(planned)
      await this.#reportRejection(planned, () => this.#complete(planned, created))
    })
  }

  /** Sets the owners, and then the field managers, without which a server-side apply by Helm or kubectl would conflict. */
  async #complete(planned: PlannedObject, created: KubeObject): Promise<void> {
    const wanted = planned.object.metadata.ownerReferences ?? []
    // The garbage collector would delete an object that names an owner by its old uid.
    const known = wanted.filter(({ uid }) => this.#uids.has(uid))
    if (known.length < wanted.length)
      this.#warnings.add(planned, 'they lost a reference to an owner that was not copied')
    const ownerReferences = known.map((owner) => ({ ...owner, uid: this.#uids.get(owner.uid)! }))
    const present = new Set(created.metadata.ownerReferences?.map(({ uid }) => uid))
    const lacksOwner = ownerReferences.some(({ uid }) => !present.has(uid))
    if (lacksOwner) await this.#patch(planned, { metadata: { ownerReferences } })
    if (!lacksOwner && !isIncomplete(planned, created)) return
    const entries = listManagers(planned.object).filter(
      ({ subresource }) => subresource !== 'status' || planned.copy['status'],
    )
    // An empty list would leave the managers as they are; one empty entry clears them.
    let text = JSON.stringify(entries.length > 0 ? entries : [{}])
    for (const { uid } of known) text = text.replaceAll(uid, this.#uids.get(uid)!)
    await this.#patch(planned, { metadata: { managedFields: parseJson(text) } })
  }

  async #checkStorageClasses(): Promise<void> {
    const claims = [...this.#copied].filter(({ resource }) => formatResource(resource) === 'persistentvolumeclaims')
    if (claims.length === 0) return
    const offered = (await this.#client.list(resources.storageclasses)).items.map(({ metadata }) => metadata.name)
    for (const claim of claims) {
      const name: string | undefined = claim.copy['spec'].storageClassName
      if (name === undefined || offered.includes(name)) continue
      const reason = `they stay Pending, because the virtual cluster has no StorageClass "${name}"`
      this.#warnings.add(claim, reason)
    }
  }
}
