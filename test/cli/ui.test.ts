/** `tenantry ui` in a browser: page content, live updates and access control. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources, type KubeObject } from '../../src/index.ts'
import { BROWSER_TIMEOUT_MS as timeout, openBrowser, skipWithoutBrowser as skip } from '../support/browser.ts'
import { startControlPlane } from '../support/control-plane.ts'
import { eventually } from '../support/eventually.ts'
import { findControlPlane, skipWithout } from '../support/kubernetes.ts'
import { end, Tenantry } from '../support/tenantry.ts'

const at = { namespace: 'default' }
const programs = findControlPlane()

test('the page', { skip }, async () => {
  using cli = new Tenantry()
  const up = await cli.start(`up --data-dir ${join(cli.home, 'data')} --store memory`)
  const ui = await cli.start('ui --no-open')
  const chrome = await openBrowser()
  try {
    const origin = new URL(ui.line).origin
    assert.equal((await fetch(`${origin}/page.js`)).status, 403, 'without the link nothing is shown')
    const page = await chrome.newPage({ viewport: { width: 1280, height: 800 } })
    page.setDefaultTimeout(timeout)
    const errors: string[] = []
    page.on('console', (message) => message.type() === 'error' && errors.push(message.text()))
    await page.goto(ui.line)
    await page.getByText('No virtual clusters yet').waitFor()

    for (const name of ['team-a', 'team-b']) assert.equal((await cli.run(`create ${name}`)).code, 0)
    await page.getByRole('link', { name: 'team-b' }).waitFor()
    const tenant = new HttpsClient(parseKubeconfig((await cli.run('connect team-a --print')).stdout))
    await tenant.create(resources.pods, pod('web', {}), at)
    await tenant.create(resources.pods, pod('lost', { nodeName: 'mine' }), at)

    await page.getByRole('link', { name: 'team-a' }).click()
    const row = (name: string) => page.getByRole('row').filter({ has: page.getByRole('cell', { name }) })
    await row('web default').getByText('Running').waitFor()
    // One that the host does not have is in the tenant all the same.
    await row('lost default').getByText('not synced').waitFor()
    await row('lost default')
      .getByText(/nodeName is mine, which is not a node of the host/)
      .waitFor()
    await tenant.delete(resources.pods, 'web', at)
    await row('web default').waitFor({ state: 'detached' })
    await page.getByText('read-only').waitFor()
    assert.equal(await page.getByRole('button', { name: /Delete|Fork|Pause|kubeconfig/ }).count(), 0)

    // An unschedulable pod is reported on the first screen.
    await tenant.create(resources.pods, pod('big', { nodeSelector: { disk: 'none-has-it' } }), at)
    await row('big default')
      .getByText(/^Unschedulable: /)
      .waitFor()
    await tenant.close()
    const hostClient = new HttpsClient(parseKubeconfig(readFileSync(join(cli.home, 'data/host.kubeconfig'), 'utf8')))
    const body = { spec: { isolation: { quota: { services: '1', pods: '50' } } } }
    await hostClient.patch(resources.virtualclusters, 'team-a', { type: 'merge', body }, { namespace: 'tenantry' })
    await hostClient.close()
    await page.getByRole('region', { name: 'Quota' }).getByText('1 of 1 (full)').waitFor()

    // On a telephone nothing is outside of the window.
    const outside = () =>
      page.locator('.card, body').evaluateAll((all) => all.filter((one) => one.scrollWidth > one.clientWidth).length)
    await page.setViewportSize({ width: 390, height: 800 })
    assert.equal(await outside(), 0)
    await page.goBack()
    await page.getByRole('link', { name: 'team-b' }).waitFor()
    assert.equal(await outside(), 0)
    await page.setViewportSize({ width: 1280, height: 800 })

    await page.getByText(/^1 object not synced; Pod default\/big: Unschedulable: /).waitFor()
    const names = () => page.locator('table').first().locator('td:first-child a').allTextContents()
    assert.deepEqual(await names(), ['team-a', 'team-b'])
    for (let i = 0; i < 2; i++) await page.getByRole('button', { name: 'Name' }).click()
    await page.getByRole('columnheader', { name: 'Name ↓' }).waitFor()
    assert.deepEqual(await names(), ['team-b', 'team-a'])
    await page.keyboard.press('/')
    await page.keyboard.type('team-b')
    await page.getByRole('link', { name: 'team-a', exact: true }).waitFor({ state: 'detached' })
    assert.deepEqual(errors, [])

    // A hung host sends nothing, and stale data must not look live.
    up.child.kill('SIGSTOP')
    await page.getByText('host unreachable').waitFor()
    up.child.kill('SIGCONT')
    await page.getByText('live', { exact: true }).waitFor()
  } finally {
    up.child.kill('SIGCONT')
    await chrome.close()
    await end(ui.child, 'SIGTERM')
    await end(up.child, 'SIGTERM')
  }
})

test(
  'with a local manager and a remote host, users who can see the host see the sync latency',
  { skip: skip || skipWithout(programs, 'the control plane') },
  async () => {
    using cli = new Tenantry()
    await using host = await startControlPlane({ programs: programs!, controllers: false })
    const file = join(cli.home, 'host')
    writeFileSync(file, host.kubeconfig)
    const manager = await cli.start(`manager --kubeconfig ${file} --data-dir ${join(cli.home, 'data')}`)
    const ui = await cli.start(`ui --kubeconfig ${file} --no-open`)
    const chrome = await openBrowser()
    try {
      assert.equal((await cli.run(`create team-a --kubeconfig ${file}`)).code, 0)
      const { stdout } = await cli.run(`connect team-a --print --kubeconfig ${file}`)
      const tenant = new HttpsClient(parseKubeconfig(stdout))
      await tenant.create(resources.pods, pod('web', {}), at)
      await tenant.close()
      const page = await chrome.newPage()
      page.setDefaultTimeout(timeout)
      await page.goto(ui.line)
      const row = page.getByRole('row').filter({ has: page.getByRole('link', { name: 'team-a' }) })
      await row.getByRole('cell', { name: /^(< )?[\d.]+ m?s$/ }).waitFor()
      await eventually('the command line shows it, too', async () =>
        /^team-a .* \d+ms /m.test((await cli.run(`top --kubeconfig ${file}`)).stdout),
      )
    } finally {
      await chrome.close()
      await end(ui.child, 'SIGTERM')
      await end(manager.child, 'SIGTERM')
    }
  },
)

function pod(name: string, more: object): KubeObject {
  const spec = { containers: [{ name: 'c', image: 'nginx' }], ...more }
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec }
}
