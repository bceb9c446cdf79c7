/** The named templates of the Helm chart. test/clients/chart.test.ts compares their results with those of `tenantry install`. */
import { PROFILE_NAMES } from '../../src/manager/isolation/profiles.ts'

/** `tenantry.cel` is `formatCelLiteral`, and `tenantry.managerDefaults` is `readManagerDefaults` formatted by it. */
export const HELPERS = `{{- define "tenantry.cel" -}}
{{- $members := list -}}
{{- if kindIs "map" . -}}
  {{- range $key, $member := . -}}
    {{- if not (kindIs "invalid" $member) -}}
      {{- $members = append $members (printf "%s: dyn(%s)" (toJson $key) (include "tenantry.cel" $member)) -}}
    {{- end -}}
  {{- end -}}
  {{- printf "{%s}" (join ", " $members) -}}
{{- else if kindIs "slice" . -}}
  {{- range . -}}
    {{- $members = append $members (printf "dyn(%s)" (include "tenantry.cel" .)) -}}
  {{- end -}}
  {{- printf "[%s]" (join ", " $members) -}}
{{- else -}}
  {{- toJson . -}}
{{- end -}}
{{- end -}}

{{- define "tenantry.managerDefaults" -}}
{{- $flags := dict "--isolation" "shared" "--sandbox-class" "" "--store-limit" .Values.storeLimit -}}
{{- $previous := "" -}}
{{- range $arg := .Values.extraArgs -}}
  {{- $parts := splitn "=" 2 $arg -}}
  {{- if hasKey $flags $previous -}}
    {{- $_ := set $flags $previous $arg -}}
  {{- else if and (hasKey $flags $parts._0) (contains "=" $arg) -}}
    {{- $_ := set $flags $parts._0 $parts._1 -}}
  {{- end -}}
  {{- $previous = $arg -}}
{{- end -}}
{{- $defaults := dict "sandboxClass" (get $flags "--sandbox-class") "storeLimit" (get $flags "--store-limit") -}}
{{- $isolation := get $flags "--isolation" -}}
{{- if has $isolation (list ${PROFILE_NAMES.map((name) => `"${name}"`).join(' ')}) -}}
  {{- $_ := set $defaults "isolation" (dict "profile" $isolation) -}}
{{- else if and $isolation (not (hasKey (fromYaml $isolation) "Error")) -}}
  {{- $_ := set $defaults "isolation" (fromYaml $isolation) -}}
{{- end -}}
{{- include "tenantry.cel" $defaults -}}
{{- end -}}
`
