# A metrics server, which serves its API through the aggregation layer.
apiVersion: v1
kind: ServiceAccount
metadata:
  labels: { k8s-app: measures }
  name: measures
  namespace: kube-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    k8s-app: measures
    rbac.authorization.k8s.io/aggregate-to-view: 'true'
  name: system:aggregated-measures-reader
rules:
  - apiGroups: [measures.example.com]
    resources: [pods, nodes]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels: { k8s-app: measures }
  name: measures-auth-reader
  namespace: kube-system
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: extension-apiserver-authentication-reader }
subjects:
  - { kind: ServiceAccount, name: measures, namespace: kube-system }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  labels: { k8s-app: measures }
  name: measures:system:auth-delegator
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: system:auth-delegator }
subjects:
  - { kind: ServiceAccount, name: measures, namespace: kube-system }
---
apiVersion: v1
kind: Service
metadata:
  labels: { k8s-app: measures }
  name: measures
  namespace: kube-system
spec:
  ports: [{ name: https, port: 443, protocol: TCP, targetPort: https }]
  selector: { k8s-app: measures }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels: { k8s-app: measures }
  name: measures
  namespace: kube-system
spec:
  selector: { matchLabels: { k8s-app: measures } }
  strategy: { rollingUpdate: { maxUnavailable: 0 } }
  template:
    metadata:
      labels: { k8s-app: measures }
    spec:
      priorityClassName: system-cluster-critical
      serviceAccountName: measures
      containers:
        - name: measures
          image: registry.example/measures/server:v1.0.0
          args: [--cert-dir=/tmp, --secure-port=10250, --metric-resolution=15s]
          ports: [{ containerPort: 10250, name: https, protocol: TCP }]
          startupProbe:
            failureThreshold: 3
            httpGet: { path: /livez, port: https, scheme: HTTPS }
          volumeMounts: [{ mountPath: /tmp, name: tmp-dir }]
      volumes: [{ emptyDir: {}, name: tmp-dir }]
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata:
  labels: { k8s-app: measures }
  name: v1beta1.measures.example.com
spec:
  group: measures.example.com
  groupPriorityMinimum: 100
  insecureSkipTLSVerify: true
  service: { name: measures, namespace: kube-system }
  version: v1beta1
  versionPriority: 100
