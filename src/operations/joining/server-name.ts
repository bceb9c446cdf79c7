/**
 * An Ingress or Gateway routes by TLS server name, which a client of the cluster IP of `default/kubernetes` does not send. An
 * admission policy therefore gives pods on the tenant's own nodes the endpoint, in the variables that in-cluster clients read.
 */
import { NODES_LABEL, OWN_NODES } from '../../apiserver/mixed-nodes.ts'
import type { Client } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import { buildServerEnv, type AddOnFacts } from './add-ons/contract.ts'
import type { ResourceObject } from './objects.ts'

const NAME = 'tenantry-api-server-name'
const API_VERSION = 'admissionregistration.k8s.io/v1'

/** A container that sets the host itself keeps its variables. */
function buildMutation(list: 'containers' | 'initContainers', facts: AddOnFacts): object {
  const env = (buildServerEnv(facts) as { name: string; value: string }[]).map(
    ({ name, value }) => `Object.spec.${list}.env{name: '${name}', value: ${JSON.stringify(value)}}`,
  )
  const unset = `!has(c.env) || !c.env.exists(e, e.name == 'KUBERNETES_SERVICE_HOST')`
  const containers = `object.spec.${list}.map(c, ${unset}, Object.spec.${list}{name: c.name, env: [${env.join(', ')}]})`
  const expression = `has(object.spec.${list}) ? Object{spec: Object.spec{${list}: ${containers}}} : Object{}`
  return { patchType: 'ApplyConfiguration', applyConfiguration: { expression } }
}

function buildObjects(facts: AddOnFacts): ResourceObject[] {
  const metadata = { name: NAME, labels: { 'app.kubernetes.io/managed-by': 'tenantry' } }
  const spec = {
    failurePolicy: 'Fail',
    reinvocationPolicy: 'IfNeeded',
    matchConstraints: {
      resourceRules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
    },
    matchConditions:
      facts.mixed === true
        ? [
            {
              name: 'own-nodes',
              expression: `object.spec.?nodeSelector[?'${NODES_LABEL}'].orValue('') == '${OWN_NODES}'`,
            },
          ]
        : [],
    mutations: [buildMutation('containers', facts), buildMutation('initContainers', facts)],
  }
  return [
    {
      resource: resources.mutatingadmissionpolicies,
      object: { apiVersion: API_VERSION, kind: 'MutatingAdmissionPolicy', metadata, spec },
    },
    {
      resource: resources.mutatingadmissionpolicybindings,
      object: { apiVersion: API_VERSION, kind: 'MutatingAdmissionPolicyBinding', metadata, spec: { policyName: NAME } },
    },
  ]
}

/** Installs or updates the policy, or removes it once the endpoint no longer routes by server name. */
export async function syncServerNamePolicy(tenant: Client, facts: AddOnFacts, routesByName: boolean): Promise<void> {
  for (const { resource, object } of buildObjects(facts)) {
    if (routesByName)
      await tenant.patch(resource, NAME, { type: 'apply', body: object, force: true }, { fieldManager: 'tenantry' })
    else await ignoreNotFound(tenant.delete(resource, NAME))
  }
}
