/** `kubectl explain` descriptions of networking and coordination types, in the format that `text.ts` parses. */
export const network = () => `
@networking.v1
IPAddress: An allocated IP address, such as a Service's cluster IP.
ServiceCIDR: An IP range from which Services get their cluster IPs.
HTTPIngressPath
 path URL path to match, starting with /.
 pathType Exact, Prefix, or ImplementationSpecific.
 backend Backend that receives matching requests.
HTTPIngressRuleValue
 paths Routes from URL paths to backends.
IPAddressSpec
 parentRef Object that the address is allocated to.
IPBlock
 cidr IP range, in CIDR notation.
 except CIDRs to exclude from the range.
IngressBackend
 service Service to route to.
 resource Another object to route to, instead of a Service.
IngressClassParametersReference
 apiGroup API group of the referenced object; empty for the core group.
 scope Cluster or Namespace.
IngressClassSpec
 controller Ingress controller that implements the class, as DOMAIN/NAME.
 parameters Object with additional controller configuration.
IngressLoadBalancerIngress
 ip IP address of the load balancer.
 hostname DNS name of the load balancer.
 ports Status of the load balancer's ports.
IngressLoadBalancerStatus
 ingress Addresses of the load balancer.
IngressPortStatus
 port The port number.
 protocol TCP, UDP or SCTP.
 error Problem with the port, as a CamelCase code.
IngressRule
 host Host to match; the first DNS label may be the wildcard *. All hosts if empty.
 http HTTP routes for the host.
IngressServiceBackend
 port Service port, by name or number.
IngressSpec
 ingressClassName IngressClass that handles this Ingress. The default class if unset.
 defaultBackend Backend for requests that match no rule.
 tls TLS certificates, by host.
 rules Routing rules, by host.
IngressStatus
 loadBalancer Status of the load balancer.
IngressTLS
 hosts The hosts that the certificate is for.
 secretName Secret that holds the TLS certificate and key.
NetworkPolicyEgressRule
 ports Allowed destination ports. All ports if empty.
 to Allowed destinations. All destinations if empty.
NetworkPolicyIngressRule
 ports Allowed ports on the selected pods. All ports if empty.
 from Allowed sources. All sources if empty.
NetworkPolicyPeer
 podSelector Selects peer pods by label.
 namespaceSelector Selects peer namespaces by label. The policy's own namespace if unset.
 ipBlock Selects an IP range instead of pods.
NetworkPolicyPort
 protocol TCP, UDP or SCTP.
 port Port number or name. All ports if unset.
 endPort The last port of a range that begins with port.
NetworkPolicySpec
 podSelector Pods that the policy applies to. All pods in the namespace if empty.
 ingress Rules that allow incoming traffic.
 egress Rules that allow outgoing traffic.
 policyTypes Directions that the policy restricts: Ingress, Egress or both.
ParentReference
 group API group of the parent; empty for the core group.
 resource Resource type of the parent, such as services.
ServiceBackendPort
 number Service port number, as an alternative to name.
ServiceCIDRSpec
 cidrs IP ranges in CIDR notation, at most one per IP family.
@discovery.v1
Endpoint
 addresses Addresses that all lead to this endpoint.
 conditions Readiness and termination state of the endpoint.
 hostname DNS hostname of the endpoint.
 targetRef Object behind the endpoint, usually a pod.
 deprecatedTopology Topology labels from v1beta1. Use zone and nodeName instead.
 nodeName Node that hosts the endpoint.
 zone Zone of the endpoint.
 hints Hints for topology-aware routing.
EndpointConditions
 ready Whether the endpoint should receive new traffic.
 serving Whether the endpoint can serve traffic, even while terminating.
 terminating Whether the endpoint is terminating.
EndpointHints
 forZones Zones whose traffic should go to this endpoint.
 forNodes Nodes whose traffic should go to this endpoint.
EndpointPort
 name Name of the corresponding Service port.
 protocol TCP, UDP or SCTP.
 port The port number. Unrestricted if unset.
 appProtocol Application protocol, such as kubernetes.io/h2c.
EndpointSlice
 addressType IPv4, IPv6 or FQDN.
 endpoints The endpoints, with their addresses and conditions.
 ports Ports exposed on every endpoint.
ForNode ForZone
 name Name of the node or zone.
@coordination.v1
LeaseSpec
 holderIdentity Identity of the current holder.
 leaseDurationSeconds Seconds after the last renewal until others may acquire the lease.
 acquireTime When the current holder acquired the lease.
 renewTime When the lease was last renewed.
 leaseTransitions Number of times the lease has changed holders.
 strategy How coordinated leader election picks the holder.
 preferredHolder Candidate that should hold the lease next.
@events.v1
Event: A report of something that happened to an object.
 eventTime When the event first occurred.
 series Count and latest occurrence of a recurring event.
 reportingController Controller that reported the event.
 reportingInstance ID of the reporting controller instance.
 action Action that was taken or attempted.
 reason Short CamelCase reason for the event.
 regarding Object that the event is about.
 related A second object involved in the event.
 note Human-readable description of the event.
 type Normal or Warning.
 deprecatedSource Deprecated equivalent of source in a core/v1 Event.
 deprecatedFirstTimestamp Deprecated equivalent of firstTimestamp in a core/v1 Event.
 deprecatedLastTimestamp Deprecated equivalent of lastTimestamp in a core/v1 Event.
 deprecatedCount Deprecated equivalent of count in a core/v1 Event.
EventSeries
 count Number of occurrences so far.
 lastObservedTime When the event last occurred.
@node.v1
Overhead
 podFixed Resources that each pod needs in addition to its containers.
RuntimeClass
 handler Handler name in the container runtime's configuration.
 overhead Per-pod resource overhead of this runtime.
 scheduling Restricts pods to nodes that support this runtime.
Scheduling
 nodeSelector Labels of the nodes that support this runtime.
 tolerations Tolerations added to pods that use this RuntimeClass.
`
