/** Helm keeps the admission policies wherever it keeps the CRD, and deletes them only when an option says so. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { createCluster } from '../../src/index.ts'
import { isEscalationPolicy } from '../../src/install/kinds.ts'
import { BINDINGS, POLICIES } from '../../src/manager/escalation/policy.ts'
import { extractCommit, LAST_RELEASE } from '../support/earlier-commit.ts'
import { SKIP_VARIANT, skipWithout } from '../support/kubernetes.ts'
import { goProgram } from '../support/programs.ts'

const CHART = join(import.meta.dirname, '../../charts/tenantry')

for (const name of ['helm4', 'helm3'] as const) {
  const program = goProgram(name)
  const skip = (name === 'helm3' && SKIP_VARIANT) || skipWithout(program, name)

  test(`${name} keeps the policies with the CRD, also those of the earlier chart`, { skip }, async () => {
    await using host = await createCluster({ nodes: 0 })
    using home = mkdtempDisposableSync(join(tmpdir(), 'tenantry-helm-'))
    const env = { HOME: home.path, KUBECONFIG: join(home.path, 'host') }
    writeFileSync(env.KUBECONFIG, host.kubeconfig, { mode: 0o600 })
    const earlier = join(extractCommit(LAST_RELEASE, join(home.path, 'tree')), 'charts/tenantry')
    const helm = (...words: string[]) => promisify(execFile)(program!, ['--namespace=tenantry', ...words], { env })
    const upgrade = (chart: string, set: string) =>
      helm('upgrade', 'tenantry', chart, '--reset-then-reuse-values', '--set', set)
    const listSpecs = async () => {
      const lists = await Promise.all([POLICIES, BINDINGS].map((resource) => host.client.list(resource)))
      const items = lists.flatMap((list) => list.items.map((item) => ({ kind: POLICIES.kind, ...item })))
      return items.filter(isEscalationPolicy).map((item) => item['spec'])
    }

    await helm('install', 'tenantry', earlier, '--create-namespace', '--set', 'extraArgs={--isolation=dedicated}')
    const installed = await listSpecs()
    assert.equal(installed.length, 6)
    await upgrade(CHART, 'crd.install=false')
    assert.deepEqual(await listSpecs(), installed)
    await upgrade(earlier, 'crd.install=false')
    assert.deepEqual(await listSpecs(), installed)

    await upgrade(CHART, 'escalationPolicy.enabled=false')
    assert.deepEqual(await listSpecs(), [])
    await upgrade(CHART, 'escalationPolicy.enabled=true,crd.install=true')
    assert.match(JSON.stringify(await listSpecs()), /profile\\": dyn\(\\"dedicated/)
    await upgrade(CHART, 'escalationPolicy.enabled=false')
    assert.deepEqual(await listSpecs(), [])

    await upgrade(CHART, 'escalationPolicy.enabled=true')
    await helm('uninstall', 'tenantry')
    assert.equal((await listSpecs()).length, 6)
  })
}
