/** The runbook for the loss of the host, with files in the volumes of a CSI driver. */
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import { test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { eventually } from '../support/eventually.ts'
import { restoreVolumes } from '../support/host-backup-tool.ts'
import { runHostLossDrill } from '../support/host-loss-drill.ts'
import { Kubectl } from '../support/kubectl.ts'
import { kubernetesDir } from '../support/kubernetes.ts'
import { CLASS, hasCsi, startCsi } from '../support/node/csi.ts'
import { images } from '../support/node/images.ts'
import { startNode } from '../support/node/node.ts'
import { skipWithoutNode } from '../support/node/requirements.ts'

const skip = skipWithoutNode() || (!hasCsi() && 'it needs Go')

async function runInPod(kubeconfig: string, command: string): Promise<string> {
  using tenant = new Kubectl(join(kubernetesDir(), 'kubectl'), kubeconfig)
  return await tenant.run(['exec', 'db', '--', 'sh', '-c', command])
}

/** Like a data mover, it provisions a new volume for each claim and copies the file into it. */
async function moveData(site, selected, files): Promise<void> {
  const claims = selected.claims.map(({ metadata, spec }) => ({ metadata, spec: { ...spec, volumeName: undefined } }))
  await restoreVolumes(site.client, { ...selected, volumes: [], claims })
  for (const { metadata, spec } of selected.claims) {
    const volume = await eventually(`the claim ${metadata.name} has a volume`, async () => {
      const claim = await site.client.get(resources.persistentvolumeclaims, metadata.name, {
        namespace: metadata.namespace,
      })
      return claim.spec.volumeName
    })
    await site.node.run('tee', [site.locateFile(volume)], { input: files.get(spec.volumeName) })
  }
}

async function startSite() {
  await using cleanup = new AsyncDisposableStack()
  const node = cleanup.use(await startNode())
  const directory = await startCsi(node)
  const client = cleanup.adopt(new HttpsClient(parseKubeconfig(node.kubeconfig)), (one) => one.close())
  const locateFile = (volume: string): string => join(directory, 'volumes', volume, 'file')
  const started = cleanup.move()
  return {
    node,
    client,
    locateFile,
    kubeconfig: node.kubeconfig,
    storageClass: CLASS,
    container: { image: images.shell, command: ['sh', '-c', 'sleep 3600'] },
    writeData: (kubeconfig) => runInPod(kubeconfig, `echo ${randomUUID()} > /data/file; cat /data/file`),
    readData: (kubeconfig) => runInPod(kubeconfig, 'cat /data/file'),
    async saveData({ claims }) {
      const files = new Map()
      for (const { spec } of claims) files.set(spec.volumeName, await node.run('cat', [locateFile(spec.volumeName)]))
      return (site, selected) => moveData(site, selected, files)
    },
    [Symbol.asyncDispose]: () => started.disposeAsync(),
  }
}

test('the commands of the manual recover 20 clusters of a lost host with their files', { skip }, () =>
  runHostLossDrill(startSite),
)
