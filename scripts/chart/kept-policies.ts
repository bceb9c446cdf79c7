/**
 * The template for the two upgrades in which `helm.sh/resource-policy` on the CRD's admission policies is not enough. On an
 * upgrade, Helm reads that annotation from the live object.
 *
 * - With `crd.install=false`, the policies of an earlier chart lack the annotation. They stay in the release once more,
 *   with their live spec, to get it.
 * - With `escalationPolicy.enabled=false`, the annotation would keep them. A hook of the same name replaces each, and is
 *   deleted at once.
 *
 * `lookup` fails without permission, so it runs only for an installation that has cluster-scoped objects.
 */
import { DELETION_POLICY_NAME } from '../../src/manager/escalation/deletion-policy.ts'
import { FORK_POLICY_NAME } from '../../src/manager/escalation/fork-policy.ts'
import {
  BINDINGS,
  POLICIES,
  POLICY_API_VERSION,
  POLICY_MINOR_VERSION,
  POLICY_NAME,
} from '../../src/manager/escalation/policy.ts'

export const KEPT_POLICIES = `{{- $isWanted := .Values.escalationPolicy.enabled }}
{{- $isClusterWide := and .Values.rbac.create .Values.rights.install (not .Values.namespaces) }}
{{- $isLeftOut := ternary (not $isWanted) $isClusterWide .Values.crd.install }}
{{- if and .Release.IsUpgrade $isLeftOut (semverCompare ">=1.${POLICY_MINOR_VERSION}.0-0" .Capabilities.KubeVersion.Version) }}
{{- range $kind := list "${BINDINGS.kind}" "${POLICIES.kind}" }}
{{- range $name := list "${POLICY_NAME}" "${FORK_POLICY_NAME}" "${DELETION_POLICY_NAME}" }}
{{- $live := lookup "${POLICY_API_VERSION}" $kind "" $name }}
{{- $annotations := dig "metadata" "annotations" (dict) $live }}
{{- $isOwn := and (eq (get $annotations "meta.helm.sh/release-name") $.Release.Name) (eq (get $annotations "meta.helm.sh/release-namespace") $.Release.Namespace) }}
{{- $isKept := hasKey $annotations "helm.sh/resource-policy" }}
{{- if and $isOwn (ne $isWanted $isKept) }}
---
apiVersion: ${POLICY_API_VERSION}
kind: {{ $kind }}
metadata:
  name: {{ $name }}
  {{- if $isWanted }}
  labels: {{ toJson $live.metadata.labels }}
  annotations: {{ set $annotations "helm.sh/resource-policy" "keep" | toJson }}
  {{- else }}
  annotations:
    helm.sh/hook: post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
  {{- end }}
spec: {{ toJson $live.spec }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
`
