/** Custom resources that an earlier release has stored for a CRD with a reserved name. Neither kind is restored. */
import { prefixOf } from '../../apiserver/registry/key.ts'
import { INTERNAL_GROUP } from '../../machinery/kinds/crd/reserved.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { typeTable } from '../../machinery/types/index.ts'
import { IDENTITY_KEY } from '../pki/identity.ts'

const BUILTIN_KINDS = new Map(typeTable.resources.map(({ group, resource, kind }) => [prefixOf(group, resource), kind]))

/** A backup with such a key could not be read. */
export const isStrayInternalKey = (key: string): boolean => key.startsWith(`${INTERNAL_GROUP}/`) && key !== IDENTITY_KEY

/** Whether the key is that of a built-in resource, whose schema was not applied because the object names another type. */
export function isStrayObject(key: string, { apiVersion = '', kind }: KubeObject): boolean {
  const expected = BUILTIN_KINDS.get(`${key.split('/', 2).join('/')}/`)
  if (expected === undefined) return false
  const [version = '', group = ''] = apiVersion.split('/').reverse()
  return kind !== expected || typeTable.kind(group, version, kind) === undefined
}
