/** get: the newest committed state of one object. */
import type { Call, StoredObject, Target } from '../../contract.ts'
import { errors } from '../../../machinery/status.ts'
import { inServedVersion, toStoredObject } from '../versions/convert.ts'
import type { Core } from '../core.ts'
import { groupResource, waitWithoutSeat } from '../core.ts'
import { keyOf } from '../key.ts'

/** @throws StatusError 404; 500 (rejects) when a webhook does not convert */
export function getObject(core: Core, call: Call, target: Target): StoredObject | Promise<StoredObject> {
  const entry = core.range.get(keyOf(target.resource, target.namespace, target.name))
  if (entry === undefined) throw errors.notFound(groupResource(target.resource), target.name)
  const view = inServedVersion(entry, target.resource)
  return view instanceof Promise ? waitWithoutSeat(call, view).then(toStoredObject) : toStoredObject(view)
}
