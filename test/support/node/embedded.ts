/** An embedded cluster as the control plane of a real node: `tenantry cluster` on the node's machine, without simulated nodes. */
import type { ChildProcess } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { formatKubeconfig, parseKubeconfig } from '../../../src/client/kubeconfig.ts'
import type { Site } from '../control-plane.ts'
import { eventually } from '../eventually.ts'
import { freePort, Processes } from '../processes.ts'
import { bin } from '../tenantry.ts'
import type { Plane } from './node.ts'

/** For `startNode`: `controlPlane: embedded`. It keeps its state on disk, so that it can be started again. */
export async function embedded(site: Site): Promise<Plane> {
  const port = await freePort()
  const processes = new Processes(site.launcher)
  const file = join(site.dir, 'tenantry.kubeconfig')
  // prettier-ignore
  const words = [
    'cluster', '--nodes', '0', '--address', site.address, '--port', `${port}`, '--data-dir', join(site.dir, 'tenantry'), '--write-kubeconfig', file,
  ]
  const log = join(site.dir, 'tenantry.log')
  const start = async (): Promise<ChildProcess> => {
    const child = processes.start('tenantry', process.execPath, [bin, ...words], log)
    await eventually('the embedded cluster is ready', () => {
      processes.check()
      return readFileSync(log, 'utf8').split('cluster is ready').length > starts
    })
    starts++
    return child
  }
  let starts = 1
  let child = await start()
  await site.open(port)
  return {
    // Its certificate has the address of the node and this name.
    kubeconfig: formatKubeconfig('embedded', {
      ...parseKubeconfig(readFileSync(file, 'utf8')),
      server: `https://127.0.0.1:${port}`,
      tlsServerName: 'localhost',
    }),
    restart: async () => {
      await processes.kill(child)
      child = await start()
    },
  }
}
