/** The runbook for the loss of the host, with simulated volumes. test/node/host-loss.test.ts has volumes with files. */
import { test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { restoreVolumes } from '../support/host-backup-tool.ts'
import { runHostLossDrill } from '../support/host-loss-drill.ts'
import { findKubectl, skipWithout } from '../support/kubernetes.ts'
import { ManagedHost } from '../support/managers.ts'
import { storageClassOf } from '../support/volumes.ts'

async function startSite() {
  const host = await ManagedHost.start()
  const { client, kubeconfig } = host
  await client.create(resources.storageclasses, storageClassOf('fast'))
  // A simulated volume has no files, so its name stands for them.
  const findVolume = async (_kubeconfig, { metadata: { namespace }, spec }) => {
    const { claimName } = spec.volumes.find(({ name }) => name === 'data').persistentVolumeClaim
    return (await client.get(resources.persistentvolumeclaims, claimName, { namespace })).spec.volumeName
  }
  return {
    client,
    kubeconfig,
    storageClass: 'fast',
    container: { image: 'db' },
    writeData: findVolume,
    readData: findVolume,
    saveData: async () => (site, selected) => restoreVolumes(site.client, selected),
    [Symbol.asyncDispose]: () => host[Symbol.asyncDispose](),
  }
}

const skip = skipWithout(findKubectl(), 'kubectl')

test('the commands of the manual recover 20 clusters of a lost host with their volumes', { skip }, () =>
  runHostLossDrill(startSite),
)
