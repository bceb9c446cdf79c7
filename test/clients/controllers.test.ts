/**
 * Runs kube-controller-manager and kube-scheduler against the embedded server, with only its node simulator enabled. A
 * run against kube-apiserver is the control, including for their logs.
 */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import type { KubeObject } from '../../src/machinery/object.ts'
import { eventually } from '../support/eventually.ts'
import { Kubectl } from '../support/kubectl.ts'
import { findControlPlane, kubernetesDir, skipControl, skipWithout } from '../support/kubernetes.ts'
import { Processes } from '../support/processes.ts'
import { findLogErrors } from './component-log.ts'
import { embeddedServer, realServerWithNodes, startControllers, type Controllers, type Server } from './servers.ts'

const programs = findControlPlane()
const skip = skipWithout(programs, 'a control plane')

describe('controllers on the embedded server', { skip }, () =>
  suite(async () => {
    const server = await embeddedServer('--controllers nodes --nodes 3')
    // kube-controller-manager allocates pod CIDRs, and exits if a node has one outside its range.
    const ranges = ['--allocate-node-cidrs=true', '--cluster-cidr=10.244.0.0/16']
    return { server, ...startControllers(server, ranges) }
  }),
)

describe('controllers on kube-apiserver', { skip: skipControl(programs, 'a control plane') }, () =>
  suite(async () => {
    const server = await realServerWithNodes()
    return { server, processes: new Processes(), logs: ['kube-controller-manager.log', 'kube-scheduler.log'] }
  }),
)

interface Running extends Controllers {
  readonly server: Server
}

const pod = (more: object = {}) => ({ containers: [{ name: 'main', image: 'registry.example/app:1', ...more }] })
const labelled = (app: string, spec: object) => ({
  selector: { matchLabels: { app } },
  template: { metadata: { labels: { app } }, spec },
})

