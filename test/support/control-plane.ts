/**
 * A real control plane for a test: etcd, kube-apiserver, kube-controller-manager and kube-scheduler. They listen on
 * free local ports and write to one temporary directory, or run on a real node's machine.
 */
import { generateKeyPairSync } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ADAPTER_FLAGS } from '../../src/cluster/upstream/flags.ts'
import { createCa, issueCertificate } from '../../src/machinery/pki/certificate.ts'
import { freePort, Processes, type Launcher } from './processes.ts'

export interface ControlPlane extends AsyncDisposable {
  readonly url: string
  /** `http://127.0.0.1:2379`, without authentication. */
  readonly etcd: string
  /** Admin kubeconfig, as text. */
  readonly kubeconfig: string
  /** Milliseconds from the start of etcd until /readyz. */
  readonly readyAfter: number
  /** Directory of logs and files. */
  readonly dir: string
  readonly pids: Readonly<Record<string, number>>
  /** Kills kube-apiserver and its controllers, and starts them again on the same address; resolves when it is ready. */
  restart(): Promise<void>
}

export interface ControlPlaneOptions {
  /** Directory with the programs. */
  readonly programs: string
  /** Also kube-controller-manager and kube-scheduler. @default true */
  readonly controllers?: boolean
  /** Front proxies and aggregated servers, which are called at their endpoints. @default false */
  readonly frontProxy?: boolean
  /** The socket of Tenantry's etcd adapter. @default none: etcd is started */
  readonly adapter?: string
  /** More arguments for kube-apiserver. */
  readonly apiserver?: readonly string[]
  /** More arguments for kube-controller-manager. */
  readonly controllerManager?: readonly string[]
  /** More arguments for kube-scheduler, or false to run without it. */
  readonly scheduler?: readonly string[] | false
  /** The settings for real nodes. @default none: the control plane serves only this machine */
  readonly site?: Site
}

/** The control plane's settings for its nodes. */
export interface Site {
  /** The machine that it runs on. */
  readonly launcher: Launcher
  /** A directory for the control plane's files, which has the same path on both machines. */
  readonly dir: string
  /** Forwards a port of that machine to the same port on local loopback. */
  readonly open: (port: number) => Promise<unknown>
  /** That machine's address, at which nodes and pods reach it. */
  readonly address: string
  /** Addresses of Services, such as `10.96.0.0/16`, or one range of each family with a comma between them. */
  readonly services: string
  /** The first Service IP, which the API server takes for itself. */
  readonly service: string
  /** The pod address range, in the same format. */
  readonly pods: string
}

/** How kube-apiserver serves this machine only. */
const LOCAL = [
  '--bind-address=127.0.0.1',
  '--advertise-address=127.0.0.1',
  '--service-cluster-ip-range=10.96.0.0/16',
  '--endpoint-reconciler-type=none',
]

