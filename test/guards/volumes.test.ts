/** Volumes must not expose node files, storage that uses node credentials, or other tenants' volumes. */
import '../support/sealed.ts'
import { after, before, suite, test } from 'node:test'
import { resources } from '../../src/index.ts'
import { at, pod, World } from './world.ts'

const OUTSIDE =
  /mounts external storage, which the host administrator does not allow \(rule volumes\): use a PersistentVolumeClaim|not allowed|restricted volume/

/** The volume source and the expected rejection. */
const REJECTED: Readonly<Record<string, readonly [source: object, message: RegExp]>> = {
  'files of the node': [{ hostPath: { path: '/etc' } }, /hostPath volumes \(volume "v"\)/],
  'the socket of the node’s containers': [
    { hostPath: { path: '/run/containerd/containerd.sock', type: 'Socket' } },
    /hostPath volumes/,
  ],
  'a program of the node': [
    { flexVolume: { driver: 'example.com/x' } },
    /flexVolume would run a driver binary on the node/,
  ],
  'git on the node': [{ gitRepo: { repository: 'https://git.example/x.git' } }, /gitRepo would run git on the node/],
  nfs: [{ nfs: { server: 'files.example', path: '/' } }, OUTSIDE],
  iscsi: [{ iscsi: { targetPortal: '192.0.2.1:3260', iqn: 'iqn.2001-04.example:x', lun: 0 } }, OUTSIDE],
  fc: [{ fc: { targetWWNs: ['500a0982991b8dc5'], lun: 0 } }, OUTSIDE],
  rbd: [{ rbd: { monitors: ['192.0.2.1:6789'], image: 'x' } }, OUTSIDE],
  cephfs: [{ cephfs: { monitors: ['192.0.2.1:6789'] } }, OUTSIDE],
  glusterfs: [{ glusterfs: { endpoints: 'x', path: 'x' } }, OUTSIDE],
  cinder: [{ cinder: { volumeID: 'x' } }, OUTSIDE],
  quobyte: [{ quobyte: { registry: 'x:7861', volume: 'x' } }, OUTSIDE],
  flocker: [{ flocker: { datasetName: 'x' } }, OUTSIDE],
  portworx: [{ portworxVolume: { volumeID: 'x' } }, OUTSIDE],
  scaleIO: [
    { scaleIO: { gateway: 'https://192.0.2.1', system: 'x', volumeName: 'x', secretRef: { name: 'x' } } },
    OUTSIDE,
  ],
  storageos: [{ storageos: { volumeName: 'x' } }, OUTSIDE],
  vsphere: [{ vsphereVolume: { volumePath: '[x] x' } }, OUTSIDE],
  photon: [{ photonPersistentDisk: { pdID: 'x' } }, OUTSIDE],
  'a disk of AWS': [{ awsElasticBlockStore: { volumeID: 'x' } }, OUTSIDE],
  'a disk of Google': [{ gcePersistentDisk: { pdName: 'x' } }, OUTSIDE],
  'a disk of Azure': [{ azureDisk: { diskName: 'x', diskURI: 'https://x.blob.core.windows.net/x/x.vhd' } }, OUTSIDE],
  'files of Azure': [{ azureFile: { secretName: 'x', shareName: 'x' } }, OUTSIDE],
}

suite('volumes may not be', () => {
  let world: World
  before(async () => (world = await World.start()))
  after(() => world[Symbol.asyncDispose]())

  const using = (name: string, source: object) => pod(name, { volumes: [{ name: 'v', ...source }] })
  for (const [what, [source, message]] of Object.entries(REJECTED))
    test(what, () =>
      world.assertRejected(() => world.tenant.client.create(resources.pods, using('p', source), at), message),
    )

  test('a CSI driver of the node, or access to the other objects that its pod uses', async () => {
    const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'besides' } }
    await world.tenant.client.create(resources.secrets, secret, at)
    const volumes = [
      { name: 'v', csi: { driver: 'secrets.example' } },
      { name: 's', secret: { secretName: 'besides' } },
    ]
    await world.assertNotSynced(resources.pods, pod('user', { volumes }), /CSI driver secrets\.example/)
  })
})
