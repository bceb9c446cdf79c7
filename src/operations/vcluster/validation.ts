/** The checks that the host and the manager apply to a spec, so that a conversion prints nothing that they reject. */
import { parseJson } from '../../machinery/codec/json.ts'
import { compileSchema, type CompiledSchema } from '../../machinery/schema/compile.ts'
import type { Data, SchemaProps } from '../../machinery/schema/props.ts'
import { finish } from '../../machinery/schema/steps.ts'
import { virtualClusterCrd } from '../../manager/api/crd.ts'
import { EXPOSE_METHODS } from '../../manager/api/effective-spec.ts'
import { resolveServer } from '../../manager/api/kubernetes.ts'
import type { VirtualClusterSpec } from '../../manager/api/virtual-cluster.ts'
import { checkInit } from '../../manager/init/content.ts'
import { resolveIsolation } from '../../manager/isolation/profiles.ts'
import { validateSleep } from '../../manager/lifecycle/sleep-timing.ts'
import { resolveDns } from '../../manager/networking/dns-settings.ts'
import { resolveKubeconfigSecrets } from '../../manager/runtime/kubeconfigs/formats.ts'
import { resolveAuthenticationAndAudit } from '../../manager/runtime/settings/authentication-audit.ts'
import { resolveIssuer } from '../../manager/runtime/settings/issuer.ts'
import { checkTenantRules } from '../../syncer/policy/tenant-rules.ts'

const EXAMPLE_OWNER = { namespace: 'default', name: 'default' }

let specSchema: CompiledSchema | undefined

function compileSpecSchema(): CompiledSchema {
  const { versions } = virtualClusterCrd['spec'] as { versions: [{ schema: { openAPIV3Schema: SchemaProps } }] }
  return compileSchema({
    type: 'object',
    properties: { spec: versions[0].schema.openAPIV3Schema.properties!['spec']! },
  })
}

/** @throws Error for the first violation of the CRD's schema */
export function checkSchema(spec: Partial<VirtualClusterSpec>): void {
  specSchema ??= compileSpecSchema()
  const object = parseJson(JSON.stringify({ spec })) as Data
  specSchema.defaults(object)
  const [error] = finish(specSchema.validate(object))
  if (error !== undefined) throw new Error(`${error.field}: ${error.message}`)
}

export function findSpecProblem(spec: Partial<VirtualClusterSpec>): string | undefined {
  const { rules = {}, isolation, nodes, dns, sleep = {}, expose = {} } = spec
  if (nodes === 'own' && isolation !== undefined)
    return 'it applies only to pods on the host, and privateNodes runs none there; remove it'
  const methods = EXPOSE_METHODS.filter((method) => method in expose)
  if (methods.length > 1)
    return `a virtual cluster is exposed by one method, not by ${methods.join(' and ')}; remove one`
  try {
    checkTenantRules(rules)
    resolveDns(dns)
    validateSleep({ sleep, ...(nodes && { nodes }) }, Date.now())
    resolveIsolation(isolation, EXAMPLE_OWNER)
    checkSchema(spec)
    resolveServer(spec)
    checkInit(spec.init)
    resolveKubeconfigSecrets(spec.kubeconfigSecrets, EXAMPLE_OWNER)
    const whole = spec as VirtualClusterSpec
    resolveAuthenticationAndAudit(whole, undefined, resolveIssuer({ spec: whole, metadata: EXAMPLE_OWNER }))
    return undefined
  } catch (error) {
    return `its equivalent is invalid: ${(error as Error).message}`
  }
}
