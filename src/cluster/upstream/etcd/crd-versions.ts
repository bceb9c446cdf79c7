/** kube-apiserver reads CRDs in any version, and always stores them as apiextensions.k8s.io/v1beta1. */
import type { KubeObject } from '../../../machinery/object.ts'

type Part = Record<string, unknown>

/** Returns the fields of a v1beta1 CRD in their places in v1. In v1beta1, `spec` has what all versions have in common. */
export function convertCrdToV1(crd: KubeObject): KubeObject {
  const { version: _first, validation, subresources, additionalPrinterColumns, selectableFields, ...spec } = crd['spec']
  const common = { schema: validation, subresources, additionalPrinterColumns, selectableFields }
  spec.versions = ((spec.versions ?? []) as Part[]).map((own) => {
    const version: Part = { ...common, ...own }
    const columns = version['additionalPrinterColumns'] as Part[] | undefined
    version['additionalPrinterColumns'] = columns?.map(({ JSONPath, ...column }) => ({ ...column, jsonPath: JSONPath }))
    return omitUndefined(version)
  })
  if (spec.conversion !== undefined) {
    const { webhookClientConfig: clientConfig, conversionReviewVersions, ...conversion } = spec.conversion as Part
    const webhook = omitUndefined({ clientConfig, conversionReviewVersions })
    spec.conversion = Object.keys(webhook).length === 0 ? conversion : { ...conversion, webhook }
  }
  return { ...crd, spec }
}

const omitUndefined = (part: Part): Part =>
  Object.fromEntries(Object.entries(part).filter(([, value]) => value !== undefined))
