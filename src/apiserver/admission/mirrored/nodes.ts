/** A tenant may add labels, annotations, taints and extended resources to a mirrored Node and cordon it. The rest is the host's. */
import { equalJson } from '../../../machinery/equality.ts'
import { isExtended } from '../../../machinery/kinds/resources.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { VIEW_ANNOTATION } from '../../cluster-quota/contract.ts'
import { findChangedField } from './fields.ts'

/** The syncer lists the node's host-owned keys in these annotations, separated by commas. */
const HOST_LABELS_ANNOTATION = 'tenantry.dev/host-labels'
const HOST_TAINTS_ANNOTATION = 'tenantry.dev/host-taints'
const HOST_RESOURCES_ANNOTATION = 'tenantry.dev/host-resources'
const SYNCER_ANNOTATIONS = [VIEW_ANNOTATION, HOST_LABELS_ANNOTATION, HOST_TAINTS_ANNOTATION, HOST_RESOURCES_ANNOTATION]
const PARTLY_EDITABLE = ['spec.taints', 'spec.unschedulable', 'status.capacity', 'status.allocatable']

/** Returns why an update of a mirrored Node is rejected. */
export function checkNodeUpdate(node: KubeObject, old: KubeObject): string | undefined {
  const field = findChangedField(node, old, PARTLY_EDITABLE) ?? findChangedHostEntry(node, old)
  return (
    field &&
    `${field} is mirrored from the node of the host cluster and cannot be changed here: add your own labels, taints or extended resources, or ask the host administrator`
  )
}

function findChangedHostEntry(node: KubeObject, old: KubeObject): string | undefined {
  const listed = (key: string): string[] => old.metadata.annotations?.[key]?.split(',') ?? []
  for (const key of SYNCER_ANNOTATIONS)
    if (node.metadata.annotations?.[key] !== old.metadata.annotations?.[key]) return `metadata.annotations[${key}]`
  for (const key of listed(HOST_LABELS_ANNOTATION))
    if (node.metadata.labels?.[key] !== old.metadata.labels?.[key]) return `metadata.labels[${key}]`
  for (const taint of listed(HOST_TAINTS_ANNOTATION))
    if (!equalJson(findTaint(node, taint), findTaint(old, taint))) return `spec.taints[${taint}]`
  const hostResources = listed(HOST_RESOURCES_ANNOTATION)
  for (const part of ['capacity', 'allocatable']) {
    const [now, before] = [node['status']?.[part] ?? {}, old['status']?.[part] ?? {}]
    for (const name of Object.keys({ ...now, ...before }))
      if (now[name] !== before[name] && (!isExtended(name) || hostResources.includes(name)))
        return `status.${part}[${name}]`
  }
  return undefined
}

/** @param id `key:effect` */
const findTaint = ({ spec }: KubeObject, id: string): object | undefined =>
  (spec?.taints as { key: string; effect: string }[] | undefined)?.find(({ key, effect }) => `${key}:${effect}` === id)
