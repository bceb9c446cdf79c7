{{- /* Made by scripts/chart.ts from src/install. Do not edit. */ -}}
{{- if and .Values.nodeServices.enabled (not .Values.namespaces) }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: tenantry-node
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
{{- end }}
{{- if and (and .Values.nodeServices.enabled (not .Values.namespaces)) .Values.rights.install }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: tenantry-node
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
      - ''
    resources:
      - pods
      - services
    verbs:
      - list
      - watch
  - apiGroups:
      - discovery.k8s.io
    resources:
      - endpointslices
    verbs:
      - list
      - watch
{{- end }}
{{- if and (and .Values.nodeServices.enabled (not .Values.namespaces)) .Values.rights.install }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: tenantry-node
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
  name: tenantry-node
subjects:
  - kind: ServiceAccount
    name: tenantry-node
    namespace: {{ .Release.Namespace | toJson }}
{{- end }}
{{- if and .Values.nodeServices.enabled (not .Values.namespaces) }}
---
apiVersion: v1
kind: ResourceQuota
metadata:
  name: tenantry-node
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
spec:
  hard:
    pods: 1M
  scopeSelector:
    matchExpressions:
      - scopeName: PriorityClass
        operator: In
        values:
          - system-node-critical
{{- end }}
{{- if and .Values.nodeServices.enabled (not .Values.namespaces) }}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: tenantry-node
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
spec:
  selector:
    matchLabels:
      tenantry.dev/component: node
  updateStrategy:
    rollingUpdate:
      maxUnavailable: 10%
  template:
    metadata:
      labels:
        app.kubernetes.io/name: tenantry
        tenantry.dev/component: node
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- if not (semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version) }}
      annotations:
        container.apparmor.security.beta.kubernetes.io/node: unconfined
      {{- end }}
    spec:
      serviceAccountName: tenantry-node
      enableServiceLinks: false
      terminationGracePeriodSeconds: 5
      priorityClassName: system-node-critical
      {{- if .Values.nodeServices.nodeSelector }}
      nodeSelector:
        {{- toYaml .Values.nodeServices.nodeSelector | nindent 8 }}
      {{- end }}
      {{- if .Values.nodeServices.tolerations }}
      tolerations:
        {{- toYaml .Values.nodeServices.tolerations | nindent 8 }}
      {{- end }}
      {{- if .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range .Values.image.pullSecrets }}
        - name: {{ . | toJson }}
        {{- end }}
      {{- end }}
      hostPID: true
      containers:
        - name: node
          {{- if .Values.image.digest }}
          image: {{ printf "%s@%s" .Values.image.repository .Values.image.digest | toJson }}
          {{- else }}
          image: {{ printf "%s:%s" .Values.image.repository (default .Chart.AppVersion .Values.image.tag) | toJson }}
          {{- end }}
          imagePullPolicy: {{ .Values.image.pullPolicy | toJson }}
          args:
            - node
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            - name: NODE_OPTIONS
              value: --max-semi-space-size=1
          terminationMessagePolicy: FallbackToLogsOnError
          {{- if .Values.nodeServices.resources }}
          resources:
            {{- toYaml .Values.nodeServices.resources | nindent 12 }}
          {{- end }}
          securityContext:
            runAsUser: 0
            runAsGroup: 0
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
              add:
                - SYS_PTRACE
                - SYS_ADMIN
                - NET_ADMIN
            {{- if semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version }}
            appArmorProfile:
              type: Unconfined
            {{- end }}
            seccompProfile:
              type: RuntimeDefault
          volumeMounts:
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: tmp
          emptyDir: {}
{{- end }}
