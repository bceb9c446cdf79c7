import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { test, type TestContext } from 'node:test'
import { getRuleKey, type Rules } from './contract.ts'
import { NetworkNamespace } from './network-namespace.ts'

const able = process.platform === 'linux' && spawnSync('unshare', ['--net', 'nft', 'list', 'ruleset']).status === 0
const skip = !able && 'needs root and nft'

const rulesOf = (...endpoints: readonly string[]): Rules => {
  const rule = { address: '10.96.0.1', protocol: 'tcp', port: 80, endpoints, sticky: false } as const
  return new Map([[getRuleKey(rule), rule]])
}
const [first, second] = [rulesOf('10.0.0.1 80'), rulesOf('10.0.0.2 80')]

interface Sandbox {
  readonly place: NetworkNamespace
  nft(...words: readonly string[]): string
}

async function sandbox(t: TestContext): Promise<Sandbox> {
  const child = spawn('unshare', ['--net', 'sh', '-c', 'echo; exec sleep infinity'], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  await once(child.stdout, 'data')
  const place = new NetworkNamespace(`/proc/${child.pid}/ns/net`, 'pod')
  t.after(() => {
    place.close()
    child.kill('SIGKILL')
  })
  return {
    place,
    nft: (...words) =>
      spawnSync('nsenter', ['--net', `--target=${child.pid}`, 'nft', ...words], { encoding: 'utf8' }).stdout,
  }
}

test('NetworkNamespace applies a batch to all namespaces even if one of them fails', { skip }, async (t) => {
  const all = await Promise.all(Array.from({ length: 3 }, () => sandbox(t)))
  await Promise.all(all.map(({ place }) => place.apply(first)))
  for (const { nft } of all) assert.match(nft('list', 'ruleset'), /10\.0\.0\.1 \. 80/)
  const results = await Promise.allSettled(
    all.map(({ place }, index) => place.apply(index === 1 ? rulesOf('nowhere 80') : second, first)),
  )
  assert.deepEqual(
    results.map(({ status }) => status),
    ['fulfilled', 'rejected', 'fulfilled'],
  )
  assert.match(String((results[1] as PromiseRejectedResult).reason), /nft exited with 1: .*nowhere/s)
  const now = all.map(({ nft }) => /10\.0\.0\.\d/.exec(nft('list', 'ruleset'))![0])
  assert.deepEqual(now, ['10.0.0.2', '10.0.0.1', '10.0.0.2'])
})

test('NetworkNamespace recreates deleted rules with the next change', { skip }, async (t) => {
  const { place, nft } = await sandbox(t)
  await place.apply(first)
  nft('flush', 'ruleset')
  await place.apply(second, first)
  assert.match(nft('list', 'ruleset'), /10\.0\.0\.2 \. 80/)
})
