{{- /* Made by scripts/chart.ts from src/install. Do not edit. */ -}}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: tenantry
  namespace: {{ .Release.Namespace | toJson }}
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
{{- if and .Values.rights.install (not .Values.namespaces) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: tenantry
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
      - tenantry.dev
    resources:
      - virtualclusters
    verbs:
      - get
      - list
      - watch
      - patch
  - apiGroups:
      - tenantry.dev
    resources:
      - virtualclusters/status
    verbs:
      - patch
  - apiGroups:
      - tenantry.dev
    resources:
      - virtualclusters/finalizers
    verbs:
      - update
  - apiGroups:
      - coordination.k8s.io
    resources:
      - leases
    resourceNames:
      - tenantry-manager
    verbs:
      - get
  - apiGroups:
      - apiextensions.k8s.io
    resources:
      - customresourcedefinitions
    resourceNames:
      - virtualclusters.tenantry.dev
      - gatewayclasses.gateway.networking.k8s.io
      - gateways.gateway.networking.k8s.io
      - httproutes.gateway.networking.k8s.io
      - grpcroutes.gateway.networking.k8s.io
      - tlsroutes.gateway.networking.k8s.io
      - tcproutes.gateway.networking.k8s.io
      - referencegrants.gateway.networking.k8s.io
      - volumesnapshots.snapshot.storage.k8s.io
      - volumesnapshotclasses.snapshot.storage.k8s.io
      - volumesnapshotcontents.snapshot.storage.k8s.io
    verbs:
      - get
  - apiGroups:
      - admissionregistration.k8s.io
    resources:
      - validatingadmissionpolicies
      - validatingadmissionpolicybindings
    resourceNames:
      - tenantry-escalation
    verbs:
      - get
  - apiGroups:
      - ''
    resources:
      - pods
      - services
      - configmaps
      - secrets
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - ''
    resources:
      - pods/status
    verbs:
      - patch
  - apiGroups:
      - ''
    resources:
      - pods/ephemeralcontainers
      - pods/resize
    verbs:
      - patch
  - apiGroups:
      - ''
    resources:
      - namespaces
    verbs:
      - get
  - apiGroups:
      - ''
    resources:
      - namespaces
    verbs:
      - list
      - watch
      - create
      - delete
  - apiGroups:
      - ''
    resources:
      - serviceaccounts
    verbs:
      - list
      - watch
      - create
      - delete
  - apiGroups:
      - ''
    resources:
      - resourcequotas
      - limitranges
    verbs:
      - list
  - apiGroups:
      - rbac.authorization.k8s.io
    resources:
      - rolebindings
    verbs:
      - list
  - apiGroups:
      - ''
    resources:
      - nodes
    verbs:
      - list
      - watch
  - apiGroups:
      - networking.k8s.io
    resources:
      - networkpolicies
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - policy
    resources:
      - poddisruptionbudgets
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - ''
    resources:
      - persistentvolumeclaims
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - ''
    resources:
      - persistentvolumes
    verbs:
      - get
      - patch
  - apiGroups:
      - storage.k8s.io
    resources:
      - storageclasses
      - volumeattributesclasses
    verbs:
      - list
      - watch
  - apiGroups:
      - resource.k8s.io
    resources:
      - resourceclaims
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - resource.k8s.io
    resources:
      - deviceclasses
    verbs:
      - list
      - watch
  - apiGroups:
      - snapshot.storage.k8s.io
    resources:
      - volumesnapshots
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - snapshot.storage.k8s.io
    resources:
      - volumesnapshotclasses
    verbs:
      - list
      - watch
  - apiGroups:
      - ''
    resources:
      - events
    verbs:
      - list
      - watch
      - create
      - patch
  - apiGroups:
      - networking.k8s.io
    resources:
      - servicecidrs
    verbs:
      - list
      - watch
  - apiGroups:
      - ''
    resources:
      - pods/log
    verbs:
      - get
  - apiGroups:
      - ''
    resources:
      - pods/exec
      - pods/attach
      - pods/portforward
    verbs:
      - get
      - create
  - apiGroups:
      - discovery.k8s.io
    resources:
      - endpointslices
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - discovery.k8s.io
    resources:
      - endpointslices/restricted
    verbs:
      - create
  - apiGroups:
      - networking.k8s.io
    resources:
      - ingresses
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - node.k8s.io
    resources:
      - runtimeclasses
    verbs:
      - list
      - watch
  - apiGroups:
      - scheduling.k8s.io
    resources:
      - priorityclasses
    verbs:
      - list
      - watch
  - apiGroups:
      - networking.k8s.io
    resources:
      - ingressclasses
    verbs:
      - list
      - watch
  - apiGroups:
      - gateway.networking.k8s.io
    resources:
      - gateways
      - httproutes
      - grpcroutes
      - tlsroutes
      - tcproutes
      - referencegrants
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - gateway.networking.k8s.io
    resources:
      - gatewayclasses
    verbs:
      - list
      - watch
  - apiGroups:
      - metrics.k8s.io
    resources:
      - pods
    verbs:
      - list
  - apiGroups:
      - metrics.k8s.io
    resources:
      - nodes
    verbs:
      - list
  - apiGroups:
      - authentication.k8s.io
    resources:
      - tokenreviews
    verbs:
      - create
  - apiGroups:
      - authorization.k8s.io
    resources:
      - subjectaccessreviews
    verbs:
      - create
{{- end }}
{{- if and .Values.rights.install (not .Values.namespaces) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: tenantry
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
  name: tenantry
subjects:
  - kind: ServiceAccount
    name: tenantry
    namespace: {{ .Release.Namespace | toJson }}
{{- end }}
{{- range .Values.namespaces }}
{{- if $.Values.rights.install }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: tenantry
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
      - tenantry.dev
    resources:
      - virtualclusters
    verbs:
      - get
      - list
      - watch
      - patch
  - apiGroups:
      - tenantry.dev
    resources:
      - virtualclusters/status
    verbs:
      - patch
  - apiGroups:
      - tenantry.dev
    resources:
      - virtualclusters/finalizers
    verbs:
      - update
  - apiGroups:
      - ''
    resources:
      - pods
      - services
      - configmaps
      - secrets
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - ''
    resources:
      - pods/status
    verbs:
      - patch
  - apiGroups:
      - ''
    resources:
      - pods/ephemeralcontainers
      - pods/resize
    verbs:
      - patch
  - apiGroups:
      - ''
    resources:
      - namespaces
    verbs:
      - get
  - apiGroups:
      - ''
    resources:
      - serviceaccounts
    verbs:
      - list
      - watch
      - create
      - delete
  - apiGroups:
      - networking.k8s.io
    resources:
      - networkpolicies
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - policy
    resources:
      - poddisruptionbudgets
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - ''
    resources:
      - persistentvolumeclaims
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - resource.k8s.io
    resources:
      - resourceclaims
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - snapshot.storage.k8s.io
    resources:
      - volumesnapshots
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - ''
    resources:
      - events
    verbs:
      - list
      - watch
      - create
      - patch
  - apiGroups:
      - ''
    resources:
      - pods/log
    verbs:
      - get
  - apiGroups:
      - ''
    resources:
      - pods/exec
      - pods/attach
      - pods/portforward
    verbs:
      - get
      - create
  - apiGroups:
      - discovery.k8s.io
    resources:
      - endpointslices
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - discovery.k8s.io
    resources:
      - endpointslices/restricted
    verbs:
      - create
  - apiGroups:
      - networking.k8s.io
    resources:
      - ingresses
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - gateway.networking.k8s.io
    resources:
      - gateways
      - httproutes
      - grpcroutes
      - tlsroutes
      - tcproutes
      - referencegrants
    verbs:
      - get
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - metrics.k8s.io
    resources:
      - pods
    verbs:
      - list
  - apiGroups:
      - coordination.k8s.io
    resources:
      - leases
    verbs:
      - create
  - apiGroups:
      - coordination.k8s.io
    resources:
      - leases
    resourceNames:
      - tenantry-manager
    verbs:
      - get
      - patch
{{- end }}
{{- end }}
{{- range .Values.namespaces }}
{{- if $.Values.rights.install }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: tenantry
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
  name: tenantry
subjects:
  - kind: ServiceAccount
    name: tenantry
    namespace: {{ $.Release.Namespace | toJson }}
{{- end }}
{{- end }}
{{- if and .Values.rights.install (not .Values.namespaces) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: tenantry-manager
  namespace: {{ .Release.Namespace | toJson }}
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
      - coordination.k8s.io
    resources:
      - leases
    verbs:
      - create
  - apiGroups:
      - coordination.k8s.io
    resources:
      - leases
    resourceNames:
      - tenantry-manager
    verbs:
      - get
      - patch
{{- end }}
{{- if and .Values.rights.install (not .Values.namespaces) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: tenantry-manager
  namespace: {{ .Release.Namespace | toJson }}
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
  kind: Role
  name: tenantry-manager
subjects:
  - kind: ServiceAccount
    name: tenantry
    namespace: {{ .Release.Namespace | toJson }}
{{- end }}
