/** A build that is not a release has a default image that no registry serves. */
import type { Client } from '../client/contract.ts'
import { resources } from '../client/resources.ts'
import { isSimulated } from '../controllers/simulation/annotations.ts'
import { OPTIONS } from '../install/options.ts'
import type { Options } from '../install/values.ts'
import { normalizeImage } from '../machinery/image-name.ts'
import type { KubeObject } from '../machinery/object.ts'

/** Returns the image that the options lead to, if they name none and do not rely on the images of the nodes. */
export function findUnpublishedImage(options: Options, version: string): string | undefined {
  const names = ['image.repository', 'image.tag', 'image.digest'] as const
  const isDefault = names.every((name) => options.get(name) === OPTIONS[name].default)
  return isDefault && options.get('image.pullPolicy') !== 'Never'
    ? `${OPTIONS['image.repository'].default}:${version}`
    : undefined
}

/** Whether the host has real nodes, and none of them lists the image. Simulated nodes start any image. */
export async function lacksImage(host: Client, image: string): Promise<boolean> {
  // A user who may not list nodes gets the warning instead of the error.
  const { items } = await host.list(resources.nodes).catch(() => ({ items: [] }))
  const real = items.filter((node) => !isSimulated(node))
  return real.length > 0 && !real.some((node) => listImages(node).includes(normalizeImage(image)))
}

function listImages(node: KubeObject): string[] {
  const images = (node['status']?.images ?? []) as readonly { readonly names?: readonly string[] }[]
  return images.flatMap(({ names = [] }) => names.map(normalizeImage))
}

export function describeImageBuild(version: string): string {
  const image = `registry.example/tenantry:${version}`
  return `Build the image in a clone, push it to your registry, and name it:
  npm run image -- tenantry.tar
  skopeo copy oci-archive:tenantry.tar docker://${image}
  tenantry install --image ${image}
If you have imported the file on the nodes instead, pass --image tenantry:${version}.`
}
