import assert from 'node:assert/strict'
import { test } from 'node:test'
import { HttpsClient } from '../../client/https.ts'
import { parseKubeconfig } from '../../client/kubeconfig.ts'
import { resources } from '../../client/resources.ts'
import { createCluster } from '../../index.ts'
import { requestOf } from '../../machinery/pki/new-request.ts'
import { workloads } from '../resources.ts'
import type { SigningRequest } from './signers.ts'

const ROLE = 'system:certificates.k8s.io:certificatesigningrequests:nodeclient'
const GROUP = 'system:bootstrappers'

test('only authorized kubelet certificate requests are approved automatically', async () => {
  await using cluster = await createCluster({ nodes: 0 })
  const as = (name: string) =>
    new HttpsClient(parseKubeconfig(cluster.kubeconfig), { actAs: { name, groups: [GROUP, 'system:authenticated'] } })
  const [kubelet, stranger] = [as('kubelet'), as('stranger')]
  try {
    const bind = (name: string, subject: object) =>
      cluster.client.create(resources.clusterrolebindings, {
        apiVersion: 'rbac.authorization.k8s.io/v1',
        kind: 'ClusterRoleBinding',
        metadata: { name: `bootstrap-${name.split(':').at(-1)}` },
        roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name },
        subjects: [{ apiGroup: 'rbac.authorization.k8s.io', ...subject }],
      })
    const createRequest = (
      client: HttpsClient,
      name: string,
      commonName: string,
      signer = 'kubernetes.io/kube-apiserver-client-kubelet',
    ) =>
      client.create(workloads.certificatesigningrequests, {
        apiVersion: 'certificates.k8s.io/v1',
        kind: 'CertificateSigningRequest',
        metadata: { name },
        spec: {
          request: Buffer.from(requestOf({ commonName, organizations: ['system:nodes'] }).request).toString('base64'),
          signerName: signer,
          usages: ['digital signature', 'client auth'],
        },
      })
    const find = (name: string) =>
      cluster.client.get(workloads.certificatesigningrequests, name) as Promise<SigningRequest>

    await bind('system:node-bootstrapper', { kind: 'Group', name: GROUP })
    await bind(ROLE, { kind: 'User', name: 'kubelet' })
    await createRequest(stranger, 'stranger', 'system:node:a')
    await createRequest(kubelet, 'other', 'system:node:a', 'kubernetes.io/kube-apiserver-client')
    await createRequest(kubelet, 'wrong', 'node-a')
    await createRequest(kubelet, 'right', 'system:node:a')
    const signed = await new Promise<SigningRequest>((resolve) => {
      const requests = cluster.client.informer<SigningRequest>(workloads.certificatesigningrequests)
      requests.onEvent(({ object }) => {
        if (object.metadata.name === 'right' && object.status?.certificate !== undefined) resolve(object)
      })
    })
    assert.equal(signed.status!.conditions![0]!.reason, 'AutoApproved')
    for (const name of ['stranger', 'other', 'wrong'])
      assert.equal((await find(name)).status?.conditions, undefined, name)
  } finally {
    await Promise.all([kubelet.close(), stranger.close()])
  }
})
