/**
 * StorageObjectInUseProtection: adds finalizers that protect claims, volumes and VolumeAttributesClasses in use. The
 * protection controllers remove the finalizers, so this plug-in must not be enabled without them.
 */
import type { AdmissionPlugin } from './contract.ts'

const FINALIZERS: ReadonlyMap<string, string> = new Map([
  ['persistentvolumeclaims', 'kubernetes.io/pvc-protection'],
  ['persistentvolumes', 'kubernetes.io/pv-protection'],
  ['volumeattributesclasses', 'kubernetes.io/vac-protection'],
])

const GROUPS: ReadonlySet<string> = new Set(['', 'storage.k8s.io'])

export const storageObjectInUseProtection: AdmissionPlugin = {
  name: 'StorageObjectInUseProtection',
  handles: (operation, info, subresource) =>
    operation === 'CREATE' && subresource === '' && GROUPS.has(info.group) && FINALIZERS.has(info.resource),
  mutate({ object, resource }) {
    const finalizer = FINALIZERS.get(resource.info.resource)!
    const list = (object.metadata.finalizers ??= [])
    if (!list.includes(finalizer)) list.push(finalizer)
  },
}
