/** `spec.expose.proxy`: TLS ends before the API server. */
import { X509Certificate } from 'node:crypto'
import { InvalidFieldError } from './errors.ts'

export interface ProxySpec {
  /** The DNS name or address of the proxy. @default that of `loadBalancer`, `nodePort` or `ingress` */
  readonly host?: string
  /** Needs `host`. @default 443 */
  readonly port?: number
  /** In PEM: the CAs of the proxy's certificate. @default the system's CAs of each client */
  readonly caBundle?: string
}

interface ExposedSpec {
  readonly nodes?: string
  readonly expose?: {
    readonly proxy?: ProxySpec
    readonly loadBalancer?: object
    readonly nodePort?: object
    readonly ingress?: { readonly tlsSecret?: string }
    readonly gateway?: object
  }
}

/** @throws InvalidSpecError */
export function validateProxy(spec: ExposedSpec): void {
  const problem = findProblem(spec)
  if (problem !== undefined) throw new InvalidFieldError('expose', (field) => `${field}.${problem}`)
}

function findProblem({ nodes, expose = {} }: ExposedSpec): string | undefined {
  const { proxy, loadBalancer, nodePort, ingress, gateway } = expose
  if (proxy === undefined)
    return ingress?.tlsSecret === undefined
      ? undefined
      : 'ingress.tlsSecret: the ingress controller passes TLS through; set spec.expose.proxy, or remove the field'
  const { host, port, caBundle } = proxy
  if (nodes === 'own' || nodes === 'mixed')
    return `proxy: the kubelets of spec.nodes: ${nodes} need client certificates, which do not pass the proxy; remove the field`
  if (gateway !== undefined)
    return 'proxy: spec.expose.gateway passes TLS through; remove it, set proxy.host, and create an HTTPRoute and a BackendTLSPolicy'
  if (host === undefined && (port !== undefined || (loadBalancer ?? nodePort ?? ingress) === undefined))
    return 'proxy.host: it is required with proxy.port, and without loadBalancer, nodePort or ingress; set it'
  if (host !== undefined && !(/^[-.:a-z0-9]+$/.test(host) && URL.canParse(formatEndpoint(host, 443))))
    return 'proxy.host: write a DNS name in lower case or an IP address, without a scheme or a port'
  if (caBundle !== undefined && !isCertificateBundle(caBundle))
    return 'proxy.caBundle: write only certificates, in PEM and not in base64'
  return undefined
}

export const formatEndpoint = (host: string, port: number): string =>
  `https://${host.includes(':') ? `[${host}]` : host}:${port}`

/** A private key in the bundle would be published in every kubeconfig. */
function isCertificateBundle(text: string): boolean {
  const blocks = text.split(/(?=-----BEGIN )/).filter((block) => block.startsWith('-----BEGIN '))
  try {
    return blocks.map((block) => new X509Certificate(block)).length > 0
  } catch {
    return false
  }
}
