/** A small tmpfs, and the scenario on it that both engines share. */
import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { appendFileSync, mkdtempDisposableSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { loadCommand } from '../../src/cli/commands.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { put } from '../../src/store/contract.suite.ts'
import { eventually } from './eventually.ts'
import { at, deploy, ManagedHost } from './managers.ts'

export const skip =
  process.env['CI'] !== 'true' &&
  spawnSync('unshare', ['--mount', 'true']).status !== 0 &&
  'needs the permission to mount a tmpfs'

export function mountVolume() {
  using stack = new DisposableStack()
  const { path } = stack.use(mkdtempDisposableSync(join(tmpdir(), 'tenantry-volume-')))
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=16m', 'tmpfs', path])
  stack.defer(() => void execFileSync('umount', ['--lazy', path]))
  const fill = () =>
    assert.throws(() => appendFileSync(join(path, 'other'), Buffer.alloc(17 << 20)), { code: 'ENOSPC' })
  return Object.assign(stack.move(), { path, fill })
}

export async function checkFailedWake(engine: string): Promise<void> {
  using volume = mountVolume()
  await using host = await ManagedHost.start()
  symlinkSync(volume.path, host.path('data'))
  writeFileSync(host.path('kubeconfig'), host.kubeconfig)
  await using first = new AsyncDisposableStack()
  const current = first.use(await host.manager('data'))
  await host.create('a', { spec: { engine } })
  await host.phase('a', 'Running')
  const { data } = await host.client.get(resources.secrets, 'a-kubeconfig', at)
  await using stack = new AsyncDisposableStack()
  const connect = () =>
    stack.adopt(new HttpsClient(parseKubeconfig(atob(data.kubeconfig)), { retries: 0 }), (one) => one.close())
  await deploy(connect())
  const patch = { type: 'merge', body: { spec: { sleep: { afterIdle: '1s' } } } } as const
  await host.client.patch(resources.virtualclusters, 'a', patch, at)
  await host.phase('a', 'Sleeping')

  const filler = await current.runtime.store.open('filler')
  volume.fill()
  // The write-ahead log may have room left.
  await assert.rejects(
    async () => {
      for (;;) await filler.write([put(`core/configmaps/d/${filler.revision}`, '')])
    },
    { code: 'full' },
  )
  const client = connect()
  for (let i = 0; i < 2; i++)
    await assert.rejects(client.list(resources.pods), { code: 503, message: /cannot wake up: the store is full/ })
  const options = { kubeconfig: host.path('kubeconfig'), output: host.path('backup') }
  await (await loadCommand('backup')).run({ words: ['a'], rest: [], options })
  assert.match(gunzipSync(readFileSync(options.output)).toString(), /default\/settings/)

  await first.disposeAsync()
  volume.fill()
  await using _ = await host.manager('data')
  await eventually('the next manager responds with the cause', async () => {
    await assert.rejects(client.list(resources.pods), { code: 503, message: /cannot wake up: the store is full/ })
    return true
  })

  rmSync(join(volume.path, 'other'))
  await eventually('the cluster wakes', () => client.list(resources.pods))
}