function suite(start: () => Promise<Running>): void {
  let running: Running
  let kubectl: Kubectl
  const apply = (...objects: object[]) =>
    kubectl.run('apply -f -', { stdin: objects.map((object) => JSON.stringify(object)).join('\n---\n') })
  const read = async (words: string): Promise<KubeObject> =>
    JSON.parse(await kubectl.run(`get ${words} -o json`)) as KubeObject
  const count = async (words: string): Promise<number> => ((await read(words))['items'] as unknown[]).length
  const gone = (words: string) =>
    eventually(`${words} gone`, async () => /NotFound/.test((await kubectl.try(`get ${words}`)).stderr), 400_000)

  before(async () => {
    running = await start()
    kubectl = new Kubectl(join(kubernetesDir(), 'kubectl'), readFileSync(running.server.kubeconfig, 'utf8'))
    await eventually('nodes without taints', async () => {
      const items = (await read('nodes'))['items'] as { spec: { taints?: unknown[] } }[]
      return items.length === 3 && items.every(({ spec }) => (spec.taints ?? []).length === 0)
    })
    await eventually('the default account', async () => (await kubectl.try('get sa default')).code === 0)
  })

  after(async () => {
    kubectl?.[Symbol.dispose]()
    await running?.processes[Symbol.asyncDispose]()
    await running?.server[Symbol.asyncDispose]()
  })

  it('a Deployment runs, is selected by its Service, rolls out, and is garbage-collected with its dependents', async () => {
    await apply(
      {
        apiVersion: 'apps/v1',
        kind: 'Deployment',
        metadata: { name: 'web' },
        spec: { replicas: 3, ...labelled('web', pod()) },
      },
      {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name: 'web' },
        spec: { selector: { app: 'web' }, ports: [{ port: 80 }] },
      },
    )
    await kubectl.run('rollout status deployment/web --timeout=170s')
    await eventually('endpoints', async () => {
      const items = (await read('endpointslices -l kubernetes.io/service-name=web'))['items'] as {
        endpoints?: { conditions: { ready: boolean }; nodeName: string }[]
      }[]
      const endpoints = items.flatMap((slice) => slice.endpoints ?? [])
      return endpoints.length === 3 && endpoints.every((one) => one.conditions.ready && one.nodeName !== '')
    })
    await kubectl.run('set image deployment/web main=registry.example/app:2')
    await kubectl.run('rollout status deployment/web --timeout=170s')
    await kubectl.run('rollout undo deployment/web')
    await kubectl.run('rollout status deployment/web --timeout=170s')
    assert.match(await kubectl.run('rollout history deployment/web'), /\n2 .*\n3 /)
    await kubectl.run('delete deployment web --cascade=foreground --timeout=170s')
    // Dependents that the garbage collector had not seen yet are deleted later.
    await eventually('all objects are deleted', async () => (await count('replicasets,pods -l app=web')) === 0)
    await kubectl.run('delete service web')
    await eventually('slices gone', async () => (await count('endpointslices -l kubernetes.io/service-name=web')) === 0)
  })

  it('orphaned objects are kept and adopted again', async () => {
    const set = {
      apiVersion: 'apps/v1',
      kind: 'ReplicaSet',
      metadata: { name: 'rs' },
      spec: { replicas: 2, ...labelled('rs', pod()) },
    }
    await apply(set)
    await eventually('two pods', async () => (await read('rs rs'))['status'].readyReplicas === 2)
    await kubectl.run('delete rs rs --cascade=orphan --timeout=170s')
    assert.equal(await count('pods -l app=rs'), 2)
    await apply(set)
    // A controller that has not seen the orphaning yet creates more objects and then deletes them.
    const owned = async () => {
      const { metadata, status } = await read('rs rs')
      const pods = (await read('pods -l app=rs'))['items'] as KubeObject[]
      const own = pods.filter((one) => one.metadata.ownerReferences?.[0]?.uid === metadata.uid)
      return status.readyReplicas === 2 && pods.length === 2 && own.length === 2
    }
    await eventually('adopted', owned)
    await kubectl.run('delete rs rs --cascade=background')
    await eventually('collected', async () => (await count('pods -l app=rs')) === 0)
  })

  it('StatefulSet, DaemonSet, Job and CronJob', async () => {
    const job = { template: { spec: { ...pod({ command: ['sh', '-c', 'sleep 1; exit 0'] }), restartPolicy: 'Never' } } }
    await apply(
      {
        apiVersion: 'apps/v1',
        kind: 'StatefulSet',
        metadata: { name: 'db' },
        spec: { replicas: 3, serviceName: 'db', ...labelled('db', pod()) },
      },
      { apiVersion: 'apps/v1', kind: 'DaemonSet', metadata: { name: 'agent' }, spec: labelled('agent', pod()) },
      {
        apiVersion: 'batch/v1',
        kind: 'Job',
        metadata: { name: 'task' },
        spec: { completions: 3, parallelism: 2, ...job },
      },
      {
        apiVersion: 'batch/v1',
        kind: 'CronJob',
        metadata: { name: 'rare' },
        spec: { schedule: '0 0 29 2 *', jobTemplate: { spec: job } },
      },
    )
    await kubectl.run('rollout status statefulset/db --timeout=170s')
    await kubectl.run('rollout status daemonset/agent --timeout=170s')
    await kubectl.run('wait --for=condition=complete job/task --timeout=170s')
    assert.equal((await read('job task'))['status'].succeeded, 3)
    const pods = (await read('pods -l app=db'))['items'] as { metadata: { name: string } }[]
    assert.deepEqual(pods.map(({ metadata }) => metadata.name).toSorted(), ['db-0', 'db-1', 'db-2'])
    await kubectl.run('create job now --from=cronjob/rare')
    await kubectl.run('wait --for=condition=complete job/now --timeout=170s')
    await kubectl.run(['patch', 'job', 'task', '--type=merge', '-p', '{"spec":{"ttlSecondsAfterFinished":1}}'])
    await gone('job task')
    await kubectl.run('scale statefulset db --replicas=1')
    await eventually('db-1 is deleted', async () => (await count('pods -l app=db')) === 1)
    await kubectl.run('delete statefulset/db daemonset/agent cronjob/rare --cascade=foreground --timeout=170s')
    await eventually('all pods are deleted', async () => (await count('pods')) === 0)
  })

  it('quota is counted, budgets are kept, nodes are drained', async () => {
    await apply(
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'small' } },
      {
        apiVersion: 'v1',
        kind: 'ResourceQuota',
        metadata: { name: 'q', namespace: 'small' },
        spec: { hard: { pods: '2', 'count/configmaps': '3' } },
      },
    )
    await eventually('quota status', async () => (await read('quota q -n small'))['status']?.hard?.pods === '2')
    await apply({
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'd', namespace: 'small' },
      spec: { replicas: 3, ...labelled('d', pod()) },
    })
    await eventually('two of three', async () => (await read('deploy d -n small'))['status'].readyReplicas === 2)
    await eventually('refused', async () => {
      const { conditions } = (await read('deploy d -n small'))['status'] as {
        conditions: { type: string; message: string }[]
      }
      return conditions.some((c) => c.type === 'ReplicaFailure' && /exceeded quota: q/.test(c.message))
    })
    await kubectl.run('delete quota q -n small')
    await kubectl.run('rollout restart deployment/d -n small')
    await kubectl.run('rollout status deployment/d -n small --timeout=170s')
    await kubectl.run('create pdb d -n small --selector=app=d --min-available=2')
    await eventually('budget', async () => (await read('pdb d -n small'))['status'].disruptionsAllowed === 1)
    const node = (await read('pods -n small -l app=d'))['items'][0].spec.nodeName as string
    // A scheduler that has not observed the change yet may bind one more pod.
    await eventually('the node is drained', async () => {
      await kubectl.run(`drain ${node} --ignore-daemonsets --force --timeout=170s`)
      return (await count(`pods -n small --field-selector spec.nodeName=${node}`)) === 0
    })
    await kubectl.run(`uncordon ${node}`)
    await eventually(
      'three pods run again',
      async () => (await read('deploy d -n small'))['status'].readyReplicas === 3,
    )
  })

  it('a namespace ends with everything in it', async () => {
    await apply({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'held', namespace: 'small', finalizers: ['example.com/hold'] },
    })
    await kubectl.run('delete namespace small --wait=false')
    const conditions = async () =>
      ((await read('namespace small'))['status'].conditions ?? []) as {
        type: string
        status: string
        message: string
      }[]
    await eventually('the namespace reports what blocks its deletion', async () =>
      (await conditions()).some(
        (c) => c.type === 'NamespaceFinalizersRemaining' && c.status === 'True' && /example\.com\/hold/.test(c.message),
      ),
    )
    await kubectl.run([
      'patch',
      'configmap',
      'held',
      '-n',
      'small',
      '--type=merge',
      '-p',
      '{"metadata":{"finalizers":null}}',
    ])
    await gone('namespace small')
  })

  it('accounts, certificates of the cluster, aggregated roles, volumes', async () => {
    await apply(
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'more' } },
      {
        apiVersion: 'rbac.authorization.k8s.io/v1',
        kind: 'ClusterRole',
        metadata: { name: 'all' },
        aggregationRule: { clusterRoleSelectors: [{ matchLabels: { part: 'of-all' } }] },
        rules: [],
      },
      {
        apiVersion: 'rbac.authorization.k8s.io/v1',
        kind: 'ClusterRole',
        metadata: { name: 'part', labels: { part: 'of-all' } },
        rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['get'] }],
      },
      {
        apiVersion: 'storage.k8s.io/v1',
        kind: 'StorageClass',
        metadata: { name: 'hand' },
        provisioner: 'kubernetes.io/no-provisioner',
      },
      {
        apiVersion: 'v1',
        kind: 'PersistentVolume',
        metadata: { name: 'pv' },
        spec: {
          capacity: { storage: '1Gi' },
          accessModes: ['ReadWriteOnce'],
          storageClassName: 'hand',
          hostPath: { path: '/tmp/x' },
        },
      },
    )
    await eventually('a volume', async () => (await read('pv pv'))['status'].phase === 'Available')
    await apply({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: 'pvc', namespace: 'more' },
      spec: { storageClassName: 'hand', accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
    })
    await eventually('account', async () => (await kubectl.try('get sa default -n more')).code === 0)
    await eventually('CA', async () => (await read('cm kube-root-ca.crt -n more'))['data']['ca.crt'] !== '')
    await eventually('aggregation', async () => ((await read('clusterrole all'))['rules'] ?? []).length === 1)
    await eventually('bound', async () => (await read('pvc pvc -n more'))['status'].phase === 'Bound')
    await kubectl.run('delete pvc pvc -n more')
    await kubectl.run('delete pv pv')
    await kubectl.run('delete clusterrole/all clusterrole/part storageclass/hand')
  })

  it('volumes of simulated nodes', async () => {
    const spec = {
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: '1Gi' } },
      storageClassName: 'made',
    }
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }]
    await apply(
      {
        apiVersion: 'storage.k8s.io/v1',
        kind: 'StorageClass',
        metadata: { name: 'made' },
        provisioner: 'simulated.tenantry.dev',
        volumeBindingMode: 'WaitForFirstConsumer',
        allowVolumeExpansion: true,
      },
      { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'data' }, spec },
      {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: { name: 'db' },
        spec: { containers: [{ name: 'c', image: 'db' }], volumes },
      },
    )
    await eventually('the pod runs', async () => (await read('pod db'))['status'].phase === 'Running')
    const claim = await read('pvc data')
    assert.equal(claim['status'].phase, 'Bound')
    await kubectl.run('delete pod/db pvc/data --grace-period=0 --force')
    await gone(`pv ${claim['spec'].volumeName}`)
    await kubectl.run('delete storageclass made')
  })

  it('their logs contain no errors', () => {
    running.processes.check()
    const found = running.logs.flatMap((name) => findLogErrors(readFileSync(join(running.server.dir, name), 'utf8')))
    assert.deepEqual(found, [])
  })
}
