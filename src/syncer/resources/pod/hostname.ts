/** How a pod is called: as in the virtual cluster, whatever the host calls its namespace and Services. */
import type { KubeObject } from '../../../machinery/object.ts'
import type { PodSpec } from '../../../machinery/types/generated/kinds.ts'
import type { TenantView } from '../../types.ts'

const DOMAIN = 'cluster.local'
/** Characters of a Linux host's name. */
const MAX = 64

/** @returns sentences for events */
export function nameHost(spec: PodSpec, { name, namespace }: KubeObject['metadata'], view: TenantView): string[] {
  const told: string[] = []
  spec.hostname ??= name!.slice(0, 63).replace(/\./g, '-').replace(/-+$/, '')
  const { subdomain } = spec
  if (subdomain === undefined || subdomain === '') return told
  // On the node's network the name is the node's.
  if (spec.setHostnameAsFQDN === true && spec.hostNetwork !== true) {
    // The host would name its own namespace.
    delete spec.setHostnameAsFQDN
    const whole = `${spec.hostname}.${subdomain}.${namespace}.svc.${DOMAIN}`
    if (whole.length <= MAX) spec.hostnameOverride ??= whole
    else told.push(`spec.setHostnameAsFQDN: ${whole} has more than ${MAX} characters; the hostname is ${spec.hostname}`)
  }
  // Endpoints there have hostnames if the pod's subdomain is their Service.
  spec.subdomain = view.hostName('Service', namespace!, subdomain) ?? view.tenant.placement.name(namespace!, subdomain)
  return told
}
