/** The jobs of the worker thread: registry operations on JSON strings instead of objects. */
import { parseJson } from '../../machinery/codec/json.ts'
import { writeYaml } from '../../machinery/codec/yaml/write.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { typeTable } from '../../machinery/types/index.ts'
import { managersText } from '../../machinery/apply/index.ts'
import type { Call, Target } from '../contract.ts'
import { type Definition, prefixOf, servedResources } from '../crd/definition.ts'
import { decodePatch } from '../http/body.ts'
import { customOf, decodeObject, kindOf } from '../http/object.ts'
import { prettyItem, yamlItem } from '../http/list-formats.ts'
import { messageOf, protobufOf } from '../http/protobuf.ts'
import { appliedObject } from '../registry/patch/apply.ts'
import { type LiveCatalog, createCatalog } from '../registry/catalog.ts'
import { rulesOf } from '../registry/core.ts'
import { trackWrite } from '../registry/write/managers.ts'
import { patchedObject } from '../registry/patch/patch.ts'
import { validateObject } from '../registry/write/validate-large.ts'
import type { JobName, Jobs, JobTarget } from './contract.ts'
import { isNormalized } from './offload.ts'
import { BoundedCache } from '../../machinery/bounded-cache.ts'
import { timestamp } from '../../machinery/codec/times.ts'
import { checkDecodedSize, MAX_DECODED_BYTES, measureJson } from '../../machinery/codec/decoded-size.ts'
import { limitResponse } from '../response-size.ts'

const builtins = createCatalog(typeTable.resources)
/** The total characters of the CRDs that stay compiled. A compiled CEL rule takes about 70 bytes for each. */
const MAX_CUSTOM_CHARACTERS = 1 << 20
/** Keyed by CRD edition. */
const customs = new BoundedCache<string, LiveCatalog>(MAX_CUSTOM_CHARACTERS)

function catalogOf(edition: string | undefined): LiveCatalog {
  if (edition === undefined) return builtins
  let catalog = customs.get(edition)
  if (catalog === undefined) {
    const [uid, spec, acceptedNames] = parseJson(edition) as [
      string,
      Definition['spec'],
      NonNullable<Definition['status']>['acceptedNames'],
    ]
    const definition: Definition = {
      metadata: { uid, name: `${spec.names.plural}.${spec.group}` },
      spec,
      ...(acceptedNames !== undefined && acceptedNames !== null && { status: { acceptedNames } }),
    }
    catalog = createCatalog([])
    catalog.replace(prefixOf(definition), servedResources(definition, 0, () => undefined).resources)
    customs.set(edition, catalog, edition.length)
  }
  return catalog
}

interface Found {
  readonly catalog: LiveCatalog
  readonly target: Target
}

function find({ group, version, resource, subresource, namespace, name, edition }: JobTarget): Found {
  const catalog = catalogOf(edition)
  const served = catalog.find(group, version, resource)
  if (served === undefined) throw new Error(`${group}/${version} ${resource} is not served`)
  return { catalog, target: { resource: served, namespace, name, ...(subresource !== undefined && { subresource }) } }
}

const objectOf = <T = KubeObject>(text: string): T => parseJson(text) as T
const given = <T>(text: string | undefined): T | undefined => (text === undefined ? undefined : objectOf<T>(text))
/** A placeholder user: authorization has already been checked. */
const caller = (rest: Partial<Call>): Call & { warnings: string[] } => ({
  user: { name: '', groups: [] },
  warnings: [],
  ...rest,
})
const listText = (list: readonly unknown[] | undefined): string | undefined =>
  list === undefined ? undefined : (managersText(list) ?? JSON.stringify(list))

/** Prunes and defaults an object of the target's own kind. */
function shape({ catalog, target }: Found, object: KubeObject, now: number): void {
  const custom = customOf(target, kindOf(target))
  custom?.prune(object)
  custom?.defaults(object)
  if (target.resource.custom !== undefined || target.subresource !== undefined) return
  rulesOf(catalog.storage(target.resource)).defaults?.(object, () => timestamp(now))
}

type Work = { [N in JobName]: (input: Jobs[N]['input']) => Jobs[N]['output'] | Promise<Jobs[N]['output']> }

export const jobs: Work = {
  decode({ place, bytes, mediaType, unknown, now }) {
    const found = find(place)
    const { target } = found
    const { object, ...rest } = decodeObject(Buffer.from(bytes.buffer), mediaType, target, unknown)
    shape(found, object, now)
    checkDecodedSize(object, 'the object with its defaults')
    return { text: JSON.stringify(object), ...rest }
  },
  decodePatch({ bytes, type }) {
    const { value, problems } = decodePatch(Buffer.from(bytes.buffer), type)
    return { text: JSON.stringify(value), problems }
  },
  patch({ place, type, before, body, now, validation: fieldValidation }) {
    const found = find(place)
    const { target } = found
    const call = caller({ ...(fieldValidation !== undefined && { fieldValidation }) })
    const { object, emptied } = patchedObject(call, target, type, objectOf(before), objectOf<unknown>(body))
    shape(found, object, now)
    return { text: JSON.stringify(object), emptied, warnings: call.warnings }
  },
  async apply({ place, before, config, force, manager, now, validation: fieldValidation }) {
    const found = find(place)
    const { catalog, target } = found
    const call = caller({ fieldManager: manager, ...(fieldValidation !== undefined && { fieldValidation }) })
    const old = given<KubeObject>(before)
    const { object, list } = await appliedObject(
      { catalog, now: () => now },
      call,
      target,
      objectOf<KubeObject>(config),
      force,
      old,
    )
    if (!isNormalized(object)) shape(found, object, now)
    return { text: JSON.stringify(object), list: listText(list), warnings: call.warnings }
  },
  async track({ place, text, old, written, stored, emptied, manager, now }) {
    const { catalog, target } = find(place)
    // The input has up to four copies of the managed fields, which are half of an object. Only one stays decoded.
    const [object, before] = [objectOf(text), given<KubeObject>(old)]
    delete object.metadata.managedFields
    delete before?.metadata.managedFields
    const kept = given<unknown[]>(stored)
    const named = { written: written === stored ? kept : given<unknown[]>(written), stored: kept, emptied }
    const call = caller({ fieldManager: manager })
    const list = await trackWrite({ catalog, now: () => now }, call, target, object, before, named)
    // The write checks the size too, but only after the event loop has decoded the list.
    checkDecodedSize(
      [object, list],
      'the object with its managed fields',
      Math.max(MAX_DECODED_BYTES, measureJson(old ?? '')),
    )
    return list === named.stored ? stored : listText(list)
  },
  async check({ place, text, old, ...scope }) {
    const { catalog, target } = find(place)
    const call = caller({})
    const errors = await validateObject({ catalog }, call, target, objectOf(text), given(old), scope)
    return { errors, warnings: call.warnings }
  },
  render({ text, form, item }) {
    const whole = limitResponse(objectOf(text), form)
    const { kind: _kind, apiVersion: _apiVersion, ...rest } = whole
    const object = item === 'bare' ? rest : whole
    switch (form) {
      case 'protobuf':
        return item === undefined ? protobufOf(whole) : messageOf(whole, object)
      case 'yaml':
        return Buffer.from(item === undefined ? writeYaml(object) : yamlItem(object))
      case 'pretty':
        return Buffer.from(item === undefined ? JSON.stringify(object, null, 2) : prettyItem(object))
      default:
        return Buffer.from(JSON.stringify(object))
    }
  },
}
