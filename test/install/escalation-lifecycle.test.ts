/** Tests how the escalation policy is installed, updated and removed, and the warnings when it is not enforced. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import type { Client } from '../../src/client/contract.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { silentLog } from '../../src/cluster/log.ts'
import { createCluster, resources } from '../../src/index.ts'
import { buildClusterctlFiles } from '../../src/install/clusterctl.ts'
import { isEscalationPolicy } from '../../src/install/kinds.ts'
import { renderObjects } from '../../src/install/objects.ts'
import { resolveOptions } from '../../src/install/values.ts'
import { inspectPolicy, reconcilePolicy } from '../../src/manager/escalation/host.ts'
import { asAccount } from '../support/account.ts'
import { Tenantry } from '../support/tenantry.ts'

const STANDARD = { isolation: {}, sandboxClass: '', storeLimit: '256Mi' }

/** Returns what a manager with these options logs as warnings. */
async function warningsOf(host: Client, options: object = {}): Promise<string> {
  const warnings: string[] = []
  await reconcilePolicy({
    host,
    log: { ...silentLog, warn: (message: string) => void warnings.push(message) },
    ...options,
  })
  return warnings.join('\n')
}

test('a manager that installs the CRD installs the policy, follows its defaults, and removes it on request', async () => {
  await using host = await createCluster({ nodes: 0 })
  await host.manager()
  assert.equal(await inspectPolicy(host.client, STANDARD), 'current')
  assert.equal(await warningsOf(host.client, { isolation: { profile: 'dedicated' }, storeLimitBytes: 2 ** 30 }), '')
  const changed = { ...STANDARD, isolation: { profile: 'dedicated' }, storeLimit: '1Gi' }
  assert.equal(await inspectPolicy(host.client, changed), 'current')
  assert.equal(await warningsOf(host.client, { escalationPolicy: false }), '')
  assert.equal(await inspectPolicy(host.client, changed), 'missing')
})

test('install adopts the policy of a manager; the installed manager warns when it is wrong or missing', async () => {
  await using host = await createCluster({ nodes: 0 })
  using cli = new Tenantry()
  writeFileSync(join(cli.home, 'host'), host.kubeconfig)
  const install = async (words: string) => {
    const { code, stderr } = await cli.run(`install --no-wait --kubeconfig ${join(cli.home, 'host')} ${words}`.trim())
    assert.equal(code, 0, stderr)
    return stderr
  }
  await warningsOf(host.client)
  assert.match(
    await install('--set extraArgs={--isolation=dedicated}'),
    /^ValidatingAdmissionPolicy tenantry-escalation changed$/m,
  )
  await using parts = new AsyncDisposableStack()
  const own = new HttpsClient(parseKubeconfig(await asAccount(host.client, host.kubeconfig, 'tenantry', 'tenantry')))
  parts.defer(() => own.close())
  assert.equal(await warningsOf(own, { isolation: { profile: 'dedicated' } }), '')
  assert.match(await warningsOf(own), /was written for other defaults/)

  // The CRD stays without the option, so the policy has to stay too.
  assert.match(
    await install('--set crd.install=false --unset extraArgs'),
    /^warning: .*was written for other defaults/m,
  )

  await install('--set escalationPolicy.enabled=false')
  const { items } = await host.client.list(resources.validatingadmissionpolicies)
  assert.deepEqual(
    items.map(({ metadata }) => metadata.name),
    ['tenantry-dns'],
  )
  assert.match(await warningsOf(host.client), /tenantry-escalation or its binding is missing/)
  assert.equal(await warningsOf(own, { escalationPolicy: false }), '')
})

test('a manager warns on a host that does not serve ValidatingAdmissionPolicy', async () => {
  await using host = await createCluster({ nodes: 0 })
  // Kubernetes 1.29 has only the webhook configurations in this version of the group.
  const older = {
    get: host.client.get.bind(host.client),
    raw: async () => JSON.stringify({ resources: [{ name: 'validatingwebhookconfigurations' }] }),
  }
  assert.match(
    await warningsOf(older as unknown as Client),
    /does not serve ValidatingAdmissionPolicy \(Kubernetes 1\.30 or later\)/,
  )
})

test('an installation has the policy from Kubernetes 1.30 on, also with clusterctl', () => {
  const place = { namespace: 'tenantry', version: '1.0.0', serves: () => false }
  const count = (minor: number) =>
    renderObjects(resolveOptions({}), { ...place, minor }).filter(isEscalationPolicy).length
  assert.deepEqual([count(29), count(30)], [0, 6])
  const components = buildClusterctlFiles(resolveOptions({}), place)[
    'control-plane-tenantry/v1.0.0/control-plane-components.yaml'
  ]!
  assert.match(components, /^kind: ValidatingAdmissionPolicyBinding$/m)
  assert.doesNotMatch(components, /^ {2}variables:/m)
})

test('no policy of an installation has spec.variables, also where the version of the host is unknown', () => {
  for (const minor of [30, 33, undefined]) {
    const objects = renderObjects(resolveOptions({}), {
      namespace: 'tenantry',
      version: '1.0.0',
      serves: () => true,
      minor,
    })
    const policies = objects.filter(({ kind }) => kind.endsWith('AdmissionPolicy'))
    assert.equal(policies.length, 4)
    assert.doesNotMatch(JSON.stringify(policies), /variables/)
  }
})
