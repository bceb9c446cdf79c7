import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OPTIONS, optionNames } from './options.ts'
import { resolveOptions, mergeSources, OptionError, type ValueSources } from './values.ts'

const options = (given: ValueSources) => resolveOptions(mergeSources(given))

test('options that are not set have their defaults', () => {
  const all = options({})
  for (const name of optionNames) assert.deepEqual(all.get(name), OPTIONS[name].default, name)
})

test('later values take precedence, and objects are merged', () => {
  const all = options({
    files: [{ persistence: { size: '1Gi' }, resources: { requests: { cpu: '1' } } }, { persistence: { size: '2Gi' } }],
    set: ['persistence.storageClass=fast', 'resources.limits.memory=null'],
  })
  assert.equal(all.get('persistence.size'), '2Gi')
  assert.equal(all.get('persistence.storageClass'), 'fast')
  assert.deepEqual(all.get('resources'), { requests: { cpu: '1', memory: '512Mi' }, limits: {} })
})

test('an invalid value is rejected with the name of the option and the fix', () => {
  for (const [set, message] of [
    ['persistance.size=1Gi', 'there is no option persistance.size; did you mean'],
    ['storageClass=x', 'there is no option storageClass; did you mean persistence.storageClass?'],
    ['persistence=1', 'persistence is not an option, but persistence.enabled,'],
    ['persistence.size=much', 'persistence.size is "much", it must be an amount such as 10Gi'],
    ['persistence.size=null', 'persistence.size has no value'],
    ['persistence.enabled=maybe', 'persistence.enabled is "maybe", it must be true or false'],
    [
      'image.tag=20240101',
      'image.tag is 20240101, it must be a string: put it in quotes in a values file, or use --set-string',
    ],
    ['image.pullPolicy=Sometimes', 'image.pullPolicy is "Sometimes", it must be one of Always, IfNotPresent, Never'],
    ['terminationGracePeriodSeconds=0', 'it must be a whole number from 1 to 3600'],
    ['nodeSelector.disk=1', 'nodeSelector has 1 for disk, it must be a string'],
    ['labels.tenantry\\.dev/component=x', 'labels has tenantry.dev/component, which is reserved for the installation'],
    ['tolerations=x', 'tolerations is "x", it must be a list of objects'],
  ] as const)
    assert.throws(
      () => options({ set: [set] }),
      (error: Error) => error instanceof OptionError && error.message.includes(message),
      set,
    )
})

test('processes is rejected where the memory limit cannot hold the workers', () => {
  const resolve = (set: string) => options({ set: [set] })
  for (const set of ['processes=10', 'processes=1,resources.limits.memory=256Mi', 'processes=32,resources=null'])
    resolve(set)
  resolve('processes=3,resources.limits.memory=704Mi')
  assert.throws(() => resolve('processes=3,resources.limits.memory=703Mi'), /processes=3 needs .* at least 704Mi/)
  assert.throws(() => resolve('processes=11'), /raise resources\.limits\.memory, or lower processes/)
})
