import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KUBERNETES_VERSION } from '../support/kubernetes.ts'
import { focusOf, formatList, lists, parseList, readList, sampleOf } from './list.ts'

test('a list round-trips through its file format', () => {
  const text = formatList(['b [x]', 'a (y).', 'b [x]'], 'some.')
  assert.equal(text, `# Kubernetes ${KUBERNETES_VERSION}: some.\na (y).\nb [x]\n`)
  assert.deepEqual(parseList(text), ['a (y).', 'b [x]'])
  assert.deepEqual(parseList('\n  a  \n# b\n'), ['a'])
  assert.throws(() => parseList('# Kubernetes v1.2.3: old\na\n'), /is for Kubernetes v1.2.3, but the suite is for v/)
})

test('a focus selects exactly the tests of a list', () => {
  const names = readList(lists.classA)
  const focus = new RegExp(focusOf(['a (y).', '[sig-x] b | c']))
  for (const [name, selected] of [
    ['a (y).', true],
    ['a (y)x', false],
    ['[sig-x] b | c', true],
    ['a (y). more', false],
  ] as const)
    assert.equal(focus.test(name), selected)
  const all = new RegExp(focusOf(names))
  assert.ok(names.every((name) => all.test(name)))
})

test('the kept lists belong together', () => {
  const a = readList(lists.classA)
  const b = readList(lists.classB)
  assert.equal(new Set(a).size, 149)
  assert.equal(new Set(b).size, 91)
  const c = readList(lists.classC)
  // Every conformance test is in one of them.
  assert.equal(new Set([...a, ...b, ...c]).size, 462)
  for (const [file, all] of [
    [lists.knownGreen, a],
    [lists.knownGreenNodes, b],
    [lists.knownGreenNode, c],
    [lists.slow, [...a, ...b]],
  ] as const)
    assert.deepEqual(
      readList(file).filter((name) => !all.includes(name)),
      [],
    )
})

test('each test that needs containers passes on nodes of its own', () => {
  assert.deepEqual(readList(lists.knownGreenOwn).toSorted(), readList(lists.classC).toSorted())
})

test('each test passes in a trusted virtual cluster, and with default settings unless a reason is listed', () => {
  const all = [lists.classA, lists.classB, lists.classC].flatMap(readList)
  const red = readList(lists.redVirtual)
  assert.deepEqual([...readList(lists.knownGreenVirtual), ...red].toSorted(), all.toSorted())
  assert.deepEqual(readList(lists.knownGreenTrusted).toSorted(), all.toSorted())
})

test('a sample is always the same, and in the order of the list', () => {
  const names = readList(lists.classA)
  const sample = sampleOf(names, 20)
  assert.equal(sample.length, 20)
  assert.deepEqual(sample, sampleOf(names.toReversed(), 20).toReversed())
  assert.deepEqual(sampleOf(names, 20, 7), sampleOf(names, 20, 7))
  assert.notDeepEqual(sampleOf(names, 20, 7), sampleOf(names, 20, 8))
  assert.deepEqual(sampleOf(names, 1000), names)
})
