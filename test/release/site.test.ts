/** The built docs site in a browser, at the address that GitHub Pages gives it. */
import assert from 'node:assert/strict'
import { existsSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { BROWSER_TIMEOUT_MS, openBrowser, skipWithoutBrowser } from '../support/browser.ts'

const SITE = process.env['TENANTRY_SITE'] ?? ''
const ADDRESS = 'https://example.github.io/Tenantry/'
const skip = (SITE === '' && 'it tests a built site: run ".ci/full site"') || skipWithoutBrowser

test('MkDocs renders every list and table that GitHub renders', { skip }, () => {
  const files = globSync('**/index.html', { cwd: SITE })
  assert.ok(files.length > 30)
  const problems = files.flatMap((file) => {
    const html = readFileSync(join(SITE, file), 'utf8').replaceAll(/<pre[^]*?<\/pre>/g, '')
    return (html.match(/^ *(- |\d+\. |\|-|```).*/gm) ?? []).map((line) => `${file}: ${line}`)
  })
  assert.deepEqual(problems, [], `put an empty line before each list and table:\n${problems.join('\n')}`)
})

for (const width of [1280, 375])
  test(`search leads to a page that fits a width of ${width} pixels`, { skip }, async () => {
    await using browser = await openBrowser()
    const context = await browser.newContext({ viewport: { width, height: 800 } })
    context.setDefaultTimeout(BROWSER_TIMEOUT_MS)
    // No request leaves the browser.
    await context.route(/./, (route) => {
      const url = route.request().url().split('?')[0]
      const path = join(SITE, url.slice(ADDRESS.length), url.endsWith('/') ? 'index.html' : '')
      return url.startsWith(ADDRESS) && existsSync(path) ? route.fulfill({ path }) : route.abort()
    })
    const page = await context.newPage()
    await page.goto(ADDRESS)
    if (width < 960) await page.locator('.md-header__button[for=__search]').click()
    await page.getByRole('textbox', { name: 'Search' }).pressSequentially('storeLimit')
    await page.locator('.md-search-result__link[href*="reference/virtualcluster/"]').first().click()
    await page.getByRole('heading', { level: 1, name: 'VirtualCluster reference' }).waitFor()
    assert.ok((await page.evaluate('document.documentElement.scrollWidth')) <= width)
  })
