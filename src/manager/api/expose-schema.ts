/** The schema of `spec.expose`. */

const host = (description: string) => ({ type: 'string', minLength: 1, maxLength: 253, description })
const port = (description: string) => ({ type: 'integer', format: 'int32', minimum: 1, maximum: 65_535, description })
const annotations = {
  type: 'object',
  additionalProperties: { type: 'string' },
  description: 'Annotations for the created object, read by the controller that implements it.',
}

export const EXPOSE_SCHEMA = {
  type: 'object',
  description:
    'How the API server is exposed outside the host cluster. At most one of loadBalancer, nodePort, ingress and gateway may be set. Without proxy, TLS terminates at the virtual cluster, whose certificate is updated to cover the endpoint.',
  properties: {
    loadBalancer: {
      type: 'object',
      description: 'Exposes the API server with a Service of type LoadBalancer.',
      properties: {
        class: { type: 'string', description: 'The loadBalancerClass of the Service.' },
        annotations,
        sourceRanges: {
          type: 'array',
          items: { type: 'string' },
          description: 'The client CIDRs that may connect (loadBalancerSourceRanges).',
        },
        host: host('A DNS name of the load balancer, used instead of its assigned address.'),
        port: port('The port of the load balancer. Defaults to 443. Another port uses a second Service, NAME-lb.'),
      },
    },
    nodePort: {
      type: 'object',
      description: 'Exposes the API server with a Service of type NodePort.',
      properties: {
        port: port('The node port. By default the host assigns one.'),
        host: host('A DNS name or address of the nodes. Defaults to the address of a ready node.'),
      },
    },
    ingress: {
      type: 'object',
      required: ['host'],
      description:
        'Exposes the API server with an Ingress. Without proxy, the ingress controller must support TLS passthrough.',
      properties: {
        host: host('The host name that clients connect to.'),
        class: { type: 'string', description: 'The ingressClassName of the Ingress.' },
        annotations,
        port: port('The port of the ingress controller. Defaults to 443.'),
        tlsSecret: host("With proxy: the Secret with the certificate for host. Defaults to the controller's own."),
      },
    },
    gateway: {
      type: 'object',
      required: ['host', 'name'],
      description:
        'Exposes the API server with a TLSRoute. The Gateway needs a listener with the TLS mode Passthrough.',
      properties: {
        host: host('The host name that clients connect to.'),
        name: { type: 'string', description: 'The name of the Gateway.' },
        namespace: {
          type: 'string',
          description: 'The namespace of the Gateway. Defaults to that of the VirtualCluster.',
        },
        section: { type: 'string', description: "The name of the Gateway's listener (sectionName)." },
        port: port('The port of the listener. Defaults to 443.'),
      },
    },
    proxy: {
      type: 'object',
      description:
        'TLS terminates at the load balancer, the ingress controller or another proxy, which connects to the API server with HTTPS. Kubeconfigs for the endpoint have a token instead of a client certificate.',
      properties: {
        host: host('The DNS name or address of the proxy. Defaults to that of loadBalancer, nodePort or ingress.'),
        port: port('The port at host. Defaults to 443.'),
        caBundle: {
          type: 'string',
          minLength: 1,
          maxLength: 16_384,
          description:
            "The PEM certificates of the CAs that clients trust for the proxy. Defaults to the system's CAs.",
        },
      },
    },
    names: {
      type: 'array',
      maxItems: 64,
      items: host('A DNS name or an IP address.'),
      description: "Additional subject alternative names for the API server's certificate.",
    },
  },
}
