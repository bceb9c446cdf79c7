/** A built release on a real node, which pulls the image from a local registry. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { readOwnVersion } from '../../src/operations/version.ts'
import { buildEarlierCommit, LAST_RELEASE, REPOSITORY } from '../support/earlier-commit.ts'
import { eventually } from '../support/eventually.ts'
import { images } from '../support/node/images.ts'
import { adminOf } from '../support/node/manager.ts'
import { startNode } from '../support/node/node.ts'
import { skipWithoutNode } from '../support/node/requirements.ts'
import { goProgram } from '../support/programs.ts'
import { RELEASE, SKIP_WITHOUT_RELEASE } from '../support/release.ts'
import { Tenantry } from '../support/tenantry.ts'

const skip = SKIP_WITHOUT_RELEASE || skipWithoutNode()
const version = readOwnVersion()
/** Each commit, with the version that its manager reports. */
const EARLIER = { e01c31d0bf16ebc7920b2356c94ff925c4c36f84: 'unknown', [LAST_RELEASE]: '0.1.0' }

/** A directory on the node, because there is no dynamic provisioning. */
const VOLUME = {
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name: 'state' },
  spec: { capacity: { storage: '10Gi' }, accessModes: ['ReadWriteOnce'], hostPath: { path: '/var/lib/tenantry' } },
}

/** Starts a node with a registry, and pushes the release to it as the release workflow does. */
async function startHost(t: TestContext) {
  const user = new Tenantry()
  t.after(() => user[Symbol.dispose]())
  const node = await startNode()
  t.after(() => node[Symbol.asyncDispose]())
  await node.run('mkdir', ['--mode=777', '/var/lib/tenantry'])
  await node.run('kubectl', ['create', '-f', '-'], { input: JSON.stringify(VOLUME) })

  const bin = join(user.home, 'bin')
  mkdirSync(bin)
  symlinkSync(goProgram('helm4'), join(bin, 'helm'))
  const archive = `tenantry_${version}_linux_${process.arch.replace('x64', 'amd64')}.tar.gz`
  execFileSync('tar', ['-xzf', join(RELEASE, archive), '--strip-components=1', '-C', user.home])
  const env = { HOME: user.home, PATH: `${bin}:${node.entry.env['PATH']}` }
  const shell = (script: string) => node.run('bash', ['-ec', script], { env })
  const registry = await node.startRegistry('registry.example')
  await shell(`${join(import.meta.dirname, '../../scripts/release/push.sh')} ${RELEASE} ${registry}`)
  const image = (await shell(`cat ${RELEASE}/image.txt`)).trim()

  return {
    node,
    shell,
    registry,
    image,
    async runPod(name: string): Promise<void> {
      using tenant = await adminOf(node, 'team-a')
      await eventually('the pod is accepted', () => tenant.run(`run ${name} --image=${images.shell} -- sleep infinity`))
      await tenant.run(`wait --for=condition=Ready pod/${name} --timeout=300s`)
    },
    async assertReleaseRuns(): Promise<void> {
      assert.equal(await shell('kubectl -n tenantry get pod tenantry-0 -o jsonpath={.spec.containers[0].image}'), image)
      await eventually('the manager reports its version', async () => {
        return JSON.parse(await shell('tenantry version -o json')).manager === version
      })
    },
  }
}

test('the released chart installs from a registry with one command, and a tenant runs a pod', { skip }, async (t) => {
  const { shell, registry, image, runPod, assertReleaseRuns } = await startHost(t)
  const pushed = `docker://${registry}/example/tenantry@${image.split('@')[1]}`
  const { manifests } = JSON.parse(await shell(`skopeo inspect --raw --tls-verify=false ${pushed}`))
  assert.deepEqual(
    manifests.map(({ platform }) => `${platform.os}/${platform.architecture}`),
    ['linux/amd64', 'linux/arm64'],
  )

  const chart = `oci://${registry}/example/tenantry/charts/tenantry --version ${version} --plain-http`
  await shell(`helm install tenantry ${chart} --namespace tenantry --create-namespace --wait --timeout 10m`)
  await assertReleaseRuns()
  await shell('tenantry create team-a --timeout 600')
  await runPod('first')
})

for (const [commit, earlierVersion] of Object.entries(EARLIER))
  test(
    `the released CLI upgrades an installation of ${commit.slice(0, 8)} without restarting a pod`,
    { skip },
    async (t) => {
      const earlier = buildEarlierCommit(commit)
      const { node, shell, runPod, assertReleaseRuns } = await startHost(t)
      await node.importImage(earlier.image)
      await shell(`${process.execPath} ${earlier.bin} install --image ${REPOSITORY}:${earlier.tag} --timeout 600`)
      await shell(`${process.execPath} ${earlier.bin} create team-a --timeout 600`)
      await runPod('first')
      const listContainers = () =>
        shell(
          "kubectl get pods -A -l tenantry.dev/managed-by -o 'jsonpath={.items[*].status.containerStatuses[*].containerID}'",
        )
      const before = await listContainers()
      assert.match(before, /^containerd:\S+$/)
      assert.equal(JSON.parse(await shell('tenantry version -o json')).manager, earlierVersion)

      await shell('tenantry install --timeout 600')
      await assertReleaseRuns()
      // The second pod shows that the new syncer has started.
      await runPod('second')
      assert.ok((await listContainers()).split(' ').includes(before))
    },
  )
