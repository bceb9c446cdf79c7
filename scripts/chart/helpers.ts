/** The named templates of the Helm chart. test/clients/chart.test.ts compares their results with those of `tenantry install`. */
import { PROFILE_NAMES } from '../../src/manager/isolation/profiles.ts'

/**
 * The annotation of a released chart with its image. In values.yaml, the digest would override the user's tag, and
 * `helm upgrade --reuse-values` would keep the image of the previous release.
 */
export const IMAGE_ANNOTATION = 'tenantry.dev/image'

/**
 * `tenantry.cel` is `formatCelLiteral`, `tenantry.managerDefaults` is `readManagerDefaults` formatted by it, and
 * `tenantry.imageTag` is the rule of `withReleasedImage`.
 */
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

{{- define "tenantry.imageTag" -}}
{{- $released := splitList "@" (index .Chart.Annotations "${IMAGE_ANNOTATION}" | default "") -}}
{{- .Chart.AppVersion -}}
{{- if eq (first $released) (printf "%v:%v" .Values.image.repository .Chart.AppVersion) -}}
  @{{- last $released -}}
{{- end -}}
{{- end -}}
`
