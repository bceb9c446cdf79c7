{{- /* Made by scripts/chart.ts from src/install. Do not edit. */ -}}
{{- if and .Values.crd.install .Values.escalationPolicy.enabled (semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version) }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: tenantry-escalation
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
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups:
          - tenantry.dev
        apiVersions:
          - '*'
        operations:
          - CREATE
          - UPDATE
        resources:
          - virtualclusters
          - tenantrycontrolplanes
          - tenantrycontrolplanetemplates
      - apiGroups:
          - cluster.x-k8s.io
        apiVersions:
          - '*'
        operations:
          - CREATE
          - UPDATE
        resources:
          - clusterclasses
  matchConditions:
    - name: spec-changes
      expression: oldObject == null || dyn(object).?spec.orValue({}) != dyn(oldObject).?spec.orValue({})
    - name: user-may-not-escalate
      expression: '!authorizer.group(''tenantry.dev'').resource(''virtualclusters'').namespace(request.namespace).name(request.kind.kind == ''VirtualCluster'' ? dyn(object).metadata.?name.orValue('''') : '''').check(''escalate'').allowed()'
  variables:
    - name: defaults
      expression: {{ include "tenantry.managerDefaults" $ | toJson }}
    - name: isolationDefaults
      expression: variables.defaults.?isolation.orValue({})
    - name: newControlPlane
      expression: 'object == null ? dyn({}) : request.kind.kind == ''TenantryControlPlane'' ? dyn(object).?spec.orValue({}) : request.kind.kind == ''TenantryControlPlaneTemplate'' ? dyn(object).?spec.?template.?spec.orValue({}) : request.kind.kind == ''VirtualCluster'' ? dyn({''virtualCluster'': dyn(object).?spec.orValue({})}) : dyn({})'
    - name: oldControlPlane
      expression: 'oldObject == null ? dyn({}) : request.kind.kind == ''TenantryControlPlane'' ? dyn(oldObject).?spec.orValue({}) : request.kind.kind == ''TenantryControlPlaneTemplate'' ? dyn(oldObject).?spec.?template.?spec.orValue({}) : request.kind.kind == ''VirtualCluster'' ? dyn({''virtualCluster'': dyn(oldObject).?spec.orValue({})}) : dyn({})'
    - name: defaultSpec
      expression: dyn({})
    - name: defaultIsolation
      expression: variables.defaultSpec.?isolation.orValue({})
    - name: defaultProfile
      expression: variables.defaultIsolation.?profile.or(variables.isolationDefaults.?profile).orValue('shared')
    - name: defaultPodSecurity
      expression: '{''privileged'': 0, ''baseline'': 1, ''restricted'': 2}[ has(variables.defaultIsolation.podSecurity) ? variables.defaultIsolation.podSecurity : has(variables.isolationDefaults.podSecurity) && variables.defaultProfile == variables.defaultProfile ? variables.isolationDefaults.podSecurity : variables.defaultProfile == ''trusted'' ? ''privileged'' : variables.isolationDefaults.?podSecurity.orValue('''') == ''restricted'' ? ''restricted'' : ''baseline'']'
    - name: defaultRuntimeClass
      expression: 'variables.defaultIsolation.?runtimeClass.orValue(variables.defaultProfile == ''sandboxed'' ? variables.defaults.sandboxClass : '''')'
    - name: defaultRuntimeClasses
      expression: 'variables.defaultIsolation.?runtimeClasses.orValue([variables.defaultProfile == ''sandboxed'' ? variables.defaultRuntimeClass : ''(rules)''])'
    - name: defaultNodeSelector
      expression: 'variables.defaultIsolation.?nodeSelector.orValue(variables.defaultProfile == ''dedicated'' ? {''tenantry.dev/virtual-cluster'': ''(own)''} : {})'
    - name: defaultNetwork
      expression: 'variables.defaultIsolation.?networkPolicy.or(variables.isolationDefaults.?networkPolicy).orValue({''enabled'': variables.defaultProfile in [''sandboxed'', ''dedicated'']})'
    - name: defaultPublicEgress
      expression: variables.defaultNetwork.?publicEgress.orValue({})
    - name: defaultQuota
      expression: variables.defaultIsolation.?quota.or(variables.isolationDefaults.?quota).orValue({})
    - name: defaultLimits
      expression: variables.defaultIsolation.?limits.or(variables.isolationDefaults.?limits).orValue([])
    - name: oldSpec
      expression: variables.oldControlPlane.?virtualCluster.orValue({})
    - name: oldIsolation
      expression: variables.oldSpec.?isolation.orValue({})
    - name: oldProfile
      expression: variables.oldIsolation.?profile.or(variables.isolationDefaults.?profile).orValue('shared')
    - name: oldPodSecurity
      expression: '{''privileged'': 0, ''baseline'': 1, ''restricted'': 2}[ has(variables.oldIsolation.podSecurity) ? variables.oldIsolation.podSecurity : has(variables.isolationDefaults.podSecurity) && variables.oldProfile == variables.defaultProfile ? variables.isolationDefaults.podSecurity : variables.oldProfile == ''trusted'' ? ''privileged'' : variables.isolationDefaults.?podSecurity.orValue('''') == ''restricted'' ? ''restricted'' : ''baseline'']'
    - name: oldRuntimeClass
      expression: 'variables.oldIsolation.?runtimeClass.orValue(variables.oldProfile == ''sandboxed'' ? variables.defaults.sandboxClass : '''')'
    - name: oldRuntimeClasses
      expression: 'variables.oldIsolation.?runtimeClasses.orValue([variables.oldProfile == ''sandboxed'' ? variables.oldRuntimeClass : ''(rules)''])'
    - name: oldNodeSelector
      expression: 'variables.oldIsolation.?nodeSelector.orValue(variables.oldProfile == ''dedicated'' ? {''tenantry.dev/virtual-cluster'': ''(own)''} : {})'
    - name: oldNetwork
      expression: 'variables.oldIsolation.?networkPolicy.or(variables.isolationDefaults.?networkPolicy).orValue({''enabled'': variables.oldProfile in [''sandboxed'', ''dedicated'']})'
    - name: oldPublicEgress
      expression: variables.oldNetwork.?publicEgress.orValue({})
    - name: oldQuota
      expression: variables.oldIsolation.?quota.or(variables.isolationDefaults.?quota).orValue({})
    - name: oldLimits
      expression: variables.oldIsolation.?limits.or(variables.isolationDefaults.?limits).orValue([])
    - name: newSpec
      expression: variables.newControlPlane.?virtualCluster.orValue({})
    - name: newIsolation
      expression: variables.newSpec.?isolation.orValue({})
    - name: newProfile
      expression: variables.newIsolation.?profile.or(variables.isolationDefaults.?profile).orValue('shared')
    - name: newPodSecurity
      expression: '{''privileged'': 0, ''baseline'': 1, ''restricted'': 2}[ has(variables.newIsolation.podSecurity) ? variables.newIsolation.podSecurity : has(variables.isolationDefaults.podSecurity) && variables.newProfile == variables.defaultProfile ? variables.isolationDefaults.podSecurity : variables.newProfile == ''trusted'' ? ''privileged'' : variables.isolationDefaults.?podSecurity.orValue('''') == ''restricted'' ? ''restricted'' : ''baseline'']'
    - name: newRuntimeClass
      expression: 'variables.newIsolation.?runtimeClass.orValue(variables.newProfile == ''sandboxed'' ? variables.defaults.sandboxClass : '''')'
    - name: newRuntimeClasses
      expression: 'variables.newIsolation.?runtimeClasses.orValue([variables.newProfile == ''sandboxed'' ? variables.newRuntimeClass : ''(rules)''])'
    - name: newNodeSelector
      expression: 'variables.newIsolation.?nodeSelector.orValue(variables.newProfile == ''dedicated'' ? {''tenantry.dev/virtual-cluster'': ''(own)''} : {})'
    - name: newNetwork
      expression: 'variables.newIsolation.?networkPolicy.or(variables.isolationDefaults.?networkPolicy).orValue({''enabled'': variables.newProfile in [''sandboxed'', ''dedicated'']})'
    - name: newPublicEgress
      expression: variables.newNetwork.?publicEgress.orValue({})
    - name: newQuota
      expression: variables.newIsolation.?quota.or(variables.isolationDefaults.?quota).orValue({})
    - name: newLimits
      expression: variables.newIsolation.?limits.or(variables.isolationDefaults.?limits).orValue([])
    - name: weakerThanDefault
      expression: '((has(variables.defaults.isolation) || variables.newIsolation == variables.defaultIsolation) ? [] : [''isolation'']) + ((variables.newPodSecurity >= variables.defaultPodSecurity) ? [] : [''isolation.podSecurity'']) + (( variables.newRuntimeClass == variables.defaultRuntimeClass || variables.defaultRuntimeClass == '''' && variables.newRuntimeClass != '''' && variables.newRuntimeClass == variables.defaults.sandboxClass) ? [] : [''isolation.runtimeClass'']) + (( variables.newRuntimeClasses.all(c, c in variables.defaultRuntimeClasses || c == variables.defaultRuntimeClass || c != '''' && c == variables.defaults.sandboxClass)) ? [] : [''isolation.runtimeClasses'']) + (( variables.defaultNodeSelector.all(k, k in variables.newNodeSelector && variables.newNodeSelector[k] == variables.defaultNodeSelector[k])) ? [] : [''isolation.nodeSelector'']) + ((variables.newIsolation.?tolerations.orValue([]).all(x, x in variables.defaultIsolation.?tolerations.orValue([]))) ? [] : [''isolation.tolerations'']) + (( !variables.defaultNetwork.?enabled.orValue(true) || variables.newNetwork.?enabled.orValue(true) && variables.newNetwork.?ingress.orValue([]).all(x, x in variables.defaultNetwork.?ingress.orValue([])) && variables.newNetwork.?egress.orValue([]).all(x, x in variables.defaultNetwork.?egress.orValue([])) && (!variables.newPublicEgress.?enabled.orValue(true) || variables.defaultPublicEgress.?enabled.orValue(true) && (!has(variables.defaultPublicEgress.cidr) || variables.newPublicEgress.?cidr.orValue('''') == variables.defaultPublicEgress.cidr) && variables.defaultPublicEgress.?except.orValue([''(private)'']).all(x, x in variables.newPublicEgress.?except.orValue([''(private)''])))) ? [] : [''isolation.networkPolicy''])'
    - name: weakerThanOld
      expression: '((has(variables.defaults.isolation) || variables.newIsolation == variables.oldIsolation) ? [] : [''isolation'']) + ((variables.newPodSecurity >= variables.oldPodSecurity) ? [] : [''isolation.podSecurity'']) + (( variables.newRuntimeClass == variables.oldRuntimeClass || variables.oldRuntimeClass == '''' && variables.newRuntimeClass != '''' && variables.newRuntimeClass == variables.defaults.sandboxClass) ? [] : [''isolation.runtimeClass'']) + (( variables.newRuntimeClasses.all(c, c in variables.oldRuntimeClasses || c == variables.oldRuntimeClass || c != '''' && c == variables.defaults.sandboxClass)) ? [] : [''isolation.runtimeClasses'']) + (( variables.oldNodeSelector.all(k, k in variables.newNodeSelector && variables.newNodeSelector[k] == variables.oldNodeSelector[k])) ? [] : [''isolation.nodeSelector'']) + ((variables.newIsolation.?tolerations.orValue([]).all(x, x in variables.oldIsolation.?tolerations.orValue([]))) ? [] : [''isolation.tolerations'']) + (( !variables.oldNetwork.?enabled.orValue(true) || variables.newNetwork.?enabled.orValue(true) && variables.newNetwork.?ingress.orValue([]).all(x, x in variables.oldNetwork.?ingress.orValue([])) && variables.newNetwork.?egress.orValue([]).all(x, x in variables.oldNetwork.?egress.orValue([])) && (!variables.newPublicEgress.?enabled.orValue(true) || variables.oldPublicEgress.?enabled.orValue(true) && (!has(variables.oldPublicEgress.cidr) || variables.newPublicEgress.?cidr.orValue('''') == variables.oldPublicEgress.cidr) && variables.oldPublicEgress.?except.orValue([''(private)'']).all(x, x in variables.newPublicEgress.?except.orValue([''(private)''])))) ? [] : [''isolation.networkPolicy''])'
    - name: escalatingFields
      expression: '(size(variables.weakerThanDefault) == 0 || size(variables.weakerThanOld) == 0 ? [] : (variables.newProfile == variables.oldProfile ? [] : [''isolation.profile'']) + variables.weakerThanOld) + (( variables.defaultQuota.all(k, [variables.defaultQuota, variables.oldQuota].exists(b, !(k in b) || k in variables.newQuota && [string(variables.newQuota[k]), string(b[k])].all(q, q.matches(''^[0-9.]{1,32}([a-zA-Z]{1,2}|[eE][-+]?[0-9]{1,2})?$'') && isQuantity(q)) && quantity(string(variables.newQuota[k])).compareTo(quantity(string(b[k]))) <= 0))) ? [] : [''isolation.quota'']) + ((variables.defaultLimits.all(d, d.?min.orValue({}).all(k, [variables.defaultLimits, variables.oldLimits].exists(base, base.all(b, !(b.type == d.type && k in b.?min.orValue({})) || variables.newLimits.exists(n, n.type == d.type && k in n.?min.orValue({}) && [string(b.min[k]), string(n.min[k])].all(q, q.matches(''^[0-9.]{1,32}([a-zA-Z]{1,2}|[eE][-+]?[0-9]{1,2})?$'') && isQuantity(q)) && quantity(string(b.min[k])).compareTo(quantity(string(n.min[k]))) <= 0))))) && variables.defaultLimits.all(d, d.?max.orValue({}).all(k, [variables.defaultLimits, variables.oldLimits].exists(base, base.all(b, !(b.type == d.type && k in b.?max.orValue({})) || variables.newLimits.exists(n, n.type == d.type && k in n.?max.orValue({}) && [string(n.max[k]), string(b.max[k])].all(q, q.matches(''^[0-9.]{1,32}([a-zA-Z]{1,2}|[eE][-+]?[0-9]{1,2})?$'') && isQuantity(q)) && quantity(string(n.max[k])).compareTo(quantity(string(b.max[k]))) <= 0))))) && variables.defaultLimits.all(d, d.?maxLimitRequestRatio.orValue({}).all(k, [variables.defaultLimits, variables.oldLimits].exists(base, base.all(b, !(b.type == d.type && k in b.?maxLimitRequestRatio.orValue({})) || variables.newLimits.exists(n, n.type == d.type && k in n.?maxLimitRequestRatio.orValue({}) && [string(n.maxLimitRequestRatio[k]), string(b.maxLimitRequestRatio[k])].all(q, q.matches(''^[0-9.]{1,32}([a-zA-Z]{1,2}|[eE][-+]?[0-9]{1,2})?$'') && isQuantity(q)) && quantity(string(n.maxLimitRequestRatio[k])).compareTo(quantity(string(b.maxLimitRequestRatio[k]))) <= 0)))))) ? [] : [''isolation.limits'']) + ((variables.newSpec.?weight.orValue(1) <= variables.oldSpec.?weight.orValue(1)) ? [] : [''weight'']) + ((( [string(variables.newSpec.?storeLimit.orValue(variables.defaults.storeLimit)), string(variables.defaultSpec.?storeLimit.orValue(variables.defaults.storeLimit))].all(q, q.matches(''^[0-9.]{1,32}([a-zA-Z]{1,2}|[eE][-+]?[0-9]{1,2})?$'') && isQuantity(q)) && quantity(string(variables.newSpec.?storeLimit.orValue(variables.defaults.storeLimit))).compareTo(quantity(string(variables.defaultSpec.?storeLimit.orValue(variables.defaults.storeLimit)))) <= 0) || ( [string(variables.newSpec.?storeLimit.orValue(variables.defaults.storeLimit)), string(variables.oldSpec.?storeLimit.orValue(variables.defaults.storeLimit))].all(q, q.matches(''^[0-9.]{1,32}([a-zA-Z]{1,2}|[eE][-+]?[0-9]{1,2})?$'') && isQuantity(q)) && quantity(string(variables.newSpec.?storeLimit.orValue(variables.defaults.storeLimit))).compareTo(quantity(string(variables.oldSpec.?storeLimit.orValue(variables.defaults.storeLimit)))) <= 0)) ? [] : [''storeLimit'']) + ((variables.newSpec.?nodeView.orValue('''') != ''all'' || variables.oldSpec.?nodeView.orValue('''') == ''all'') ? [] : [''nodeView''])'
  validations:
    - expression: size(variables.escalatingFields) == 0
      message: the spec is weaker or larger than the defaults of the Tenantry manager allow. Keep to the defaults, or ask a cluster administrator for the verb "escalate" on virtualclusters.tenantry.dev in this namespace
      reason: Forbidden
      messageExpression: 'variables.escalatingFields.map(f, string(f)).join('', '') + '': weaker or larger than the defaults of the Tenantry manager allow. Keep to the defaults, or ask a cluster administrator for the verb "escalate" on virtualclusters.tenantry.dev in this namespace'''
    - expression: '!variables.newSpec.?expose.?loadBalancer.hasValue() || variables.oldSpec.?expose.?loadBalancer.hasValue() && variables.oldSpec.?expose.?loadBalancer.value() == variables.newSpec.?expose.?loadBalancer.value() || authorizer.group('''').resource(''services'').namespace(request.namespace).name('''').check(''create'').allowed()'
      message: expose.loadBalancer needs permission to create services in this namespace. Remove the field, or ask a cluster administrator for the verb "escalate" on virtualclusters.tenantry.dev in this namespace
      reason: Forbidden
    - expression: '!variables.newSpec.?expose.?nodePort.hasValue() || variables.oldSpec.?expose.?nodePort.hasValue() && variables.oldSpec.?expose.?nodePort.value() == variables.newSpec.?expose.?nodePort.value() || authorizer.group('''').resource(''services'').namespace(request.namespace).name('''').check(''create'').allowed()'
      message: expose.nodePort needs permission to create services in this namespace. Remove the field, or ask a cluster administrator for the verb "escalate" on virtualclusters.tenantry.dev in this namespace
      reason: Forbidden
    - expression: '!variables.newSpec.?expose.?ingress.hasValue() || variables.oldSpec.?expose.?ingress.hasValue() && variables.oldSpec.?expose.?ingress.value() == variables.newSpec.?expose.?ingress.value() || authorizer.group(''networking.k8s.io'').resource(''ingresses'').namespace(request.namespace).name('''').check(''create'').allowed()'
      message: expose.ingress needs permission to create ingresses in this namespace. Remove the field, or ask a cluster administrator for the verb "escalate" on virtualclusters.tenantry.dev in this namespace
      reason: Forbidden
    - expression: '!variables.newSpec.?expose.?gateway.hasValue() || variables.oldSpec.?expose.?gateway.hasValue() && variables.oldSpec.?expose.?gateway.value() == variables.newSpec.?expose.?gateway.value() || authorizer.group(''gateway.networking.k8s.io'').resource(''tlsroutes'').namespace(request.namespace).name('''').check(''create'').allowed()'
      message: expose.gateway needs permission to create tlsroutes in this namespace. Remove the field, or ask a cluster administrator for the verb "escalate" on virtualclusters.tenantry.dev in this namespace
      reason: Forbidden
    - expression: variables.newControlPlane.?host.?kubeconfigSecret.orValue('') == '' || variables.newControlPlane.?host.?kubeconfigSecret.orValue('') == variables.oldControlPlane.?host.?kubeconfigSecret.orValue('') || authorizer.group('').resource('secrets').namespace(request.namespace).name(variables.newControlPlane.?host.?kubeconfigSecret.orValue('')).check('get').allowed()
      message: host.kubeconfigSecret needs permission to get that Secret. Remove the field, or ask a cluster administrator for the verb "escalate" on virtualclusters.tenantry.dev in this namespace
      reason: Forbidden
    - expression: request.kind.kind != 'ClusterClass' || !( dyn(object).?spec.?patches.orValue([]).exists(p, p.?definitions.orValue([]).exists(d, d.?selector.?kind.orValue('') == 'TenantryControlPlaneTemplate') || has(p.external) && [dyn(object).spec.?controlPlane.orValue({}), dyn(object).spec.?infrastructure.orValue({})] .exists(c, c.?templateRef.or(c.?ref).orValue({}).?kind.orValue('') == 'TenantryControlPlaneTemplate'))) || oldObject != null && dyn(object).?spec.?patches.orValue([]) == dyn(oldObject).?spec.?patches.orValue([]) && ( dyn(oldObject).?spec.?patches.orValue([]).exists(p, p.?definitions.orValue([]).exists(d, d.?selector.?kind.orValue('') == 'TenantryControlPlaneTemplate') || has(p.external) && [dyn(oldObject).spec.?controlPlane.orValue({}), dyn(oldObject).spec.?infrastructure.orValue({})] .exists(c, c.?templateRef.or(c.?ref).orValue({}).?kind.orValue('') == 'TenantryControlPlaneTemplate')))
      message: spec.patches can change the isolation of a TenantryControlPlaneTemplate. Remove these patches, or ask a cluster administrator for the verb "escalate" on virtualclusters.tenantry.dev in this namespace
      reason: Forbidden
{{- end }}
{{- if and .Values.crd.install .Values.escalationPolicy.enabled (semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version) }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: tenantry-escalation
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
  policyName: tenantry-escalation
  validationActions:
    - Deny
{{- end }}
