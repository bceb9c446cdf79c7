/** The parts of a release that need no build. */
import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { load } from 'js-yaml'
import manifest from '../../package.json' with { type: 'json' }
import { locked, NODE_PACKAGES, packageOf } from '../../scripts/image/npm.ts'
import { locateRelease } from '../../scripts/release/names.ts'

const cwd = join(import.meta.dirname, '../..')
const read = (file: string) => load(readFileSync(join(cwd, file), 'utf8'))

test('locateRelease uses lower case for the image, and rejects other names than OWNER/NAME', () => {
  assert.deepEqual(locateRelease('Some-One/Tenantry', 'ghcr.io', '1.0.0'), {
    url: 'https://github.com/Some-One/Tenantry',
    imageName: 'ghcr.io/some-one/tenantry:1.0.0',
  })
  for (const name of ['tenantry', 'a/b/c', 'a/$(b)', 'a/b"', 'https://github.com/a/b'])
    assert.throws(() => locateRelease(name, 'ghcr.io', '1.0.0'), /must be OWNER\/NAME/)
})

test('the archives have the Node that the npm package downloads', () => {
  const paths = Object.values(NODE_PACKAGES).flatMap(Object.values)
  assert.deepEqual(Object.fromEntries(paths.map((path) => [packageOf(path), locked[path].version])), manifest.runtime)
})

test('the workflows pin actions to commits, and only the job that publishes may write', () => {
  const workflows = globSync('.github/workflows/*', { cwd }).map(read)
  const jobs = workflows.flatMap((one) => Object.entries(one.jobs))
  const actions = globSync(['action.yml', '.github/actions/*/action.yml'], { cwd }).map((file) => read(file).runs)
  const used = [...jobs.map(([, job]) => job), ...actions]
    .flatMap((one) => one.steps ?? [one])
    .flatMap((one) => one.uses ?? [])
  assert.deepEqual(
    used.filter((name) => !/^\.\/|@[0-9a-f]{40}$/.test(name)),
    [],
  )
  for (const { permissions } of workflows) assert.deepEqual(permissions, { contents: 'read' })
  const writers = jobs.filter(([, job]) => JSON.stringify(job.permissions ?? '').includes('write'))
  assert.deepEqual(
    writers.map(([name]) => name),
    ['publish'],
  )
})
