/** An update of the escalation policy must not crash a kube-apiserver that is evaluating another policy (kubernetes#135757). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { applyAll } from '../../src/install/apply.ts'
import { isEscalationPolicy } from '../../src/install/kinds.ts'
import { renderObjects } from '../../src/install/objects.ts'
import { resolveOptions } from '../../src/install/values.ts'
import { isReason } from '../../src/machinery/status.ts'
import { asAccount } from '../support/account.ts'
import { startControlPlane } from '../support/control-plane.ts'
import { eventually } from '../support/eventually.ts'
import { otherControlPlanes, skipWithout } from '../support/kubernetes.ts'

const UPDATES = 15
const USERS = 3
const at = { namespace: 'default' }
const programs = otherControlPlanes()[0]?.[1]

const LIMITS = Array.from({ length: 20 }, (_, i) => `limit${i}`)
const READS = Array.from({ length: 100 }, (_, i) => `variables.${LIMITS[i % LIMITS.length]}`).join(', ')
/** It reads variables 4,000 times, so that a few requests stand for the traffic of a large host. */
const OTHER_POLICY = {
  matchConstraints: {
    resourceRules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] }],
  },
  variables: LIMITS.map((name) => ({ name, expression: '1' })),
  validations: [
    { expression: "object.metadata.name != 'user'" },
    ...Array.from({ length: 40 }, () => ({ expression: `true || size([${READS}]) > 0` })),
  ],
}

const render = (storeLimit: string) =>
  renderObjects(resolveOptions({ storeLimit }), { ...at, version: '1.0.0', serves: () => true })

test(
  'an older kube-apiserver survives updates of the escalation policy while requests read the variables of another policy',
  { skip: skipWithout(programs, 'an older Kubernetes') },
  async () => {
    await using parts = new AsyncDisposableStack()
    const { kubeconfig } = parts.use(await startControlPlane({ programs: programs!, controllers: false }))
    const connect = (text: string) => parts.adopt(new HttpsClient(parseKubeconfig(text)), (client) => client.close())
    const admin = connect(kubeconfig)
    const definitions = render('256Mi').filter(({ kind }) => kind === 'CustomResourceDefinition')
    await applyAll(admin, definitions, [], {})

    const metadata = { name: 'user' }
    const rules = [{ apiGroups: ['tenantry.dev'], resources: ['virtualclusters'], verbs: ['create'] }]
    const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', ...metadata }
    const subjects = [{ kind: 'ServiceAccount', ...metadata, ...at }]
    await admin.create(resources.serviceaccounts, { metadata }, at)
    await admin.create(resources.roles, { metadata, rules }, at)
    await admin.create(resources.rolebindings, { metadata, roleRef, subjects }, at)
    const user = connect(await asAccount(admin, kubeconfig, at.namespace, metadata.name))
    const isAdmitted = (spec: object) =>
      user.create(resources.virtualclusters, { metadata, spec }, { ...at, dryRun: true }).then(
        () => true,
        (error: unknown) => (isReason(error, 'Forbidden') ? false : Promise.reject(error)),
      )
    await eventually('the role is in force', () => isAdmitted({}))

    await admin.create(resources.validatingadmissionpolicies, { metadata, spec: OTHER_POLICY })
    const binding = { policyName: metadata.name, validationActions: ['Deny'] }
    await admin.create(resources.validatingadmissionpolicybindings, { metadata, spec: binding })
    const readVariables = () =>
      assert.rejects(admin.create(resources.configmaps, { metadata }, { ...at, dryRun: true }), /denied request/)
    await eventually('the other policy is in force', () => readVariables().then(() => true))

    for (let update = 0; update < UPDATES; update++) {
      const storeLimit = `${256 + update}Mi`
      await applyAll(admin, render(storeLimit).filter(isEscalationPolicy), [], {})
      // Each user sends requests until the server has compiled this version, which admits a larger store.
      await Promise.all(
        Array.from({ length: USERS }, async () => {
          while (!(await isAdmitted({ storeLimit })) || (await isAdmitted({ storeLimit: '1Ti' }))) await readVariables()
        }),
      )
    }
    assert.equal(String(await admin.raw('GET', '/readyz')), 'ok')
  },
)
