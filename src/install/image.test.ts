import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withReleasedImage } from './image.ts'
import { renderObjects } from './objects.ts'
import { mergeSources, resolveOptions } from './values.ts'

const [DIGEST, OTHER] = ['a', 'b'].map((digit) => `sha256:${digit.repeat(64)}`)
const RELEASED = `registry.example/tenantry:1.0.0@${DIGEST}`

test('withReleasedImage pins the digest unless the user names another image', () => {
  for (const [set, released, expected] of [
    ['replicas=1', RELEASED, RELEASED],
    ['image.pullPolicy=Always', RELEASED, RELEASED],
    ['image.repository=registry.example/tenantry', RELEASED, RELEASED],
    ['image.repository=own.example/t', RELEASED, 'own.example/t:1.0.0'],
    ['image.tag=next', RELEASED, 'registry.example/tenantry:next'],
    [`image.digest=${OTHER}`, RELEASED, `registry.example/tenantry@${OTHER}`],
    ['replicas=1', 'registry.example/tenantry:1.0.0', 'registry.example/tenantry:1.0.0'],
    ['replicas=1', undefined, 'tenantry:1.0.0'],
  ]) {
    const options = resolveOptions(withReleasedImage(mergeSources({ set: [set] }), released))
    const objects = renderObjects(options, { namespace: 'tenantry', version: '1.0.0', serves: () => false })
    assert.equal(objects.find(({ kind }) => kind === 'StatefulSet').spec.template.spec.containers[0].image, expected)
  }
})
