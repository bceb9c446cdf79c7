import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Registry } from '../apiserver/metrics/registry.ts'
import { KUBERNETES_VERSION } from '../cluster/version.ts'
import { parseMinorVersion } from '../install/discovery.ts'
import { registerHealthMetrics } from './health-metrics.ts'
import { createHostVersionCheck } from './host-version.ts'

test('createHostVersionCheck follows an upgrade of the host at each scrape, and warns once', async () => {
  const minor = parseMinorVersion(KUBERNETES_VERSION)
  const registry = new Registry()
  const warnings = []
  let gitVersion
  let now = 0
  const raw = async () => (gitVersion === undefined ? assert.fail('unreachable') : JSON.stringify({ gitVersion }))
  const hostVersion = createHostVersionCheck(registry, { client: { raw } }, { warn: (text) => warnings.push(text) })
  const host = { name: 'host', problem: () => undefined }
  const update = registerHealthMetrics(registry, { host, hostVersion, dataDir: '.', steady: () => (now += 60_000) })
  const scrape = async (version) => {
    gitVersion = version
    await update()
    return /^tenantry_host_version_untested (\d)$/m.exec(registry.render())?.[1]
  }
  assert.equal(await scrape(`v1.${minor}.99-eks-1`), '0')
  assert.deepEqual(warnings, [])
  const newer = `v1.${minor + 1}.0-rc.0`
  assert.deepEqual([await scrape(newer), await scrape(newer), await scrape(undefined)], ['1', '1', '1'])
  assert.equal(warnings.length, 1)
  assert.ok(warnings[0].includes(`${newer}, but this release of Tenantry is tested only up to 1.${minor}`))
})
