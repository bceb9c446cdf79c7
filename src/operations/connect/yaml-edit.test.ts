import assert from 'node:assert/strict'
import { test } from 'node:test'
import { load } from 'js-yaml'
import { updateYamlText } from './yaml-edit.ts'

const ORIGINAL = `# Managed by hand.
apiVersion: v1
contexts:
# Careful: production.
- context: {cluster: prod}   # inline
  # inside
  name: prod
- name: old
  context: {}
current-context: prod # usual
# The end.
`
const prod = { context: { cluster: 'prod' }, name: 'prod' }
const old = { name: 'old', context: {} }
const added = { name: 'new', context: { cluster: 'new' } }

test('updateYamlText keeps comments and formatting while items come and go', () => {
  const before = { apiVersion: 'v1', contexts: [prod, old], 'current-context': 'prod' }
  const connected = updateYamlText(ORIGINAL, { ...before, contexts: [prod, old, added], 'current-context': 'new' })
  assert.equal(
    connected,
    ORIGINAL.replace('current-context: prod', '- name: new\n  context:\n    cluster: new\ncurrent-context: new'),
  )
  assert.equal(updateYamlText(connected, before), ORIGINAL)
})

test('updateYamlText keeps CRLF line endings', () => {
  const text = updateYamlText(ORIGINAL.replaceAll('\n', '\r\n'), { apiVersion: 'v1', contexts: [prod, added] })
  assert.doesNotMatch(text, /(?<!\r)\n/)
  assert.match(text, /# inline/)
})

test('updateYamlText yields the value and keeps the comment lines of any layout', () => {
  const value = { kind: 'Config', contexts: [old, added], users: [] }
  for (const original of [
    '# note\n',
    '---\n# note\ncontexts: []\n...\n',
    '# note\n{"contexts": [{"name": "old", "context": {}}]}',
    'contexts:\n  # note\n  - name: gone\n    context: &shared {}\n  - name: old\n    context: *shared\n',
    'users:\n    # note\n    -   name: gone\n"contexts": null\n',
    '  # note\n  kind: Config\n',
  ]) {
    const text = updateYamlText(original, value)
    assert.deepEqual(load(text), value, original)
    assert.match(text, /# note/, original)
  }
})
