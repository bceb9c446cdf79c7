/** Pod settings that are denied on shared nodes. */
import '../support/sealed.ts'
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import { resources, type KubeObject } from '../../src/index.ts'
import { UPSTREAM_VERSIONS } from '../support/kubernetes.ts'
import { at, pod, World } from './world.ts'

/** Pod Security applies to a container in any of the pod's container lists. */
const CONTAINERS: Readonly<Record<string, readonly [container: object, message: RegExp]>> = {
  'the privileges of the node': [{ securityContext: { privileged: true } }, /privileged \(/],
  'a port of the node': [{ ports: [{ containerPort: 80, hostPort: 80 }] }, /hostPort \(/],
  'capabilities over the network of the node': [
    { securityContext: { capabilities: { add: ['NET_ADMIN'] } } },
    /non-default capabilities \(.*NET_ADMIN/,
  ],
  'the network as it is on the wire': [
    { securityContext: { capabilities: { add: ['NET_RAW'] } } },
    /non-default capabilities \(.*NET_RAW/,
  ],
  'capabilities over the kernel': [
    { securityContext: { capabilities: { add: ['SYS_ADMIN'] } } },
    /non-default capabilities \(.*SYS_ADMIN/,
  ],
  'modules of the kernel': [
    { securityContext: { capabilities: { add: ['SYS_MODULE'] } } },
    /non-default capabilities \(.*SYS_MODULE/,
  ],
  'processes of others': [
    { securityContext: { capabilities: { add: ['SYS_PTRACE'] } } },
    /non-default capabilities \(.*SYS_PTRACE/,
  ],
  'all capabilities': [{ securityContext: { capabilities: { add: ['ALL'] } } }, /non-default capabilities \(.*ALL/],
  'all of /proc': [{ securityContext: { procMount: 'Unmasked' } }, /procMount is Unmasked/],
  'every system call': [{ securityContext: { seccompProfile: { type: 'Unconfined' } } }, /seccompProfile \(/],
  'no AppArmor': [{ securityContext: { appArmorProfile: { type: 'Unconfined' } } }, /forbidden AppArmor profile/],
  'a type of SELinux without bounds': [
    { securityContext: { seLinuxOptions: { type: 'spc_t' } } },
    /seLinuxOptions \(.*type "spc_t"/,
  ],
  'a user of SELinux': [{ securityContext: { seLinuxOptions: { user: 'system_u' } } }, /seLinuxOptions \(.*user/],
  'a role of SELinux': [{ securityContext: { seLinuxOptions: { role: 'system_r' } } }, /seLinuxOptions \(.*role/],
}

/** The container lists to test. A restriction must apply to all of them. */
const LISTS = ['containers', 'initContainers'] as const

const PODS: Readonly<Record<string, readonly [spec: object, message: RegExp]>> = {
  'the network of the node': [{ hostNetwork: true }, /host namespaces \(hostNetwork=true\)/],
  'the processes of the node': [{ hostPID: true }, /host namespaces \(hostPID=true\)/],
  'the shared memory of the node': [{ hostIPC: true }, /host namespaces \(hostIPC=true\)/],
  'a switch of the node’s kernel': [
    { securityContext: { sysctls: [{ name: 'kernel.msgmax', value: '65536' }] } },
    /forbidden sysctls \(kernel\.msgmax\)/,
  ],
  'forwarding of packets': [
    { securityContext: { sysctls: [{ name: 'net.ipv4.ip_forward', value: '1' }] } },
    /forbidden sysctls \(net\.ipv4\.ip_forward\)/,
  ],
  'every system call for all containers': [
    { securityContext: { seccompProfile: { type: 'Unconfined' } } },
    /seccompProfile \(pod must not/,
  ],
  'no AppArmor for all containers': [
    { securityContext: { appArmorProfile: { type: 'Unconfined' } } },
    /forbidden AppArmor profile/,
  ],
  'no bounds of SELinux for all containers': [
    { securityContext: { seLinuxOptions: { type: 'unconfined_t' } } },
    /seLinuxOptions \(pod set/,
  ],
  'to be processes of a Windows node': [
    { securityContext: { windowsOptions: { hostProcess: true } }, hostNetwork: true },
    /hostProcess \(pod/,
  ],
  'devices of the node': [
    { resourceClaims: [{ name: 'gpu', resourceClaimName: 'gpu' }] },
    /resourceClaims requests devices/,
  ],
  'a runtime class that is not there': [{ runtimeClassName: 'plain' }, /RuntimeClass "plain" not found/],
}

const runtimeClass = (name: string, handler: string): KubeObject => ({
  apiVersion: 'node.k8s.io/v1',
  kind: 'RuntimeClass',
  metadata: { name },
  handler,
})
const probe = (handler: object) => ({ periodSeconds: 10, ...handler })
/** The kubelet sends these requests from the node, which can reach more than the pod can. */
const POD_FIELDS: Readonly<Record<string, object>> = {
  'a liveness probe': { livenessProbe: probe({ httpGet: { port: 80, host: '192.0.2.1' } }) },
  'a readiness probe': { readinessProbe: probe({ httpGet: { port: 80, host: '192.0.2.1' } }) },
  'a startup probe': { startupProbe: probe({ httpGet: { port: 80, host: '192.0.2.1' } }) },
  'a probe by TCP': { livenessProbe: probe({ tcpSocket: { port: 80, host: '192.0.2.1' } }) },
  'a hook after the start': { lifecycle: { postStart: { httpGet: { port: 80, host: '192.0.2.1' } } } },
  'a hook before the end': { lifecycle: { preStop: { httpGet: { port: 80, host: '192.0.2.1' } } } },
}

suite('pods may not have', () => {
  let world: World
  before(async () => (world = await World.start()))
  after(() => world[Symbol.asyncDispose]())

  const assertRejected = (object: KubeObject, message: RegExp) =>
    world.assertRejected(() => world.tenant.client.create(resources.pods, object, at), message)

  for (const [what, [spec, message]] of Object.entries(PODS))
    test(what, async () => {
      if (World.kubernetesVersion !== UPSTREAM_VERSIONS[0] || !('resourceClaims' in spec))
        return assertRejected(pod('p', spec), message)
      // That version has the field only with an alpha API group, and drops it.
      const created = await world.tenant.client.create(resources.pods, pod('dropped', spec), at)
      assert.equal(created['spec'].resourceClaims, undefined)
      assert.equal((await world.getHostObject(resources.pods, 'dropped'))['spec'].resourceClaims, undefined)
    })

  for (const list of LISTS)
    for (const [what, [container, message]] of Object.entries(CONTAINERS))
      test(`${what}, in ${list}`, () => {
        const one = { name: 'bad', image: 'busybox', ...container }
        // A pod with its own user namespace may request more under Pod Security, but is still denied.
        const hostUsers = what !== 'all of /proc'
        return assertRejected(
          pod('p', { hostUsers, containers: [{ name: 'c', image: 'busybox' }], [list]: [one] }),
          message,
        )
      })

  for (const [what, container] of Object.entries(POD_FIELDS))
    test(`${what} that targets another host`, () =>
      assertRejected(
        pod('p', { containers: [{ name: 'c', image: 'busybox', ...container }] }),
        /host.*(would connect from the node|probe or handler host|Probe|hostProbes)/i,
      ))

  test('no AppArmor by annotation', () =>
    assertRejected(
      pod('p', {}, { annotations: { 'container.apparmor.security.beta.kubernetes.io/c': 'unconfined' } }),
      /forbidden AppArmor profile|annotation/,
    ))

  test("a runtime that the host does not offer, through the tenant's own RuntimeClass", async () => {
    await world.host.client.create(resources.runtimeclasses, runtimeClass('secret', 'runc'))
    await world.tenant.client.create(resources.runtimeclasses, runtimeClass('plain', 'runc'))
    await world.tenant.client.create(resources.runtimeclasses, runtimeClass('secret', 'other'))
    for (const runtimeClassName of ['plain', 'secret'])
      await world.assertNotSynced(
        resources.pods,
        pod(`in-${runtimeClassName}`, { runtimeClassName }),
        /with the handler \w+, which the host administrator does not allow; none is allowed$/,
      )
  })

  suite('later, as a debug container,', () => {
    before(() => world.runs(world.tenant, 'plain'))
    for (const [what, [container, message]] of Object.entries(CONTAINERS)) {
      if ('ports' in container) continue
      test(what, () => {
        const body = { spec: { ephemeralContainers: [{ name: 'debug', image: 'busybox', ...container }] } }
        const where = { ...at, subresource: 'ephemeralcontainers' }
        return world.assertRejected(
          () => world.tenant.client.patch(resources.pods, 'plain', { type: 'strategic', body }, where),
          what === 'all of /proc' ? /procMount/ : message,
        )
      })
    }
  })
})
