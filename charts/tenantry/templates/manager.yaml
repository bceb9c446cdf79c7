{{- /* Made by scripts/chart.ts from src/install. Do not edit. */ -}}
{{- if and .Values.persistence.enabled (not .Values.persistence.existingClaim) }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: tenantry-data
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
    helm.sh/resource-policy: keep
    {{- with .Values.annotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  accessModes:
    - {{ .Values.persistence.accessMode | toJson }}
  resources:
    requests:
      storage: {{ .Values.persistence.size | toJson }}
  {{- if .Values.persistence.storageClass }}
  storageClassName: {{ .Values.persistence.storageClass | toJson }}
  {{- end }}
{{- end }}
---
apiVersion: v1
kind: Service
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
spec:
  clusterIP: None
  selector:
    tenantry.dev/component: manager
  publishNotReadyAddresses: true
  ports:
    - name: metrics
      port: 8443
      targetPort: metrics
{{- if .Values.podDisruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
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
spec:
  maxUnavailable: {{ .Values.podDisruptionBudget.maxUnavailable | toJson }}
  selector:
    matchLabels:
      tenantry.dev/component: manager
  unhealthyPodEvictionPolicy: AlwaysAllow
{{- end }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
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
spec:
  podSelector:
    matchLabels:
      tenantry.dev/component: manager
  policyTypes:
    - Ingress
    - Egress
  ingress:
    - ports:
        - protocol: TCP
          port: 1024
          endPort: 65535
        - protocol: UDP
          port: 1024
          endPort: 65535
  egress:
    - {}
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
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
spec:
  replicas: 1
  serviceName: tenantry-manager
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      tenantry.dev/component: manager
  template:
    metadata:
      labels:
        app.kubernetes.io/name: tenantry
        tenantry.dev/component: manager
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        kubectl.kubernetes.io/default-container: manager
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: tenantry
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds | toJson }}
      {{- if .Values.priorityClassName }}
      priorityClassName: {{ .Values.priorityClassName | toJson }}
      {{- end }}
      {{- if .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml .Values.nodeSelector | nindent 8 }}
      {{- end }}
      {{- if .Values.tolerations }}
      tolerations:
        {{- toYaml .Values.tolerations | nindent 8 }}
      {{- end }}
      {{- if .Values.affinity }}
      affinity:
        {{- toYaml .Values.affinity | nindent 8 }}
      {{- end }}
      {{- if .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range .Values.image.pullSecrets }}
        - name: {{ . | toJson }}
        {{- end }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
        {{- if and .Values.fsGroup (not (.Capabilities.APIVersions.Has "security.openshift.io/v1")) }}
        fsGroup: {{ .Values.fsGroup | toJson }}
        {{- end }}
        {{- if and .Values.fsGroup (not (.Capabilities.APIVersions.Has "security.openshift.io/v1")) }}
        fsGroupChangePolicy: OnRootMismatch
        {{- end }}
      containers:
        - name: manager
          {{- if .Values.image.digest }}
          image: {{ printf "%s@%s" .Values.image.repository .Values.image.digest | toJson }}
          {{- else }}
          image: {{ printf "%s:%s" .Values.image.repository (default .Chart.AppVersion .Values.image.tag) | toJson }}
          {{- end }}
          imagePullPolicy: {{ .Values.image.pullPolicy | toJson }}
          args:
            - manager
            {{- range .Values.namespaces }}
            - {{ printf "--namespace=%s" . | toJson }}
            {{- end }}
            {{- if and .Values.nodeServices.enabled (not .Values.namespaces) }}
            - --service-gate
            {{- end }}
            {{- if and .Values.nodeServices.enabled (not .Values.namespaces) }}
            {{- if .Values.image.digest }}
            - {{ printf "%s@%s" .Values.image.repository .Values.image.digest | toJson }}
            {{- else }}
            - {{ printf "%s:%s" .Values.image.repository (default .Chart.AppVersion .Values.image.tag) | toJson }}
            {{- end }}
            {{- end }}
            - --store-limit
            - {{ .Values.storeLimit | toJson }}
            {{- if not .Values.escalationPolicy.enabled }}
            - --no-escalation-policy
            {{- end }}
            {{- if .Values.dnsPortRange }}
            - {{ printf "--dns-port-range=%s" .Values.dnsPortRange | toJson }}
            {{- end }}
            {{- with .Values.extraArgs }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          env:
            - name: POD_IPS
              valueFrom:
                fieldRef:
                  fieldPath: status.podIPs
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            {{- if .Values.metrics.tokenSecret }}
            - name: TENANTRY_METRICS_TOKEN
              valueFrom:
                secretKeyRef:
                  name: {{ .Values.metrics.tokenSecret | toJson }}
                  key: token
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - name: probes
              containerPort: 8081
            - name: metrics
              containerPort: 8443
          startupProbe:
            httpGet:
              path: /startupz
              port: probes
            timeoutSeconds: 5
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet:
              path: /livez
              port: probes
            timeoutSeconds: 5
            periodSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: probes
            timeoutSeconds: 5
            periodSeconds: 5
            failureThreshold: 2
          terminationMessagePolicy: FallbackToLogsOnError
          {{- if .Values.resources }}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          {{- end }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
          volumeMounts:
            - name: data
              mountPath: /data
            - name: tmp
              mountPath: /tmp
      volumes:
        {{- if .Values.persistence.enabled }}
        - name: data
          persistentVolumeClaim:
            claimName: {{ default "tenantry-data" .Values.persistence.existingClaim | toJson }}
        {{- else }}
        - name: data
          emptyDir: {}
        {{- end }}
        - name: tmp
          emptyDir: {}
{{- if .Values.serviceMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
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
spec:
  selector:
    matchLabels:
      tenantry.dev/component: manager
  endpoints:
    - port: metrics
      scheme: https
      interval: {{ .Values.serviceMonitor.interval | toJson }}
      {{- if .Values.metrics.tokenSecret }}
      authorization:
        credentials:
          name: {{ .Values.metrics.tokenSecret | toJson }}
          key: token
      {{- end }}
      {{- if not .Values.metrics.tokenSecret }}
      bearerTokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token
      {{- end }}
      tlsConfig:
        insecureSkipVerify: true
{{- end }}