export async function startControlPlane(options: ControlPlaneOptions): Promise<ControlPlane> {
  const { site, adapter } = options
  const dir = mkdtempSync(join(site?.dir ?? tmpdir(), 'tenantry-control-plane-'))
  const file = (name: string, text?: string): string => {
    if (text !== undefined) writeFileSync(join(dir, name), text, { mode: 0o600 })
    return join(dir, name)
  }
  const now = Date.now()
  const ca = createCa({ commonName: 'ca', now })
  const pair = (name: string, leaf: Omit<Parameters<typeof issueCertificate>[1], 'now'>) => {
    const issued = issueCertificate(ca, { ...leaf, now })
    return { ...issued, crt: file(`${name}.crt`, issued.certificate), keyFile: file(`${name}.key`, issued.key) }
  }
  const caFile = file('ca.crt', ca.certificate)
  const caKey = file('ca.key', ca.key)
  const server = pair('server', {
    commonName: 'kube-apiserver',
    usage: 'server',
    dns: [
      'localhost',
      'kubernetes',
      'kubernetes.default',
      'kubernetes.default.svc',
      'kubernetes.default.svc.cluster.local',
    ],
    ips: ['127.0.0.1', ...(site === undefined ? ['10.96.0.1'] : [site.address, site.service])],
  })
  const admin = pair('admin', { commonName: 'kubernetes-admin', organizations: ['system:masters'], usage: 'client' })
  const account = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const saKey = file('sa.key', account.privateKey.export({ type: 'sec1', format: 'pem' }) as string)
  const saPub = file('sa.pub', account.publicKey.export({ type: 'spki', format: 'pem' }) as string)

  const frontProxyFlags = (): string[] => {
    const authority = createCa({ commonName: 'front-proxy-ca', now })
    const issued = issueCertificate(authority, { commonName: 'front-proxy-client', usage: 'client', now })
    return [
      `--requestheader-client-ca-file=${file('front-proxy-ca.crt', authority.certificate)}`,
      '--requestheader-allowed-names=front-proxy-client',
      '--requestheader-username-headers=X-Remote-User',
      '--requestheader-uid-headers=X-Remote-Uid',
      '--requestheader-group-headers=X-Remote-Group',
      '--requestheader-extra-headers-prefix=X-Remote-Extra-',
      `--proxy-client-cert-file=${file('front-proxy-client.crt', issued.certificate)}`,
      `--proxy-client-key-file=${file('front-proxy-client.key', issued.key)}`,
      '--enable-aggregator-routing=true',
    ]
  }

  const siteFlags = ({ address, services }: Site): string[] => {
    // kube-apiserver's client identity for kubelets, which check its authorization.
    const own = pair('kubelet-client', { commonName: 'apiserver', organizations: ['system:masters'], usage: 'client' })
    return [
      '--bind-address=::',
      `--advertise-address=${address}`,
      `--service-cluster-ip-range=${services}`,
      `--kubelet-client-certificate=${own.crt}`,
      `--kubelet-client-key=${own.keyFile}`,
      '--kubelet-preferred-address-types=InternalIP',
      '--enable-admission-plugins=NodeRestriction',
    ]
  }

  const [client, peer, secure] = [await freePort(), await freePort(), await freePort()]
  const url = `https://127.0.0.1:${secure}`
  const etcd = adapter === undefined ? `http://127.0.0.1:${client}` : `unix://${adapter}`
  const kubeconfig = kubeconfigText(url, ca.certificate, admin.certificate, admin.key)
  const kubeconfigFile = file('kubeconfig', kubeconfig)
  const processes = new Processes(site?.launcher)
  const pids: Record<string, number> = {}
  const start = (name: string, args: readonly string[]) => {
    const child = processes.start(name, join(options.programs, name), args, file(`${name}.log`))
    pids[name] = child.pid!
    return child
  }
  const dispose = async () => {
    await processes[Symbol.asyncDispose]()
    rmSync(dir, { recursive: true, force: true })
  }
  const started = performance.now()
  try {
    if (adapter === undefined)
      start('etcd', [
        `--data-dir=${join(dir, 'etcd')}`,
        `--listen-client-urls=http://127.0.0.1:${client}`,
        `--advertise-client-urls=http://127.0.0.1:${client}`,
        `--listen-peer-urls=http://127.0.0.1:${peer}`,
        `--initial-advertise-peer-urls=http://127.0.0.1:${peer}`,
        `--initial-cluster=default=http://127.0.0.1:${peer}`,
        '--log-level=error',
      ])
    // prettier-ignore
    const apiserver = [
      `--etcd-servers=${etcd}`, ...(adapter === undefined ? [] : ADAPTER_FLAGS), `--secure-port=${secure}`,
      `--tls-cert-file=${server.crt}`, `--tls-private-key-file=${server.keyFile}`, `--client-ca-file=${caFile}`,
      `--service-account-key-file=${saPub}`, `--service-account-signing-key-file=${saKey}`, '--service-account-issuer=https://kubernetes.default.svc.cluster.local',
      '--authorization-mode=Node,RBAC', '--allow-privileged=true', ...(site === undefined ? LOCAL : siteFlags(site)),
      ...(options.frontProxy === true ? frontProxyFlags() : []),
      ...(options.apiserver ?? []),
    ]
    let serving = start('kube-apiserver', apiserver)
    const isServing = (path: string) => answering(`${url}${path}`, ca.certificate, admin, processes)
    await site?.open(secure)
    /** The components that are allowed to exit when they lose the API server. */
    const controllers = new Map<string, { readonly args: readonly string[]; child: ReturnType<typeof start> }>()
    const restart = async () => {
      for (const child of [serving, ...[...controllers.values()].map((one) => one.child)]) await processes.kill(child)
      serving = start('kube-apiserver', apiserver)
      await isServing('/readyz')
      for (const [name, one] of controllers) one.child = start(name, one.args)
    }
    await isServing('/readyz')
    const readyAfter = performance.now() - started
    for (const path of OWN) await isServing(path)
    if (options.controllers ?? true) {
      const common = [
        `--kubeconfig=${kubeconfigFile}`,
        `--authentication-kubeconfig=${kubeconfigFile}`,
        `--authorization-kubeconfig=${kubeconfigFile}`,
        '--leader-elect=false',
        // They serve no requests.
        '--secure-port=0',
      ]
      const control = (name: string, args: readonly string[]) =>
        controllers.set(name, { args, child: start(name, args) })
      control('kube-controller-manager', [
        ...common,
        `--service-account-private-key-file=${saKey}`,
        `--root-ca-file=${caFile}`,
        `--cluster-signing-cert-file=${caFile}`,
        `--cluster-signing-key-file=${caKey}`,
        '--use-service-account-credentials=true',
        ...(site === undefined ? [] : ['--allocate-node-cidrs=true', `--cluster-cidr=${site.pods}`]),
        ...(options.controllerManager ?? []),
      ])
      if (options.scheduler !== false) control('kube-scheduler', [...common, ...(options.scheduler ?? [])])
    }
    return { url, etcd, kubeconfig, readyAfter, dir, pids, restart, [Symbol.asyncDispose]: dispose }
  } catch (error) {
    await dispose()
    throw error
  }
}

