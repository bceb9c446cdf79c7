{{- /* Made by scripts/chart.ts from src/install. Do not edit. */ -}}
{{- if and (.Capabilities.APIVersions.Has "cluster.x-k8s.io/v1beta2") .Values.crd.install }}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
spec:
  group: tenantry.dev
  scope: Namespaced
  names:
    kind: TenantryControlPlane
    listKind: TenantryControlPlaneList
    plural: tenantrycontrolplanes
    singular: tenantrycontrolplane
    categories:
      - cluster-api
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Cluster
          type: string
          jsonPath: .metadata.labels.cluster\.x-k8s\.io/cluster-name
        - name: Available
          type: string
          jsonPath: .status.conditions[?(@.type=="Available")].status
        - name: Version
          type: string
          jsonPath: .status.versions[0].version
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          type: object
          description: A virtual cluster as the control plane of a Cluster.
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              type: object
              required:
                - version
              properties:
                version:
                  type: string
                  description: The least version of Kubernetes that it should have, such as v1.37.1. Which one it has comes with the version of Tenantry.
                  pattern: ^v?(0|[1-9][0-9]*)\.(0|[1-9][0-9]*)\.(0|[1-9][0-9]*)([-+][-+.0-9A-Za-z]*)?$
                  maxLength: 256
                controlPlaneEndpoint:
                  type: object
                  description: Where its API server answers. Tenantry writes it.
                  properties:
                    host:
                      type: string
                      maxLength: 512
                    port:
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 65535
                host:
                  type: object
                  required:
                    - kubeconfigSecret
                  description: 'The cluster that the virtual cluster is on, where a manager of Tenantry works. Left out: this one. A control plane that is moved to another management cluster needs it.'
                  properties:
                    kubeconfigSecret:
                      type: string
                      description: A Secret in this namespace, of type cluster.x-k8s.io/secret, whose key "value" has a kubeconfig.
                      minLength: 1
                      maxLength: 253
                virtualCluster:
                  type: object
                  description: The spec of its VirtualCluster.
                  properties:
                    engine:
                      type: string
                      enum:
                        - packed
                        - dedicated
                      description: packed runs in the manager, dedicated in a process of its own. Cannot be changed.
                    placement:
                      type: string
                      enum:
                        - namespaces
                        - single
                      description: namespaces gives each namespace of the tenant one on this cluster, single puts all objects beside this one. Cannot be changed.
                    nodeView:
                      type: string
                      enum:
                        - needed
                        - all
                      description: 'Which nodes the tenant sees: those that run its pods, or all. Cannot be changed.'
                    nodes:
                      type: string
                      enum:
                        - shared
                        - own
                        - mixed
                      description: 'Where its pods run: shared is on nodes of this cluster, own on nodes that join its API server with "tenantry node-token", mixed on both. Cannot be changed.'
                    weight:
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 100
                      description: Share of the syncer beside other tenants.
                    storeLimit:
                      type: string
                      maxLength: 24
                      pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?(k|Ki|M|Mi|G|Gi|T|Ti)?$
                      description: How much data the virtual cluster may store, such as 512Mi. Past it, writes that add data are rejected. The default is the manager's --store-limit, 256Mi unless set.
                    paused:
                      type: boolean
                      description: Whether its API server is stopped and its pods are taken off this cluster. Everything else stays.
                    authentication:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      description: Issuers of identity tokens and limits of anonymous requests, as in AuthenticationConfiguration of apiserver.config.k8s.io/v1.
                    authenticationFrom:
                      type: object
                      minProperties: 1
                      maxProperties: 1
                      description: Where an AuthenticationConfiguration of apiserver.config.k8s.io/v1 stands as text, instead of authentication. It is read again when it changes.
                      properties:
                        configMapKeyRef:
                          type: object
                          description: A key of a ConfigMap in this namespace.
                          required:
                            - name
                            - key
                          properties:
                            name:
                              type: string
                              minLength: 1
                              maxLength: 253
                              pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                            key:
                              type: string
                              minLength: 1
                              maxLength: 253
                              pattern: ^[-._a-zA-Z0-9]+$
                        secretKeyRef:
                          type: object
                          description: A key of a Secret in this namespace.
                          required:
                            - name
                            - key
                          properties:
                            name:
                              type: string
                              minLength: 1
                              maxLength: 253
                              pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                            key:
                              type: string
                              minLength: 1
                              maxLength: 253
                              pattern: ^[-._a-zA-Z0-9]+$
                    isolation:
                      type: object
                      description: What its pods are kept behind. Its tenant may choose stronger for a pod, never weaker.
                      properties:
                        profile:
                          type: string
                          enum:
                            - shared
                            - sandboxed
                            - dedicated
                            - trusted
                          description: 'shared: nodes with others. sandboxed: a runtime class with a kernel of its own. dedicated: nodes of its own. trusted: pods may have what is the node''s. The fields below change parts of it.'
                        podSecurity:
                          type: string
                          enum:
                            - privileged
                            - baseline
                            - restricted
                          description: The Pod Security Standard that every pod keeps to.
                        runtimeClass:
                          type: string
                          description: The runtime class of pods that name none.
                        runtimeClasses:
                          type: array
                          items:
                            type: string
                          description: Runtime classes that pods may name.
                        nodeSelector:
                          type: object
                          additionalProperties:
                            type: string
                          description: Labels of the nodes that its pods run on.
                        tolerations:
                          type: array
                          items:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                          description: Tolerations that every pod gets, as in a pod.
                        networkPolicy:
                          type: object
                          description: 'A wall around the network of its pods: others get no further than the rest of the world, and pods of other tenants not in. By default there is one with the profiles sandboxed and dedicated.'
                          properties:
                            enabled:
                              type: boolean
                              description: Whether there is one; true, where anything of it is said.
                            publicEgress:
                              type: object
                              description: Where its pods may go outside of the host cluster, whose own addresses are always left out.
                              properties:
                                enabled:
                                  type: boolean
                                  description: Whether they may at all; true by default.
                                cidr:
                                  type: string
                                  description: A range of addresses; all by default.
                                except:
                                  type: array
                                  items:
                                    type: string
                                  description: Ranges of it where they may not go; private and link-local addresses by default.
                            ingress:
                              type: array
                              maxItems: 100
                              items:
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              description: 'Who may reach its pods besides: rules of a NetworkPolicy on the host.'
                            egress:
                              type: array
                              maxItems: 100
                              items:
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              description: 'What its pods may reach besides: rules of a NetworkPolicy on the host.'
                        services:
                          type: string
                          enum:
                            - host
                            - node
                          description: 'Who leads its pods to Services. host: the rules of the nodes, as a kube-proxy has them; the default. node: the DaemonSet tenantry-node, inside of each pod, for pods whose traffic does not pass these rules.'
                        quota:
                          type: object
                          additionalProperties:
                            x-kubernetes-preserve-unknown-fields: true
                            maxProperties: 0
                            maxItems: 0
                            not:
                              enum:
                                - true
                                - false
                          description: 'What all its namespaces may use together, by the names of a ResourceQuota: pods, requests.cpu …'
                        limits:
                          type: array
                          maxItems: 16
                          description: Defaults and bounds in each of its namespaces, as limits of a LimitRange.
                          items:
                            type: object
                            required:
                              - type
                            properties:
                              type:
                                type: string
                                description: Container, Pod or PersistentVolumeClaim.
                              default:
                                type: object
                                additionalProperties:
                                  x-kubernetes-preserve-unknown-fields: true
                                  maxProperties: 0
                                  maxItems: 0
                                  not:
                                    enum:
                                      - true
                                      - false
                                description: Limits of containers that have none.
                              defaultRequest:
                                type: object
                                additionalProperties:
                                  x-kubernetes-preserve-unknown-fields: true
                                  maxProperties: 0
                                  maxItems: 0
                                  not:
                                    enum:
                                      - true
                                      - false
                                description: Requests of containers that have none.
                              min:
                                type: object
                                additionalProperties:
                                  x-kubernetes-preserve-unknown-fields: true
                                  maxProperties: 0
                                  maxItems: 0
                                  not:
                                    enum:
                                      - true
                                      - false
                                description: The least.
                              max:
                                type: object
                                additionalProperties:
                                  x-kubernetes-preserve-unknown-fields: true
                                  maxProperties: 0
                                  maxItems: 0
                                  not:
                                    enum:
                                      - true
                                      - false
                                description: The most.
                              maxLimitRequestRatio:
                                type: object
                                additionalProperties:
                                  x-kubernetes-preserve-unknown-fields: true
                                  maxProperties: 0
                                  maxItems: 0
                                  not:
                                    enum:
                                      - true
                                      - false
                                description: How many times its request a limit may be.
                    expose:
                      type: object
                      description: How it is reached from outside of this cluster. TLS ends at the virtual cluster, whose certificate follows.
                      properties:
                        loadBalancer:
                          type: object
                          description: Its Service becomes one of type LoadBalancer.
                          properties:
                            class:
                              type: string
                              description: As loadBalancerClass of a Service.
                            annotations:
                              type: object
                              additionalProperties:
                                type: string
                              description: For the controller that serves it.
                            sourceRanges:
                              type: array
                              items:
                                type: string
                              description: Who may come, as in a Service.
                            host:
                              type: string
                              minLength: 1
                              maxLength: 253
                              description: A name that leads to it, instead of the address that it gets.
                            port:
                              type: integer
                              format: int32
                              minimum: 1
                              maximum: 65535
                              description: The port of the load balancer, if not 443. Another port uses a second Service, NAME-lb.
                        nodePort:
                          type: object
                          description: Its Service becomes one of type NodePort.
                          properties:
                            port:
                              type: integer
                              format: int32
                              minimum: 1
                              maximum: 65535
                              description: One of the node ports, instead of a free one.
                            host:
                              type: string
                              minLength: 1
                              maxLength: 253
                              description: A name or address of the nodes, instead of the address of one of them.
                        ingress:
                          type: object
                          required:
                            - host
                          description: An Ingress whose controller passes TLS on.
                          properties:
                            host:
                              type: string
                              minLength: 1
                              maxLength: 253
                              description: The name that clients use.
                            class:
                              type: string
                              description: As ingressClassName of an Ingress.
                            annotations:
                              type: object
                              additionalProperties:
                                type: string
                              description: For the controller that serves it.
                            port:
                              type: integer
                              format: int32
                              minimum: 1
                              maximum: 65535
                              description: Where the controller listens, if not at 443.
                        gateway:
                          type: object
                          required:
                            - host
                            - name
                          description: A TLSRoute at a Gateway with a listener in mode Passthrough.
                          properties:
                            host:
                              type: string
                              minLength: 1
                              maxLength: 253
                              description: The name that clients use.
                            name:
                              type: string
                              description: The Gateway.
                            namespace:
                              type: string
                              description: Its namespace, if it is another one.
                            section:
                              type: string
                              description: One of its listeners.
                            port:
                              type: integer
                              format: int32
                              minimum: 1
                              maximum: 65535
                              description: Where the listener listens, if not at 443.
                        names:
                          type: array
                          maxItems: 64
                          items:
                            type: string
                            minLength: 1
                            maxLength: 253
                            description: A name or an address.
                          description: What its certificate is good for, beside what is known.
                    audit:
                      type: object
                      required:
                        - policy
                      description: What is logged of which requests.
                      properties:
                        policy:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          description: As Policy of audit.k8s.io/v1.
            status:
              type: object
              properties:
                initialization:
                  type: object
                  description: What the Cluster API waits for.
                  properties:
                    controlPlaneInitialized:
                      type: boolean
                      description: Whether the API server has answered.
                versions:
                  type: array
                  description: The version of Kubernetes that it has.
                  items:
                    type: object
                    required:
                      - version
                      - replicas
                    properties:
                      version:
                        type: string
                      replicas:
                        type: integer
                        format: int32
                externalManagedControlPlane:
                  type: boolean
                  description: 'True: it has no machines.'
                observedGeneration:
                  type: integer
                  format: int64
                conditions:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  items:
                    type: object
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - lastTransitionTime
                    properties:
                      type:
                        type: string
                      status:
                        type: string
                        enum:
                          - 'True'
                          - 'False'
                          - Unknown
                      reason:
                        type: string
                      message:
                        type: string
                      lastTransitionTime:
                        type: string
                        format: date-time
                      observedGeneration:
                        type: integer
                        format: int64
