/** `tenantry ui --allow-changes` in Chromium. With TENANTRY_PICTURES=DIR, the test saves screenshots there. */
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer, request } from 'node:http'
import { join } from 'node:path'
import { text as readText } from 'node:stream/consumers'
import { after, before, describe, test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { formatKubeconfig, loadKubeconfig, parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { BROWSER_TIMEOUT_MS, openBrowser, skipWithoutBrowser } from '../support/browser.ts'
import { eventually } from '../support/eventually.ts'
import { end, Tenantry } from '../support/tenantry.ts'

const onHost = { namespace: 'tenantry' }
const at = { namespace: 'default' }
const MARKUP = '<img src=x onerror=alert(1)>'

describe('the dashboard with --allow-changes', { skip: skipWithoutBrowser }, () => {
  const parts = new AsyncDisposableStack()
  const pageErrors = []
  let cli, connection, host, link, page, tenant

  async function start(words) {
    const { child, line } = await cli.start(words)
    parts.defer(async () => void (await end(child, 'SIGTERM')))
    return line
  }
  const getCluster = (name) => host.get(resources.virtualclusters, name, onHost)
  const click = (name, scope = page) => scope.getByRole('button', { name, exact: true }).click()
  const region = (name) => page.getByRole('region', { name })
  const heading = (name) => page.getByRole('heading', { level: 1, name }).waitFor()
  const show = (route) => page.goto(`${new URL(link).origin}/#${encodeURIComponent(route)}`)

  /** Asserts that nothing scrolls sideways on a phone or a desktop. */
  async function checkLayout(name) {
    const folder = process.env['TENANTRY_PICTURES']
    for (const width of [375, 1280]) {
      await page.setViewportSize({ width, height: 800 })
      for (const colorScheme of folder === undefined ? [] : ['dark', 'light']) {
        await page.emulateMedia({ colorScheme })
        await page.screenshot({ path: join(folder, `${name}-${width}-${colorScheme}.png`), fullPage: true })
      }
      const boxes = page.locator('.card, .head, dialog, body')
      assert.equal(await boxes.evaluateAll((all) => all.filter((one) => one.scrollWidth > one.clientWidth).length), 0)
    }
  }

  /** Opens a printed link as a browser does. Returns a function that sends requests like the page's. */
  async function signIn(printed) {
    const { headers } = await fetch(printed, { redirect: 'manual' })
    const { origin } = new URL(printed)
    const own = {
      origin,
      cookie: headers.get('set-cookie').split(';')[0],
      'x-tenantry-token': headers.get('location').split('=')[1],
    }
    const send = (name, body, overrides = {}, method = 'POST') =>
      new Promise((resolve, reject) => {
        request(`${origin}/api/${name}`, { method, headers: { ...own, ...overrides } }, (response) =>
          resolve(readText(response).then((text) => `${response.statusCode} ${text}`)),
        )
          .on('error', reject)
          .end(method === 'GET' ? undefined : JSON.stringify(body))
      })
    return { send, own }
  }
  const refer = async (name) => ({ ...onHost, name, uid: (await getCluster(name)).metadata.uid })

  before(async () => {
    cli = parts.use(new Tenantry())
    await start(
      `up --nodes 1 --kubernetes-dir ${cli.home} --rules {"ingressClasses":["public*"]} --data-dir ${join(cli.home, 'data')}`,
    )
    connection = await loadKubeconfig({ path: join(cli.home, 'data/host.kubeconfig') })
    host = parts.adopt(new HttpsClient(connection), (client) => client.close())
    const defaults = { isolation: { quota: { pods: '4' } } }
    await host.create(resources.virtualclusterclasses, { metadata: { name: 'team' }, spec: { defaults } })
    link = await start('ui --no-open --allow-changes')
    page = await parts.adopt(await openBrowser(), (browser) => browser.close()).newPage()
    page.setDefaultTimeout(BROWSER_TIMEOUT_MS)
    page.on('pageerror', (error) => pageErrors.push(error.message))
    await page.goto(link)
  })
  after(() => parts.disposeAsync())

  test('creates a virtual cluster with a class and a time to live, after reporting an invalid field', async () => {
    await click('New virtual cluster')
    assert.equal(page.url(), `${new URL(link).origin}/`, 'no secret stays in the address')
    await page.getByLabel('Name', { exact: true }).fill('shop')
    await page.getByRole('combobox', { name: 'Class' }).fill('team')
    await page.getByLabel('Time to live').fill('soon')
    await click('Create')
    await page
      .getByRole('alert')
      .getByText(/"soon", it must be a time/)
      .waitFor()
    await checkLayout('create')
    await page.getByLabel('Time to live').fill('36h')
    await click('Create')
    await heading('shop Running')
    const { spec } = await getCluster('shop')
    assert.deepEqual([spec.className, spec.ttl], ['team', '36h'])
    await page.getByText(/^3[56]h left$/).waitFor()
    await page.getByText('team', { exact: true }).waitFor()
    await region('Conditions')
      .getByRole('row', { name: /Ready True Serving/ })
      .waitFor()
    await region('Isolation').getByText('baseline').waitFor()
  })

  test('downloads a kubeconfig that works', async () => {
    const [download] = await Promise.all([page.waitForEvent('download'), click('Download kubeconfig')])
    assert.equal(download.suggestedFilename(), 'shop.kubeconfig')
    tenant = parts.adopt(new HttpsClient(parseKubeconfig(readFileSync(await download.path(), 'utf8'))), (client) =>
      client.close(),
    )
    await tenant.get(resources.services, 'kubernetes', at)
    await region('Not synced').getByText('Every object that belongs on the host is there.').waitFor()
  })

  test('shows the quota, the store, the usage over time and the objects that are not synced', async () => {
    const container = { name: 'app', image: 'nginx', resources: { requests: { cpu: '250m', memory: '64Mi' } } }
    const create = (name, more, spec) =>
      tenant.create(
        resources.pods,
        {
          metadata: { name, annotations: { note: MARKUP } },
          spec: { containers: [{ ...container, ...more }], ...spec },
        },
        at,
      )
    await create('web')
    await create('crash', { command: ['sh', '-c', `echo '${MARKUP}'; exit 1`] })
    await create('big', { resources: { requests: { cpu: '1800' } } })
    await create('lost', {}, { nodeName: 'mine' })
    const defaultBackend = { service: { name: 'web', port: { number: 80 } } }
    await tenant.create(
      resources.ingresses,
      { metadata: { name: 'front' }, spec: { ingressClassName: 'nowhere', defaultBackend } },
      at,
    )
    const ingress = region('Not synced').getByRole('row', { name: /Ingress default\/front Not on the host .*nowhere/ })
    await ingress.waitFor()
    await region('Not synced')
      .getByRole('row', { name: /Pod default\/lost Not on the host .*nodeName/ })
      .waitFor()
    await region('Quota').getByText('4 of 4 (full)').waitFor()
    await region('Quota').getByText('Stored data').waitFor()
    await page.getByText(/^(Error|CrashLoopBackOff)$/).waitFor()
    // The unschedulable pod does not count.
    await region('Usage over time').getByRole('img', { name: 'CPU requested: between 0 and 500m' }).waitFor()
    await checkLayout('cluster')
    await show('')
    await page.locator('.tile.alarm').getByText('2 objects not synced').waitFor()
    await page.getByRole('row', { name: /^shop .*2 objects not synced/ }).waitFor()
    await show('tenantry/shop')
    await ingress.waitFor()
    await tenant.delete(resources.ingresses, 'front', at)
    await click('Check again')
    await ingress.waitFor({ state: 'detached' })
    assert.equal(await region('Not synced').getByRole('row').count(), 1)
  })

  test('lists an object that is partly synced or has a rejected change, and drops the warnings of a deleted pod', async () => {
    const ports = [{ port: 80 }]
    await tenant.create(
      resources.services,
      { metadata: { name: 'part' }, spec: { externalIPs: ['203.0.113.5'], ports } },
      at,
    )
    await region('Not synced')
      .getByRole('row', { name: /Service default\/part Partly synced spec.externalIPs/ })
      .waitFor()

    const policies = '/apis/admissionregistration.k8s.io/v1/validatingadmissionpolic'
    const metadata = { name: 'frozen' }
    const resourceRules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['UPDATE'], resources: ['services'] }]
    const validations = [
      { expression: 'object.spec.ports[0].port == oldObject.spec.ports[0].port', message: 'ports are frozen' },
    ]
    await host.raw(
      'POST',
      `${policies}ies`,
      JSON.stringify({ metadata, spec: { matchConstraints: { resourceRules }, validations } }),
    )
    await host.raw(
      'POST',
      `${policies}ybindings`,
      JSON.stringify({ metadata, spec: { policyName: 'frozen', validationActions: ['Deny'] } }),
    )
    const blocked = region('Not synced').getByRole('row', {
      name: /Service default\/part Change blocked .*ports are frozen/,
    })
    let port = 80
    // The policy takes effect shortly after its creation, so the first changes may pass.
    await eventually('the rejected change is listed', async () => {
      await tenant.patch(
        resources.services,
        'part',
        { type: 'merge', body: { spec: { ports: [{ port: ++port }] } } },
        at,
      )
      return blocked.waitFor({ timeout: 5000 }).then(() => true)
    })
    await tenant.delete(resources.services, 'part', at)

    await page.getByText('FailedScheduling').waitFor()
    await tenant.delete(resources.pods, 'big', at)
    await page.getByText('FailedScheduling').waitFor({ state: 'detached' })
  })

  test("shows a pod's events, logs, explanation and YAML, with the tenant's text as text", async () => {
    const { metadata } = await tenant.get(resources.pods, 'crash', at)
    const involvedObject = { kind: 'Pod', ...at, name: 'crash', uid: metadata.uid }
    await tenant.create(
      resources.events,
      { metadata: { name: 'markup' }, involvedObject, reason: 'Note', message: MARKUP },
      at,
    )
    await page.getByRole('link', { name: 'crash' }).click()
    const panel = page.getByRole('tabpanel')
    await panel.getByRole('cell', { name: MARKUP }).waitFor()
    await checkLayout('events')
    for (const [name, text] of [
      ['Logs', `echo '${MARKUP}'`],
      ['Explain', 'Pod default/crash of the virtual cluster tenantry/shop'],
      ['YAML', `note: ${MARKUP}`],
    ]) {
      await page.getByRole('tab', { name }).click()
      await panel.locator('pre').getByText(text).waitFor()
      await checkLayout(name.toLowerCase())
      assert.equal(await page.locator('img').count(), 0)
    }
  })

  test('forks, pauses, resumes and deletes', async () => {
    await tenant.create(
      resources.ingresses,
      { metadata: { name: 'web' }, spec: { ingressClassName: 'public', rules: [{ host: 'shop.example' }] } },
      at,
    )
    await show('tenantry/shop')
    await click('Fork')
    await page.getByLabel('Name of the fork').fill('copy')
    await page.getByLabel('Start no pods').check()
    await click('Fork', page.getByRole('dialog'))
    await heading('copy Paused')
    await page.getByText('the Ingress default/web has host names of the source (shop.example)').waitFor()
    await tenant.delete(resources.ingresses, 'web', at)
    await click('Resume')
    await heading('copy Running')
    await page.getByRole('link', { name: 'crash' }).waitFor()
    const { spec } = await getCluster('copy')
    assert.deepEqual([spec.from.name, spec.className, spec.ttl], ['shop', 'team', undefined])
    await click('Pause')
    await heading('copy Paused')
    await show('')
    await page.getByRole('row', { name: /^shop .* team 3[56]h left/ }).waitFor()
    await checkLayout('overview')
    await show('tenantry/copy')
    await click('Delete')
    await page.getByLabel('Type copy to confirm').fill('shop')
    await click('Delete', page.getByRole('dialog'))
    await page.getByRole('alert').getByText('type "copy" to confirm').waitFor()
    await page.getByLabel('Type copy to confirm').fill('copy')
    await click('Delete', page.getByRole('dialog'))
    await eventually('the fork is deleted', async () => (await host.list(resources.virtualclusters)).items.length === 1)
    assert.equal((await getCluster('shop')).status.phase, 'Running')
    assert.deepEqual(pageErrors, [])
  })

  test('shows a cluster that is not Ready as such, and searches labels and classes', async () => {
    const metadata = { name: 'broken', labels: { preview: 'true', pr: '17' } }
    const spec = {
      init: { manifests: [{ inline: '{apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {in/valid: a}}' }] },
      sleep: { afterIdle: '1d', wakeOnTraffic: true },
    }
    await host.create(resources.virtualclusters, { metadata, spec }, onHost)
    await page.getByRole('row', { name: /^broken .*pr=17.*in\/valid.* Not ready/ }).waitFor()
    await page.locator('.tile', { hasText: 'Virtual clusters' }).getByText('1 running').waitFor()
    await checkLayout('not-ready')
    const searches = { 'pr=17 preview': 'broken', team: 'shop', 'pr=1': '', 'not ready': 'broken', '': 'broken,shop' }
    for (const [words, expected] of Object.entries(searches)) {
      await page.getByRole('searchbox').fill(words)
      const names = page.locator('table').first().locator('td:first-child > a[href^="#"]')
      const listNames = async () =>
        (await page.getByText('Nothing found.').isVisible()) ? '' : (await names.allTextContents()).join()
      await eventually(`"${words}" finds "${expected}"`, async () => (await listNames()) === expected)
    }
    await show('tenantry/broken')
    await heading('broken Not ready')
    await page.getByText('after 1d idle; wakes on traffic').waitFor()
    assert.equal(await page.getByRole('button', { name: 'Extend' }).count(), 0)
    await page.getByText('Settings and rules as YAML').click()
    await page.locator('pre').getByText('afterIdle: 1d').waitFor()
    await checkLayout('manifest')
    await host.delete(resources.virtualclusters, 'broken', onHost)
  })

  test('links to the host names that an Ingress has on the host', async () => {
    await host.create(resources.ingressclasses, {
      metadata: { name: 'public' },
      spec: { controller: 'example.com/ingress' },
    })
    const patches = [
      { kind: 'Ingress', path: 'spec.rules[*].host', expression: "value + '.' + cluster.name + '.apps.example'" },
    ]
    const body = { spec: { rules: { ingressClasses: ['public'], patches } } }
    await host.patch(resources.virtualclusterclasses, 'team', { type: 'merge', body })
    const spec = { ingressClassName: 'public', rules: [{ host: 'web' }, { host: 'api' }] }
    await tenant.create(resources.ingresses, { metadata: { name: 'web' }, spec }, at)
    await show('')
    await page.getByRole('row', { name: /^shop .*http:\/\/api\.shop\.apps\.example and 1 more/ }).waitFor()
    await checkLayout('overview-urls')
    await show('tenantry/shop')
    const url = page.getByRole('link', { name: 'http://web.shop.apps.example' })
    assert.deepEqual(
      [await url.getAttribute('href'), await url.getAttribute('rel')],
      ['http://web.shop.apps.example/', 'noopener noreferrer'],
    )
    await checkLayout('urls')
    await tenant.delete(resources.ingresses, 'web', at)
    await url.waitFor({ state: 'detached' })
  })

  test('extends a time to live, by a time and from now', async () => {
    await show('tenantry/shop')
    for (const [duration, fromNow, left] of [
      ['6h', false, /^4[12]h left$/],
      ['47h', true, /^4[67]h left$/],
    ]) {
      await click('Extend')
      await page.getByRole('dialog').getByRole('textbox').fill(duration)
      await page.getByLabel('Count from now').setChecked(fromNow)
      if (fromNow) await checkLayout('extend')
      await click('Extend', page.getByRole('dialog'))
      await page.getByText(left).waitFor()
      await page.getByRole('dialog').waitFor({ state: 'detached' })
    }
    assert.deepEqual(pageErrors, [])
  })

  test('rejects other sites, other host names, a cookie without the token, and invalid requests', async () => {
    const { send, own } = await signIn(link)
    const shop = await refer('shop')
    const { port } = new URL(link)
    const cookieValue = own.cookie.split('=')[1]
    assert.match(await send('getKubeconfig', shop), /^200 /)
    assert.match(await send('delete', shop, { origin: 'http://127.0.0.1:1' }), /^403 .*other sites/)
    assert.match(
      await send('delete', shop, { host: `rebound.test:${port}`, origin: `http://rebound.test:${port}` }),
      /^421 /,
    )
    assert.match(await send('delete', shop, { 'x-tenantry-token': cookieValue }), /^403 /)
    assert.equal((await fetch(`${own.origin}/?key=${cookieValue}`, { redirect: 'manual' })).status, 403)
    assert.match(await send('delete', shop, {}, 'GET'), /^405 /)
    assert.match(await send('delete', { ...shop, uid: 'earlier' }), /^422 .*was replaced/)
    assert.match(await send('getPod', { ...shop, podNamespace: 'default', pod: '../secrets' }), /^400 .*pod is/)
    assert.match(await send('create', { ...onHost, name: 'a', set: 'x' }), /^400 .*unknown field/)
    assert.match(await send('create', { ...onHost, name: 'a', ttl: 'x'.repeat(5000) }), /^400 .*at most/)
    assert.match(await send('create', { ...onHost, name: 'a', kubernetesVersion: 'v1.20' }), /a release from v1\.31/)
    assert.match(
      await send('create', { ...onHost, name: 'pinned', kubernetesVersion: '1.36' }),
      /^422 .*v1\.36\.\d+ has no executable/,
    )
    assert.deepEqual((await getCluster('pinned')).spec.kubernetes, { version: 'v1.36' })
    assert.match(await send('delete', await refer('pinned')), /^200 /)
    assert.match(await send('extend', { ...shop, duration: 'never' }), /^400 .*duration is/)
    assert.match(await send('constructor', {}), /^404 /)

    // The browser sends the cookie along with a request from another port of this machine.
    const other = parts.use(createServer((_, response) => response.end('other')))
    await new Promise((resolve) => other.listen(0, '127.0.0.1', resolve))
    await page.goto(`http://127.0.0.1:${other.address().port}/`)
    const url = `${own.origin}/api/delete`
    await page.evaluate(
      ([to, body]) => fetch(to, { method: 'POST', mode: 'no-cors', credentials: 'include', body }).then(() => 0),
      [url, JSON.stringify(shop)],
    )
    other.closeAllConnections()
    assert.equal((await getCluster('shop')).metadata.deletionTimestamp, undefined)
  })

  test('passes the browser a link that works once, because other users can read its arguments', async () => {
    const [folder, opened] = [join(cli.home, 'desktop'), join(cli.home, 'opened')]
    mkdirSync(folder)
    writeFileSync(join(folder, 'xdg-open'), `#!/bin/sh\necho "$1" > ${opened}\n`, { mode: 0o755 })
    const env = { DISPLAY: ':0', PATH: `${folder}:${process.env['PATH']}` }
    const { child, line } = await cli.start(`ui --kubeconfig ${join(cli.home, 'data/host.kubeconfig')}`, env)
    parts.defer(async () => void (await end(child, 'SIGTERM')))
    const given = await eventually('the browser is started', () => readFileSync(opened, 'utf8').trim() || undefined)
    const codes = []
    for (const url of [given, given, line, line]) codes.push((await fetch(url, { redirect: 'manual' })).status)
    assert.deepEqual(codes, [303, 403, 303, 303])
  })

  test("changes nothing without the flag, and nothing that the viewer's RBAC denies", async () => {
    const rules = [
      {
        apiGroups: ['tenantry.dev'],
        resources: ['virtualclusters'],
        verbs: ['get', 'list', 'watch'],
      },
    ]
    const metadata = { name: 'viewer' }
    await host.create(resources.serviceaccounts, { metadata }, at)
    await host.create(resources.roles, { metadata, rules }, onHost)
    const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', ...metadata }
    const subjects = [{ kind: 'ServiceAccount', ...metadata, ...at }]
    await host.create(resources.rolebindings, { metadata, roleRef, subjects }, onHost)
    const { status } = await host.create(
      resources.serviceaccounts,
      { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', metadata: {}, spec: {} },
      { ...at, ...metadata, subresource: 'token' },
    )
    const file = join(cli.home, 'viewer')
    writeFileSync(
      file,
      formatKubeconfig('viewer', { server: connection.server, ca: connection.ca, token: status.token }),
    )
    const links = await Promise.all([start('ui --no-open'), start(`ui --no-open --allow-changes --kubeconfig ${file}`)])
    const [readOnly, viewer] = await Promise.all(links.map(signIn))
    const shop = await refer('shop')
    const changes = {
      create: { ...onHost, name: 'new' },
      fork: { ...shop, forkName: 'new' },
      extend: { ...shop, duration: '1h' },
      pause: shop,
      resume: shop,
      delete: shop,
      getKubeconfig: shop,
    }
    for (const [name, body] of Object.entries(changes)) {
      assert.match(await readOnly.send(name, body), /^403 .*--allow-changes/)
      assert.match(await viewer.send(name, body), /^422 .*forbidden.*viewer/)
    }
    const logs = { ...shop, podNamespace: 'default', pod: 'crash', container: 'app' }
    assert.match(await readOnly.send('readLogs', logs), /^200 /)
    assert.match(await viewer.send('readLogs', logs), /^422 .*secrets.*forbidden/)
    await page.goto(links[1])
    await page.getByText('You may not list virtualclusters, pods, nodes, events, ingresses in the whole host').waitFor()
    await page.getByRole('link', { name: 'shop' }).click()
    await page.getByText(/^Only pods on the host are shown: .*forbidden/).waitFor()
    await click('Pause')
    await page
      .getByRole('alert')
      .getByText(/cannot pause virtual cluster "shop".*forbidden/)
      .waitFor()
    await checkLayout('denied')
  })
})
