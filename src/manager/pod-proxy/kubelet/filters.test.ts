import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ExpositionFilter } from './exposition.ts'
import { SummaryFilter } from './summary.ts'

const ID = 'ab'.repeat(32)
const own = { namespace: 'shop', name: 'web', usesHostNetwork: false }
const PODS = {
  'tc-a/web-x': { ...own, tenant: 'a', uid: 'uid-a', hostUid: '1111-aaaa' },
  'tc-b/web-x': { ...own, tenant: 'b', uid: 'uid-b', hostUid: '2222-bbbb', usesHostNetwork: true },
}
const owners = {
  findPod: (namespace, name) => PODS[`${namespace}/${name}`],
  findClaimName: (tenant, _namespace, name) => (tenant === 'a' && name === 'data-0123' ? 'data' : undefined),
}

function filterText(text: string, chunkSize = text.length) {
  const filter = new ExpositionFilter(owners)
  for (let at = 0; at < text.length; at += chunkSize) filter.write(text.slice(at, at + chunkSize))
  return Object.fromEntries(filter.end())
}

const SLICE = '/kubepods.slice/kubepods-burstable-pod1111_aaaa.slice'
const CPU_HEADER = `# HELP container_cpu_usage_seconds_total Cumulative cpu time.
# TYPE container_cpu_usage_seconds_total counter
`
const CADVISOR = `# TYPE cadvisor_version_info gauge
cadvisor_version_info{kernelVersion="6.1"} 1
${CPU_HEADER}container_cpu_usage_seconds_total{container="",id="/",image="",name="",namespace="",pod=""} 900 1700000000000
container_cpu_usage_seconds_total{container="",id="${SLICE}",image="",name="",namespace="tc-a",pod="web-x"} 2.5 1700000000000
container_cpu_usage_seconds_total{container="c",id="${SLICE}/cri-containerd-${ID}.scope",image="nginx:1",name="${ID}",namespace="tc-a",pod="web-x"} 1.5e+00 1700000000000
container_cpu_usage_seconds_total{container="dns",id="/kubepods/x",image="dns",name="n",namespace="kube-system",pod="dns"} 7 1700000000000
container_cpu_usage_seconds_total{container="c",id="/kubepods/pod2222-bbbb",image="",name="",namespace="tc-b",pod="web-x"} 3
# TYPE machine_memory_bytes gauge
machine_memory_bytes{boot_id="b"} 8e+09
# TYPE node_memory_working_set_bytes gauge
node_memory_working_set_bytes 5e+09 1700000000000
`

test('ExpositionFilter gives each tenant its own series under its names, however the input is split', () => {
  const bodies = filterText(CADVISOR)
  assert.deepEqual(Object.keys(bodies), ['a', 'b'])
  assert.equal(
    bodies.a.replace(/uid-a\/[0-9a-f]{16}"/, 'uid-a/HASH"'),
    `${CPU_HEADER}container_cpu_usage_seconds_total{container="",id="/kubepods/poduid-a",image="",name="",namespace="shop",pod="web"} 2.5 1700000000000
container_cpu_usage_seconds_total{container="c",id="/kubepods/poduid-a/HASH",image="nginx:1",name="${ID}",namespace="shop",pod="web"} 1.5e+00 1700000000000
`,
  )
  assert.equal(
    bodies.b,
    `${CPU_HEADER}container_cpu_usage_seconds_total{container="c",id="/kubepods/poduid-b",image="",name="",namespace="shop",pod="web"} 3\n`,
  )
  for (const size of [1, 7, 100]) assert.deepEqual(filterText(CADVISOR, size), bodies)
})

test('ExpositionFilter hashes label values that can name host objects, and keeps their series distinct', () => {
  const sample = (labels: string) => `container_fs_reads_total{${labels},namespace="tc-a",pod="web-x"} 1\n`
  const values = ['name="k8s_c_web-x_tc-a_0"', 'name="k8s_c_web-x_tc-a_1"', 'device="/run/tc-a/shm"', 'future="tc-a"']
  const { a } = filterText([...values, 'device="/dev/sda1"'].map(sample).join(''))
  assert.doesNotMatch(a, /tc-a|web-x/)
  assert.match(a, /device="\/dev\/sda1"/)
  assert.equal(new Set(a.trim().split('\n')).size, 5)
})

test("ExpositionFilter drops the figures of the node's disk and network", () => {
  const metrics = ['container_fs_inodes_free', 'container_fs_io_current', 'container_network_receive_bytes_total']
  const text = ['tc-a', 'tc-b'].flatMap((one) => metrics.map((name) => `${name}{namespace="${one}",pod="web-x"} 1\n`))
  assert.deepEqual(filterText(text.join('')), {
    a: 'container_network_receive_bytes_total{namespace="shop",pod="web"} 1\n',
  })
})

test('ExpositionFilter does not take text inside a label value for a label', () => {
  const image = String.raw`image="x\",namespace=\"tc-a\",y=\"\\"`
  assert.deepEqual(filterText(`container_last_seen{${image},namespace="tc-b",pod="web-x"} 1\n`), {
    b: `container_last_seen{${image},namespace="shop",pod="web"} 1\n`,
  })
})

test('ExpositionFilter rejects a truncated response', () => {
  assert.throws(() => filterText(CADVISOR.slice(0, -3)), /incomplete/)
})

test("SummaryFilter keeps a tenant's pods and claims, and no figure of the node", () => {
  const disk = { usedBytes: 1, availableBytes: 2, capacityBytes: 3 }
  const [cpu, network] = [{ usageNanoCores: 5 }, { rxBytes: 6 }]
  const pod = (namespace: string, uid: string) => ({
    podRef: { namespace, name: 'web-x', uid },
    cpu,
    network,
    containers: [{ name: 'c', cpu, rootfs: disk, accelerators: [{ id: 'gpu' }] }],
    volume: [
      { name: 'tmp', ...disk },
      { name: 'data', ...disk, pvcRef: { namespace, name: 'data-0123' } },
    ],
    'ephemeral-storage': disk,
  })
  const pods = [pod('tc-a', '1111-aaaa'), pod('tc-a', 'earlier'), pod('tc-b', '2222-bbbb'), pod('kube-system', 'x')]
  const filter = new SummaryFilter(owners, 'node-1')
  filter.write(JSON.stringify({ node: { nodeName: 'node-1', cpu, systemContainers: [{ name: 'pods', cpu }] }, pods }))
  const bodies = filter.end()
  assert.deepEqual(JSON.parse(bodies.get('a')), {
    node: { nodeName: 'node-1' },
    pods: [
      {
        podRef: { name: 'web', namespace: 'shop', uid: 'uid-a' },
        cpu,
        network,
        containers: [{ name: 'c', cpu, rootfs: { usedBytes: 1 } }],
        volume: [
          { name: 'tmp', usedBytes: 1 },
          { name: 'data', ...disk, pvcRef: { name: 'data', namespace: 'shop' } },
        ],
        'ephemeral-storage': { usedBytes: 1 },
      },
    ],
  })
  assert.doesNotMatch(bodies.get('b'), /network|pvcRef|uid-a/)
})
