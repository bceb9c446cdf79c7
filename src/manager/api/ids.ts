/**
 * The two identifiers of a virtual cluster. They are equal until a VirtualCluster is recreated, so tests rarely notice a
 * mix-up; the brands make it a compile error.
 */
import type { KubeObject } from '../../machinery/object.ts'

/** The `metadata.uid` of a VirtualCluster. It changes when the object is recreated. */
export type ObjectUid = string & { readonly brand: 'ObjectUid' }

/** Identifies a virtual cluster's stored data. It outlives the VirtualCluster object; see state/identify.ts. */
export type StateId = string & { readonly brand: 'StateId' }

export const getUid = ({ metadata }: KubeObject): ObjectUid => metadata.uid as ObjectUid

/** Brands a state id that comes from outside the manager: an annotation, a label, a file name or the syncer. */
export const toStateId = (text: string): StateId => text as StateId
