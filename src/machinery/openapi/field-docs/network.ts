/** `kubectl explain` descriptions of networking and coordination types, in the format that `text.ts` parses. */
export const network = () => `
@networking.v1
IPAddress: An address that is taken.
ServiceCIDR: A range from which services get their addresses.
HTTPIngressPath
 path The path, beginning with /.
 pathType Exact, Prefix, or ImplementationSpecific.
 backend Where its requests go.
HTTPIngressRuleValue
 paths Where requests go, by path.
IPAddressSpec
 parentRef Who has it.
IPBlock
 cidr The range.
 except Parts of it that do not count.
IngressBackend
 service A service.
 resource Another object that the ingress class knows, instead of a service.
IngressClassParametersReference
 apiGroup The group of its kind; empty for core.
 scope Cluster or Namespace.
IngressClassSpec
 controller Who implements it, as DOMAIN/NAME.
 parameters An object with more settings.
IngressLoadBalancerIngress
 ip The address.
 hostname A name instead of an address.
 ports How its ports are.
IngressLoadBalancerStatus
 ingress Addresses at which traffic comes in.
IngressPortStatus
 port The port.
 protocol TCP, UDP or SCTP.
 error Why the port does not work, in a word.
IngressRule
 host The host that is asked for; all without it. * may stand for its first part.
 http Where its requests go.
IngressServiceBackend
 port The port of the service.
IngressSpec
 ingressClassName Who implements it; without it, the default class.
 defaultBackend Where requests go that no rule fits.
 tls Certificates, by host.
 rules Where requests go, by host.
IngressStatus
 loadBalancer Where traffic comes in.
IngressTLS
 hosts The hosts that the certificate is for.
 secretName The secret with certificate and key.
NetworkPolicyEgressRule
 ports To these ports; all without any.
 to To these peers; all without any.
NetworkPolicyIngressRule
 ports To these ports; all without any.
 from From these peers; all without any.
NetworkPolicyPeer
 podSelector Pods, by label.
 namespaceSelector Of which namespaces, by label; without it, of the policy's own.
 ipBlock Addresses, instead of pods.
NetworkPolicyPort
 protocol TCP, UDP or SCTP.
 port The port, by number or name; all without it.
 endPort The last port of a range that begins with port.
NetworkPolicySpec
 podSelector The pods that it is about; all of the namespace when empty.
 ingress What may come in.
 egress What may go out.
 policyTypes Which of both it restricts: Ingress, Egress.
ParentReference
 group The group; empty for core.
 resource What it is, such as services.
ServiceBackendPort
 number Its number, instead of its name.
ServiceCIDRSpec
 cidrs The range, or one of each family.
@discovery.v1
Endpoint
 addresses Its addresses; all lead to the same.
 conditions Whether it takes traffic.
 hostname A name for it in DNS.
 targetRef What has this address, most often a pod.
 deprecatedTopology Where it is, as older versions told it.
 nodeName The node that it is at.
 zone The zone that it is in.
 hints Who should use it.
EndpointConditions
 ready Whether it takes traffic.
 serving Whether it works, also while it is about to end.
 terminating Whether it is about to end.
EndpointHints
 forZones Zones whose traffic should come here.
 forNodes Nodes whose traffic should come here.
EndpointPort
 name Its name, that of the service's port.
 protocol TCP, UDP or SCTP.
 port The port; all without it.
 appProtocol What is spoken on it, such as kubernetes.io/h2c.
EndpointSlice
 addressType IPv4, IPv6 or FQDN.
 endpoints The addresses, with how they are.
 ports The ports that all of them have.
ForNode ForZone
 name Its name.
@coordination.v1
LeaseSpec
 holderIdentity Who holds it.
 leaseDurationSeconds Seconds without renewal after which others may take it.
 acquireTime Since when this one holds it.
 renewTime When it was last renewed.
 leaseTransitions How often it has passed to another.
 strategy How the control plane picks who gets it.
 preferredHolder Who should get it next.
@events.v1
Event: Something that happened to an object.
 eventTime When it happened first.
 series How often and until when it happened again.
 reportingController Who tells it.
 reportingInstance Which one of them.
 action What was done.
 reason What happened, in a word.
 regarding What it happened to.
 related Another object that has to do with it.
 note What happened, as a sentence.
 type Normal or Warning.
 deprecatedSource Who tells it, as older versions said it.
 deprecatedFirstTimestamp When it happened first, as older versions said it.
 deprecatedLastTimestamp When it happened last, as older versions said it.
 deprecatedCount How often it happened, as older versions said it.
EventSeries
 count How often it happened.
 lastObservedTime When it happened last.
@node.v1
Overhead
 podFixed How much each pod needs beside its containers.
RuntimeClass
 handler How nodes name it.
 overhead What it needs itself.
 scheduling The nodes that have it.
Scheduling
 nodeSelector Labels of these nodes.
 tolerations Taints of nodes that do not keep its pods away.
`
