/** An embedded host whose data can be saved and restored, like etcd. It keeps its port and its credentials. */
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { createCluster } from '../../src/index.ts'

export async function startRestorableHost() {
  const root = mkdtempSync(join(tmpdir(), 'tenantry-restorable-'))
  const start = () => createCluster({ store: 'sqlite', dataDir: join(root, 'data'), nodes: 1 })
  let cluster = await start()
  const { kubeconfig } = cluster
  const client = new HttpsClient(parseKubeconfig(kubeconfig))
  async function copy(from: string, to: string): Promise<void> {
    await cluster[Symbol.asyncDispose]()
    rmSync(join(root, to), { recursive: true, force: true })
    cpSync(join(root, from), join(root, to), { recursive: true })
    cluster = await start()
  }
  return {
    kubeconfig,
    client,
    save: () => copy('data', 'snapshot'),
    restore: () => copy('snapshot', 'data'),
    async [Symbol.asyncDispose](): Promise<void> {
      await client.close()
      await cluster[Symbol.asyncDispose]()
      rmSync(root, { recursive: true, force: true })
    },
  }
}