/** The objects that kube-apiserver creates itself, some of them after it reports ready. */
const OWN = [
  ...['kube-system', 'kube-public', 'kube-node-lease', 'default'].map((name) => `/api/v1/namespaces/${name}`),
  '/api/v1/namespaces/default/services/kubernetes',
  // kube-controller-manager exits without it.
  '/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication',
]

/** Waits until a path responds successfully. */
async function answering(
  url: string,
  ca: string,
  admin: { certificate: string; key: string },
  processes: Processes,
): Promise<void> {
  const end = Date.now() + 180_000
  for (;;) {
    processes.check()
    const code = await new Promise<number>((resolve) => {
      const clientRequest = request(url, { ca, cert: admin.certificate, key: admin.key, agent: false }, (response) => {
        response.resume()
        resolve(response.statusCode ?? 0)
      })
      clientRequest.on('error', () => resolve(0))
      clientRequest.end()
    })
    if (code === 200) return
    if (Date.now() > end) throw new Error(`${url} is not ready after 180 s (last status ${code})`)
    await new Promise((resolve) => setTimeout(resolve, 50))
  }
}

function kubeconfigText(server: string, ca: string, certificate: string, key: string): string {
  const b64 = (text: string) => Buffer.from(text).toString('base64')
  return `apiVersion: v1
kind: Config
clusters:
- name: real
  cluster:
    server: ${server}
    certificate-authority-data: ${b64(ca)}
users:
- name: admin
  user:
    client-certificate-data: ${b64(certificate)}
    client-key-data: ${b64(key)}
contexts:
- name: real
  context:
    cluster: real
    user: admin
current-context: real
`
}