metadata:
  name: tenantrycontrolplanes.tenantry.dev
  labels:
    app.kubernetes.io/name: tenantry
    app.kubernetes.io/managed-by: {{ .Release.Service | toJson }}
    app.kubernetes.io/version: {{ .Chart.AppVersion | toJson }}
    tenantry.dev/component: manager
    cluster.x-k8s.io/v1beta2: v1alpha1
    {{- with .Values.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  annotations:
    tenantry.dev/installation: {{ .Release.Namespace | toJson }}
    helm.sh/resource-policy: keep
    {{- with .Values.annotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
{{- if and (.Capabilities.APIVersions.Has "cluster.x-k8s.io/v1beta2") .Values.crd.install }}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
spec:
  group: tenantry.dev
  scope: Namespaced
  names:
    kind: TenantryControlPlaneTemplate
    listKind: TenantryControlPlaneTemplateList
    plural: tenantrycontrolplanetemplates
    singular: tenantrycontrolplanetemplate
    categories:
      - cluster-api
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          type: object
          description: What a ClusterClass makes a TenantryControlPlane of.
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              type: object
              required:
                - template
              properties:
                template:
                  type: object
                  required:
                    - spec
                  properties:
                    metadata:
                      type: object
                      properties:
                        labels:
                          type: object
                          additionalProperties:
                            type: string
                        annotations:
                          type: object
                          additionalProperties:
                            type: string
                    spec:
                      type: object
                      properties:
                        host:
                          type: object
                          required:
                            - kubeconfigSecret
                          description: 'The cluster that the virtual cluster is on, where a manager of Tenantry works. Left out: this one. A control plane that is moved to another management cluster needs it.'
                          properties:
                            kubeconfigSecret:
                              type: string
                              description: A Secret in this namespace, of type cluster.x-k8s.io/secret, whose key "value" has a kubeconfig.
                              minLength: 1
                              maxLength: 253
                        virtualCluster:
                          type: object
                          description: The spec of its VirtualCluster.
                          properties:
                            engine:
                              type: string
                              enum:
                                - packed
                                - dedicated
                              description: packed runs in the manager, dedicated in a process of its own. Cannot be changed.
                            placement:
                              type: string
                              enum:
                                - namespaces
                                - single
                              description: namespaces gives each namespace of the tenant one on this cluster, single puts all objects beside this one. Cannot be changed.
                            nodeView:
                              type: string
                              enum:
                                - needed
                                - all
                              description: 'Which nodes the tenant sees: those that run its pods, or all. Cannot be changed.'
                            nodes:
                              type: string
                              enum:
                                - shared
                                - own
                                - mixed
                              description: 'Where its pods run: shared is on nodes of this cluster, own on nodes that join its API server with "tenantry node-token", mixed on both. Cannot be changed.'
                            weight:
                              type: integer
                              format: int32
                              minimum: 1
                              maximum: 100
                              description: Share of the syncer beside other tenants.
                            storeLimit:
                              type: string
                              maxLength: 24
                              pattern: ^[0-9]{1,15}(\.[0-9]{1,6})?(k|Ki|M|Mi|G|Gi|T|Ti)?$
                              description: How much data the virtual cluster may store, such as 512Mi. Past it, writes that add data are rejected. The default is the manager's --store-limit, 256Mi unless set.
                            paused:
                              type: boolean
                              description: Whether its API server is stopped and its pods are taken off this cluster. Everything else stays.
                            authentication:
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                              description: Issuers of identity tokens and limits of anonymous requests, as in AuthenticationConfiguration of apiserver.config.k8s.io/v1.
                            authenticationFrom:
                              type: object
                              minProperties: 1
                              maxProperties: 1
                              description: Where an AuthenticationConfiguration of apiserver.config.k8s.io/v1 stands as text, instead of authentication. It is read again when it changes.
                              properties:
                                configMapKeyRef:
                                  type: object
                                  description: A key of a ConfigMap in this namespace.
                                  required:
                                    - name
                                    - key
                                  properties:
                                    name:
                                      type: string
                                      minLength: 1
                                      maxLength: 253
                                      pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                                    key:
                                      type: string
                                      minLength: 1
                                      maxLength: 253
                                      pattern: ^[-._a-zA-Z0-9]+$
                                secretKeyRef:
                                  type: object
                                  description: A key of a Secret in this namespace.
                                  required:
                                    - name
                                    - key
                                  properties:
                                    name:
                                      type: string
                                      minLength: 1
                                      maxLength: 253
                                      pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                                    key:
                                      type: string
                                      minLength: 1
                                      maxLength: 253
                                      pattern: ^[-._a-zA-Z0-9]+$
                            isolation:
                              type: object
                              description: What its pods are kept behind. Its tenant may choose stronger for a pod, never weaker.
                              properties:
                                profile:
                                  type: string
                                  enum:
                                    - shared
                                    - sandboxed
                                    - dedicated
                                    - trusted
                                  description: 'shared: nodes with others. sandboxed: a runtime class with a kernel of its own. dedicated: nodes of its own. trusted: pods may have what is the node''s. The fields below change parts of it.'
                                podSecurity:
                                  type: string
                                  enum:
                                    - privileged
                                    - baseline
                                    - restricted
                                  description: The Pod Security Standard that every pod keeps to.
                                runtimeClass:
                                  type: string
                                  description: The runtime class of pods that name none.
                                runtimeClasses:
                                  type: array
                                  items:
                                    type: string
                                  description: Runtime classes that pods may name.
                                nodeSelector:
                                  type: object
                                  additionalProperties:
                                    type: string
                                  description: Labels of the nodes that its pods run on.
                                tolerations:
                                  type: array
                                  items:
                                    type: object
                                    x-kubernetes-preserve-unknown-fields: true
                                  description: Tolerations that every pod gets, as in a pod.
                                networkPolicy:
                                  type: object
                                  description: 'A wall around the network of its pods: others get no further than the rest of the world, and pods of other tenants not in. By default there is one with the profiles sandboxed and dedicated.'
                                  properties:
                                    enabled:
                                      type: boolean
                                      description: Whether there is one; true, where anything of it is said.
                                    publicEgress:
                                      type: object
                                      description: Where its pods may go outside of the host cluster, whose own addresses are always left out.
                                      properties:
                                        enabled:
                                          type: boolean
                                          description: Whether they may at all; true by default.
                                        cidr:
                                          type: string
                                          description: A range of addresses; all by default.
                                        except:
                                          type: array
                                          items:
                                            type: string
                                          description: Ranges of it where they may not go; private and link-local addresses by default.
                                    ingress:
                                      type: array
                                      maxItems: 100
                                      items:
                                        type: object
                                        x-kubernetes-preserve-unknown-fields: true
                                      description: 'Who may reach its pods besides: rules of a NetworkPolicy on the host.'
                                    egress:
                                      type: array
                                      maxItems: 100
                                      items:
                                        type: object
                                        x-kubernetes-preserve-unknown-fields: true
                                      description: 'What its pods may reach besides: rules of a NetworkPolicy on the host.'
                                services:
                                  type: string
                                  enum:
                                    - host
                                    - node
                                  description: 'Who leads its pods to Services. host: the rules of the nodes, as a kube-proxy has them; the default. node: the DaemonSet tenantry-node, inside of each pod, for pods whose traffic does not pass these rules.'
                                quota:
                                  type: object
                                  additionalProperties:
                                    x-kubernetes-preserve-unknown-fields: true
                                    maxProperties: 0
                                    maxItems: 0
                                    not:
                                      enum:
                                        - true
                                        - false
                                  description: 'What all its namespaces may use together, by the names of a ResourceQuota: pods, requests.cpu …'
                                limits:
                                  type: array
                                  maxItems: 16
                                  description: Defaults and bounds in each of its namespaces, as limits of a LimitRange.
                                  items:
                                    type: object
                                    required:
                                      - type
                                    properties:
                                      type:
                                        type: string
                                        description: Container, Pod or PersistentVolumeClaim.
                                      default:
                                        type: object
                                        additionalProperties:
                                          x-kubernetes-preserve-unknown-fields: true
                                          maxProperties: 0
                                          maxItems: 0
                                          not:
                                            enum:
                                              - true
                                              - false
                                        description: Limits of containers that have none.
                                      defaultRequest:
                                        type: object
                                        additionalProperties:
                                          x-kubernetes-preserve-unknown-fields: true
                                          maxProperties: 0
                                          maxItems: 0
                                          not:
                                            enum:
                                              - true
                                              - false
                                        description: Requests of containers that have none.
                                      min:
                                        type: object
                                        additionalProperties:
                                          x-kubernetes-preserve-unknown-fields: true
                                          maxProperties: 0
                                          maxItems: 0
                                          not:
                                            enum:
                                              - true
                                              - false
                                        description: The least.
                                      max:
                                        type: object
                                        additionalProperties:
                                          x-kubernetes-preserve-unknown-fields: true
                                          maxProperties: 0
                                          maxItems: 0
                                          not:
                                            enum:
                                              - true
                                              - false
                                        description: The most.
                                      maxLimitRequestRatio:
                                        type: object
                                        additionalProperties:
                                          x-kubernetes-preserve-unknown-fields: true
                                          maxProperties: 0
                                          maxItems: 0
                                          not:
                                            enum:
                                              - true
                                              - false
                                        description: How many times its request a limit may be.
                            expose:
                              type: object
                              description: How it is reached from outside of this cluster. TLS ends at the virtual cluster, whose certificate follows.
                              properties:
                                loadBalancer:
                                  type: object
                                  description: Its Service becomes one of type LoadBalancer.
                                  properties:
                                    class:
                                      type: string
                                      description: As loadBalancerClass of a Service.
                                    annotations:
                                      type: object
                                      additionalProperties:
                                        type: string
                                      description: For the controller that serves it.
                                    sourceRanges:
                                      type: array
                                      items:
                                        type: string
                                      description: Who may come, as in a Service.
                                    host:
                                      type: string
                                      minLength: 1
                                      maxLength: 253
                                      description: A name that leads to it, instead of the address that it gets.
                                    port:
                                      type: integer
                                      format: int32
                                      minimum: 1
                                      maximum: 65535
                                      description: The port of the load balancer, if not 443. Another port uses a second Service, NAME-lb.
                                nodePort:
                                  type: object
                                  description: Its Service becomes one of type NodePort.
                                  properties:
                                    port:
                                      type: integer
                                      format: int32
                                      minimum: 1
                                      maximum: 65535
                                      description: One of the node ports, instead of a free one.
                                    host:
                                      type: string
                                      minLength: 1
                                      maxLength: 253
                                      description: A name or address of the nodes, instead of the address of one of them.
                                ingress:
                                  type: object
                                  required:
                                    - host
                                  description: An Ingress whose controller passes TLS on.
                                  properties:
                                    host:
                                      type: string
                                      minLength: 1
                                      maxLength: 253
                                      description: The name that clients use.
                                    class:
                                      type: string
                                      description: As ingressClassName of an Ingress.
                                    annotations:
                                      type: object
                                      additionalProperties:
                                        type: string
                                      description: For the controller that serves it.
                                    port:
                                      type: integer
                                      format: int32
                                      minimum: 1
                                      maximum: 65535
                                      description: Where the controller listens, if not at 443.
                                gateway:
                                  type: object
                                  required:
                                    - host
                                    - name
                                  description: A TLSRoute at a Gateway with a listener in mode Passthrough.
                                  properties:
                                    host:
                                      type: string
                                      minLength: 1
                                      maxLength: 253
                                      description: The name that clients use.
                                    name:
                                      type: string
                                      description: The Gateway.
                                    namespace:
                                      type: string
                                      description: Its namespace, if it is another one.
                                    section:
                                      type: string
                                      description: One of its listeners.
                                    port:
                                      type: integer
                                      format: int32
                                      minimum: 1
                                      maximum: 65535
                                      description: Where the listener listens, if not at 443.
                                names:
                                  type: array
                                  maxItems: 64
                                  items:
                                    type: string
                                    minLength: 1
                                    maxLength: 253
                                    description: A name or an address.
                                  description: What its certificate is good for, beside what is known.
                            audit:
                              type: object
                              required:
                                - policy
                              description: What is logged of which requests.
                              properties:
                                policy:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  description: As Policy of audit.k8s.io/v1.
metadata:
  name: tenantrycontrolplanetemplates.tenantry.dev
  labels:
    app.kubernetes.io/name: tenantry
    app.kubernetes.io/managed-by: {{ .Release.Service | toJson }}
    app.kubernetes.io/version: {{ .Chart.AppVersion | toJson }}
    tenantry.dev/component: manager
    cluster.x-k8s.io/v1beta2: v1alpha1
    {{- with .Values.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  annotations:
    tenantry.dev/installation: {{ .Release.Namespace | toJson }}
    helm.sh/resource-policy: keep
    {{- with .Values.annotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
{{- if and (.Capabilities.APIVersions.Has "cluster.x-k8s.io/v1beta2") .Values.crd.install }}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
spec:
  group: tenantry.dev
  scope: Namespaced
  names:
    kind: TenantryCluster
    listKind: TenantryClusterList
    plural: tenantryclusters
    singular: tenantrycluster
    categories:
      - cluster-api
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Provisioned
          type: string
          jsonPath: .status.initialization.provisioned
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          type: object
          description: The infrastructure of a Cluster, for a ClusterClass that wants one.
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              type: object
              description: 'Nothing: pods run on the nodes of the host.'
              properties: {}
            status:
              type: object
              properties:
                initialization:
                  type: object
                  description: What the Cluster API waits for.
                  properties:
                    provisioned:
                      type: boolean
                      description: Whether it is there, which is at once.
                conditions:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  items:
                    type: object
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - lastTransitionTime
                    properties:
                      type:
                        type: string
                      status:
                        type: string
                        enum:
                          - 'True'
                          - 'False'
                          - Unknown
                      reason:
                        type: string
                      message:
                        type: string
                      lastTransitionTime:
                        type: string
                        format: date-time
                      observedGeneration:
                        type: integer
                        format: int64
metadata:
  name: tenantryclusters.tenantry.dev
  labels:
    app.kubernetes.io/name: tenantry
    app.kubernetes.io/managed-by: {{ .Release.Service | toJson }}
    app.kubernetes.io/version: {{ .Chart.AppVersion | toJson }}
    tenantry.dev/component: manager
    cluster.x-k8s.io/v1beta2: v1alpha1
    {{- with .Values.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  annotations:
    tenantry.dev/installation: {{ .Release.Namespace | toJson }}
    helm.sh/resource-policy: keep
    {{- with .Values.annotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
{{- if and (.Capabilities.APIVersions.Has "cluster.x-k8s.io/v1beta2") .Values.crd.install }}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
spec:
  group: tenantry.dev
  scope: Namespaced
  names:
    kind: TenantryClusterTemplate
    listKind: TenantryClusterTemplateList
    plural: tenantryclustertemplates
    singular: tenantryclustertemplate
    categories:
      - cluster-api
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          type: object
          description: What a ClusterClass makes a TenantryCluster of.
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              type: object
              required:
                - template
              properties:
                template:
                  type: object
                  required:
                    - spec
                  properties:
                    metadata:
                      type: object
                      properties:
                        labels:
                          type: object
                          additionalProperties:
                            type: string
                        annotations:
                          type: object
                          additionalProperties:
                            type: string
                    spec:
                      type: object
                      properties: {}
metadata:
  name: tenantryclustertemplates.tenantry.dev
  labels:
    app.kubernetes.io/name: tenantry
    app.kubernetes.io/managed-by: {{ .Release.Service | toJson }}
    app.kubernetes.io/version: {{ .Chart.AppVersion | toJson }}
    tenantry.dev/component: manager
    cluster.x-k8s.io/v1beta2: v1alpha1
    {{- with .Values.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  annotations:
    tenantry.dev/installation: {{ .Release.Namespace | toJson }}
    helm.sh/resource-policy: keep
    {{- with .Values.annotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
{{- if and (.Capabilities.APIVersions.Has "cluster.x-k8s.io/v1beta2") .Values.rights.install }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: tenantry-cluster-api-core
  labels:
    app.kubernetes.io/name: tenantry
    app.kubernetes.io/managed-by: {{ .Release.Service | toJson }}
    app.kubernetes.io/version: {{ .Chart.AppVersion | toJson }}
    tenantry.dev/component: manager
    cluster.x-k8s.io/aggregate-to-manager: 'true'
    {{- with .Values.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  annotations:
    tenantry.dev/installation: {{ .Release.Namespace | toJson }}
    {{- with .Values.annotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
rules:
  - apiGroups:
      - tenantry.dev
    resources:
      - tenantrycontrolplanes
      - tenantrycontrolplanetemplates
      - tenantryclusters
      - tenantryclustertemplates
    verbs:
      - create
      - delete
      - get
      - list
      - patch
      - update
      - watch
  - apiGroups:
      - tenantry.dev
    resources:
      - virtualclusters
    verbs:
      - escalate
{{- end }}
{{- if and (.Capabilities.APIVersions.Has "cluster.x-k8s.io/v1beta2") .Values.rights.install (not .Values.namespaces) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: tenantry-cluster-api
  labels:
    app.kubernetes.io/name: tenantry
    app.kubernetes.io/managed-by: {{ .Release.Service | toJson }}
    app.kubernetes.io/version: {{ .Chart.AppVersion | toJson }}
    tenantry.dev/component: manager
    {{- with .Values.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  annotations:
    tenantry.dev/installation: {{ .Release.Namespace | toJson }}
    {{- with .Values.annotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
rules:
  - apiGroups:
      - cluster.x-k8s.io
    resources:
      - clusters
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - tenantry.dev
    resources:
      - tenantrycontrolplanes
      - tenantryclusters
    verbs:
      - list
      - watch
  - apiGroups:
      - tenantry.dev
    resources:
      - tenantrycontrolplanes
    verbs:
      - patch
  - apiGroups:
      - tenantry.dev
    resources:
      - tenantrycontrolplanes/status
      - tenantryclusters/status
    verbs:
      - patch
  - apiGroups:
      - tenantry.dev
    resources:
      - tenantrycontrolplanes/finalizers
    verbs:
      - update
  - apiGroups:
      - tenantry.dev
    resources:
      - virtualclusters
    verbs:
      - create
      - delete
  - apiGroups:
      - tenantry.dev
    resources:
      - virtualclusters
    verbs:
      - escalate
{{- end }}
{{- if and (.Capabilities.APIVersions.Has "cluster.x-k8s.io/v1beta2") .Values.rights.install (not .Values.namespaces) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: tenantry-cluster-api
  labels:
    app.kubernetes.io/name: tenantry
    app.kubernetes.io/managed-by: {{ .Release.Service | toJson }}
    app.kubernetes.io/version: {{ .Chart.AppVersion | toJson }}
    tenantry.dev/component: manager
    {{- with .Values.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  annotations:
    tenantry.dev/installation: {{ .Release.Namespace | toJson }}
    {{- with .Values.annotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: tenantry-cluster-api
subjects:
  - kind: ServiceAccount
    name: tenantry
    namespace: {{ .Release.Namespace | toJson }}
{{- end }}
{{- range .Values.namespaces }}
{{- if and ($.Capabilities.APIVersions.Has "cluster.x-k8s.io/v1beta2") $.Values.rights.install }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: tenantry-cluster-api
  namespace: {{ . | toJson }}
  labels:
    app.kubernetes.io/name: tenantry
    app.kubernetes.io/managed-by: {{ $.Release.Service | toJson }}
    app.kubernetes.io/version: {{ $.Chart.AppVersion | toJson }}
    tenantry.dev/component: manager
    {{- with $.Values.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  annotations:
    tenantry.dev/installation: {{ $.Release.Namespace | toJson }}
    {{- with $.Values.annotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
rules:
  - apiGroups:
      - cluster.x-k8s.io
    resources:
      - clusters
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - tenantry.dev
    resources:
      - tenantrycontrolplanes
      - tenantryclusters
    verbs:
      - list
      - watch
  - apiGroups:
      - tenantry.dev
    resources:
      - tenantrycontrolplanes
    verbs:
      - patch
  - apiGroups:
      - tenantry.dev
    resources:
      - tenantrycontrolplanes/status
      - tenantryclusters/status
    verbs:
      - patch
  - apiGroups:
      - tenantry.dev
    resources:
      - tenantrycontrolplanes/finalizers
    verbs:
      - update
  - apiGroups:
      - tenantry.dev
    resources:
      - virtualclusters
    verbs:
      - create
      - delete
  - apiGroups:
      - tenantry.dev
    resources:
      - virtualclusters
    verbs:
      - escalate
{{- end }}
{{- end }}
{{- range .Values.namespaces }}
{{- if and ($.Capabilities.APIVersions.Has "cluster.x-k8s.io/v1beta2") $.Values.rights.install }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: tenantry-cluster-api
  namespace: {{ . | toJson }}
  labels:
    app.kubernetes.io/name: tenantry
    app.kubernetes.io/managed-by: {{ $.Release.Service | toJson }}
    app.kubernetes.io/version: {{ $.Chart.AppVersion | toJson }}
    tenantry.dev/component: manager
    {{- with $.Values.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  annotations:
    tenantry.dev/installation: {{ $.Release.Namespace | toJson }}
    {{- with $.Values.annotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: tenantry-cluster-api
subjects:
  - kind: ServiceAccount
    name: tenantry
    namespace: {{ $.Release.Namespace | toJson }}
{{- end }}
{{- end }}
