import assert from 'node:assert/strict'
import { execFileSync, spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { test } from 'node:test'
import { buildHostService, buildHostSlice } from './fixture.ts'
import { ServiceModel } from './model.ts'
import { NetworkNamespace } from './network-namespace.ts'
import { parseService, parseSlice } from './objects.ts'

const able =
  process.platform === 'linux' &&
  spawnSync('unshare', ['--net', 'ip', 'link', 'add', 'vx', 'type', 'vxlan', 'id', '1', 'dstport', '4789']).status === 0

/** A server that responds with the name of its tenant. */
const SERVER =
  'require("node:http").createServer((_, answer) => answer.end(process.argv[1])).listen(8080, () => console.log("listening"))'

test(
  'two tenants on separate overlays across two nodes can use the same pod and Service addresses',
  { skip: !able && 'needs root and VXLAN' },
  async (t) => {
    const started: ChildProcess[] = []
    t.after(() => {
      for (const child of started) child.kill('SIGKILL')
    })
    const start = async (program: string, ...args: readonly string[]): Promise<number> => {
      const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] })
      started.push(child)
      await once(child.stdout, 'data')
      return child.pid!
    }
    const network = (): Promise<number> =>
      start('unshare', '--net', 'sh', '-c', 'ip link set lo up; echo; exec sleep infinity')
    const run = (where: number, words: string): string =>
      execFileSync('nsenter', ['--net', `--target=${where}`, ...words.split(' ')], { encoding: 'utf8' })

    const nodes = [await network(), await network()] as const
    run(nodes[0], `ip link add under0 type veth peer name under1 netns ${nodes[1]}`)
    for (const [index, node] of nodes.entries()) {
      run(node, `ip address add 192.0.2.${index + 1}/24 dev under${index}`)
      run(node, `ip link set under${index} up`)
    }
    /** Pod interfaces attach to the overlay, so their traffic bypasses the node's rules. */
    const pods = async (overlay: number): Promise<readonly [number, number]> => {
      const both = [await network(), await network()] as const
      for (const [index, pod] of both.entries()) {
        const [here, there] = index === 0 ? [1, 2] : [2, 1]
        run(
          nodes[index]!,
          `ip link add pod${overlay} type vxlan id ${overlay} local 192.0.2.${here} remote 192.0.2.${there} dstport 4789 dev under${index}`,
        )
        run(nodes[index]!, `ip link set pod${overlay} netns ${pod} name eth0`)
        run(pod, `ip address add 10.0.0.${here}/24 dev eth0`)
        run(pod, 'ip link set eth0 up')
        run(pod, 'ip route add default dev eth0')
      }
      return both
    }

    const model = new ServiceModel()
    const clients = new Map<string, number>()
    for (const [index, tenant] of ['tenantry/a', 'tenantry/b'].entries()) {
      const [client, server] = await pods(index + 1)
      await start('nsenter', '--net', `--target=${server}`, process.execPath, '-e', SERVER, tenant)
      clients.set(tenant, client)
      model.setService(tenant, parseService(buildHostService(tenant, ['10.96.0.1'], {}, tenant)))
      const slice = parseSlice(buildHostSlice(tenant, tenant, [{ addresses: ['10.0.0.2'] }]), 'node')!
      model.setSlice(tenant, { ...slice, service: tenant })
    }
    const get = (client: number): string => run(client, 'curl --silent --max-time 60 http://10.96.0.1/')
    for (const client of clients.values())
      assert.throws(() => run(client, 'curl --silent --max-time 1 http://10.96.0.1/'))
    for (const [tenant, client] of clients) {
      const place = new NetworkNamespace(`/proc/${client}/ns/net`, tenant)
      await place.apply(model.getRules(tenant))
      place.close()
    }
    for (const [tenant, client] of clients) assert.equal(get(client), tenant)
  },
)
