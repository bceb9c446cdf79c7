/** Rewrites the images of a pod to their mirrors, and restores the tenant's names in its status. */
import type { Pod, PodSpec, PodStatus } from '../../../machinery/types/generated/kinds.ts'
import type { HostRules } from '../../policy/host-rules.ts'
import { isSameImage } from '../../../machinery/image-name.ts'
import { fromMirroredImage, toMirroredImage, type ImageMirrors } from '../../policy/image-mirrors.ts'
import { CONTAINER_STATUS_FIELDS } from './status.ts'
import { readLastApplied } from '../../translate/last-applied.ts'
import { createNameLookup } from '../../../machinery/lookups.ts'

function hasMirrors(mirrors: ImageMirrors): boolean {
  for (const _ in mirrors) return true
  return false
}

/** @param host the spec of the host pod, if there is one */
export function mirrorImages(spec: PodSpec, mirrors: ImageMirrors, host: PodSpec | undefined): void {
  if (!hasMirrors(mirrors)) return
  for (const [, list] of CONTAINER_STATUS_FIELDS) {
    const findRunning = createNameLookup<{ name: string; image?: string }>(host?.[list])
    for (const container of spec[list] ?? []) {
      // A container that is older than the rule keeps its image, because a new one would restart it.
      const running = findRunning(container.name)?.image
      if (container.image && container.image !== running) container.image = toMirroredImage(mirrors, container.image)
    }
  }
  for (const { image } of spec.volumes ?? [])
    if (image?.reference) image.reference = toMirroredImage(mirrors, image.reference)
}

/** Replaces the image names that `imageMirrors` or a patch gave the host pod. */
export function restoreImages(status: PodStatus, pod: Pod, host: Pod, { imageMirrors, patches }: HostRules): void {
  if (!hasMirrors(imageMirrors) && patches.length === 0) return
  const isLastApplied = readLastApplied(host)
  for (const [field, list] of CONTAINER_STATUS_FIELDS) {
    if (status[field] === undefined) continue
    const [own, actual] = [pod, host].map(({ spec }) => new Map(spec[list]?.map(({ name, image }) => [name, image])))
    status[field] = status[field].map((state) => {
      const [tenantImage, hostImage] = [own!.get(state.name), actual!.get(state.name)]
      if (tenantImage === undefined || hostImage === undefined || tenantImage === hostImage) return state
      // While a container is replaced, its status still has the previous image.
      const isCurrent = isSameImage(state.image ?? '', hostImage)
      const isSynced = list === 'ephemeralContainers' || isLastApplied(`image/${state.name}`, tenantImage)
      const image = isCurrent && isSynced ? tenantImage : fromMirroredImage(imageMirrors, state.image ?? '')
      return { ...state, image, ...(state.imageID && { imageID: fromMirroredImage(imageMirrors, state.imageID) }) }
    })
  }
}
