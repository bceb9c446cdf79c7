/**
 * A real one-node cluster for tests: kubelet, containerd, runc, kube-proxy, CoreDNS and a real control plane, on a test
 * machine (`machine.ts`) without external routes. Any number can run concurrently. A second node can join from another
 * test machine.
 */
import type { ChildProcess, SpawnOptions } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { formatKubeconfig, parseKubeconfig } from '../../../src/client/kubeconfig.ts'
import { startControlPlane, type Site } from '../control-plane.ts'
import { kubernetesDir } from '../kubernetes.ts'
import { eventually } from '../eventually.ts'
import { configureRegistry, REGISTRY_PROGRAM } from '../oci-registry.ts'
import { Processes } from '../processes.ts'
import { ContainerRuntime } from './container-runtime.ts'
import { dnsObjects } from './dns.ts'
import { PortForwarder } from './port-forwarder.ts'
import { addOnImages, archiveOf, defaultImages } from './images.ts'
import { joinWithKubeadm } from './kubeadm.ts'
import { kubeletConfiguration, proxyConfiguration } from './kubelet.ts'
import { Machine, type RunOptions } from './machine.ts'
import { bringUp, connect, inUrl, NETWORK, type Family, type Position } from './network.ts'
import { findMissingRequirement } from './requirements.ts'

export interface NodeOptions {
  /** @default 'node-1' */
  readonly name?: string
  /**
   * Starts the control plane on the node's machine. @default kube-apiserver with etcd, controller manager and scheduler
   */
  readonly controlPlane?: (site: Site) => Promise<Plane>
  /** More arguments for kube-apiserver. */
  readonly apiserver?: readonly string[]
  /** The IP families of the node, pods and Services. Single-stack objects use the first. @default IPv4 */
  readonly families?: readonly [Family, ...Family[]]
  /** Whether the control plane brings the network of pods, kube-proxy and DNS as add-ons. @default false */
  readonly addOns?: boolean
  /** More handlers that a RuntimeClass can have, each of them runc. @default none */
  readonly handlers?: readonly string[]
}

/** A control plane that a node can join. */
export interface Plane {
  /** The admin's, for this machine. */
  readonly kubeconfig: string
  /**
   * The bootstrap kubeconfig with which the kubelet requests a certificate, on the node's machine. @default the admin's
   */
  readonly bootstrap?: string
  /** The cluster IP of its name server. @default that of all clusters here */
  readonly dns?: string
  /** Kills the API server and starts it again; resolves when it is ready. */
  restart(): Promise<void>
}

/**
 * Starts a node, and resolves when it is Ready and pods can resolve names.
 * @throws Error with the reason if this machine cannot run a node
 */
export async function startNode(options: NodeOptions = {}): Promise<RealNode> {
  const reason = findMissingRequirement(options.addOns)
  if (reason !== undefined) throw new Error(reason)
  const machine = await Machine.start(options.name ?? 'node-1')
  try {
    return await RealNode.start(machine, options)
  } catch (error) {
    await machine[Symbol.asyncDispose]()
    throw error
  }
}

/** The components of a node. */
interface Parts {
  readonly machine: Machine
  readonly processes: Processes
  readonly runtime: ContainerRuntime
  /** The parts that both nodes share with the first. */
  readonly plane: Plane
  readonly forwarder: PortForwarder
  readonly position: Position
}

export class RealNode implements AsyncDisposable {
  readonly name: string
  /** Its address, on the machines of its cluster only. */
  readonly address: string
  /** Admin kubeconfig, as text, for this machine. */
  readonly kubeconfig: string
  /** The same for programs on the node's machine and in pods. */
  readonly podKubeconfig: string
  /** The directory with every program's log and the node's other files. */
  readonly logs: string
  /** Name of the control groups of its pods. */
  readonly cgroup: string
  readonly #options: NodeOptions
  readonly #parts: Parts
  readonly #families: readonly [Family, ...Family[]]
  #kubelet: ChildProcess | undefined
  #second: Promise<Machine> | undefined

  private constructor(options: NodeOptions, parts: Parts) {
    const { machine, plane, position } = parts
    const { name = 'node-1', families = ['IPv4'] } = options
    this.name = name
    this.logs = machine.dir
    this.cgroup = machine.name
    const { nodes } = NETWORK[families[0]]
    this.address = nodes[position].address
    this.#options = options
    this.#parts = parts
    this.#families = families
    this.kubeconfig = plane.kubeconfig
    const { tlsServerName: _, ...withoutName } = parseKubeconfig(this.kubeconfig)
    const { port } = new URL(withoutName.server)
    this.podKubeconfig = formatKubeconfig(name, {
      ...withoutName,
      server: `https://${inUrl(nodes[0].address)}:${port}`,
    })
  }

  static async start(machine: Machine, options: NodeOptions): Promise<RealNode> {
    const { apiserver = [], families = ['IPv4'], addOns = false } = options
    const { nodes, kubernetes, dns } = NETWORK[families[0]]
    const { address } = nodes[0]
    const ranges = (which: 'pods' | 'services') => families.map((family) => NETWORK[family][which]).join()
    await bringUp(machine, families)
    if (addOns) await machine.ownFolders()
    const processes = new Processes(machine)
    const forwarder = new PortForwarder(machine)
    const site = {
      launcher: machine,
      dir: machine.dir,
      open: (port: number) => forwarder.open(address, port, port),
      address,
      services: ranges('services'),
      service: kubernetes,
      pods: ranges('pods'),
    }
    const [runtime, plane]: [ContainerRuntime, Plane] = await Promise.all([
      startRuntime(machine, processes, options, 0),
      options.controlPlane?.(site) ??
        startControlPlane({ programs: kubernetesDir(), apiserver, frontProxy: true, site }),
    ])
    const node = new RealNode(options, { machine, processes, runtime, plane, forwarder, position: 0 })
    await node.#register()
    if (!addOns) await node.run('kubectl', ['create', '-f', '-'], { input: JSON.stringify(dnsObjects(dns)) })
    await node.#wait('--for=condition=Available', '--namespace=kube-system', 'deployment/coredns')
    return node
  }

  /**
   * Starts a second node on its own machine, and resolves when it is Ready. It stops with the first node.
   * @param other a control plane on the first machine to join, which provides the network. @default the first node's
   * @param kubeadm a `kubeadm join` command that configures its kubelet; needs `addOns`. @default the fixture
   * configures it
   * @throws Error if a second node already exists
   */
  async join(name = 'node-2', other?: Plane, kubeadm?: string): Promise<RealNode> {
    const { machine: first, forwarder, position } = this.#parts
    const plane = other ?? this.#parts.plane
    if (position !== 0 || this.#second !== undefined) throw new Error('a cluster has two nodes at most')
    const { addOns = other !== undefined } = this.#options
    if (kubeadm !== undefined && !addOns)
      throw new Error('kubeadm writes to /etc, which only a node with addOns has to itself')
    const options = { ...this.#options, name, addOns }
    this.#second = Machine.start(name)
    const machine = await this.#second
    try {
      await connect(first, machine, this.#families, !addOns)
      if (addOns) await machine.ownFolders()
      const processes = new Processes(machine)
      const runtime = await startRuntime(machine, processes, options, 1)
      const node = new RealNode(options, { machine, processes, runtime, plane, forwarder, position: 1 })
      await node.#register(kubeadm)
      await node.#wait('--for=condition=Ready', `node/${name}`)
      return node
    } catch (error) {
      await machine[Symbol.asyncDispose]()
      throw error
    }
  }

  /** Starts kubelet and kube-proxy; resolves when the cluster knows the node. */
  async #register(kubeadm?: string): Promise<void> {
    this.#configure()
    if (kubeadm === undefined) this.startKubelet()
    else {
      const { machine, processes, runtime } = this.#parts
      const settings = JSON.parse(readFileSync(join(machine.dir, 'kubelet.json'), 'utf8')) as object
      await joinWithKubeadm({
        command: kubeadm,
        machine,
        processes,
        socket: runtime.socket,
        address: this.address,
        settings,
      })
    }
    // kube-proxy exits when its Node appears after it has started.
    await this.#wait('--for=create', `node/${this.name}`)
    if (this.#options.addOns === true) return
    const words = ['--config', join(this.logs, 'kube-proxy.json')]
    this.#parts.processes.start(
      'kube-proxy',
      join(kubernetesDir(), 'kube-proxy'),
      words,
      join(this.logs, 'kube-proxy.log'),
    )
  }

  /** @throws Error with the log of a program that has ended, if one has */
  async #wait(...words: readonly string[]): Promise<void> {
    try {
      await this.run('kubectl', ['wait', ...words, '--timeout=300s'])
    } catch (error) {
      this.#parts.processes.check()
      throw error
    }
  }

  #configure(): void {
    const { dir } = this.#parts.machine
    const file = (name: string, content: string | object): string => {
      const path = join(dir, name)
      writeFileSync(path, typeof content === 'string' ? content : JSON.stringify(content), { mode: 0o600 })
      return path
    }
    const admin = file('admin.kubeconfig', this.podKubeconfig)
    file('bootstrap.kubeconfig', this.#parts.plane.bootstrap ?? this.podKubeconfig)
    const podLogs = join(dir, 'log', 'pods')
    mkdirSync(podLogs)
    file(
      'kubelet.json',
      kubeletConfiguration({
        runtime: this.#parts.runtime.socket,
        cgroup: this.#parts.machine.name,
        dns: this.#parts.plane.dns ?? NETWORK[this.#families[0]].dns,
        clientCa: file('ca.crt', parseKubeconfig(this.kubeconfig).ca!),
        // A server address that does not exist and is not the client's own.
        resolvConf: file('pods.resolv.conf', `nameserver ${this.address}\n`),
        podLogs,
      }),
    )
    file(
      'kube-proxy.json',
      proxyConfiguration(admin, this.name, this.#families.map((family) => NETWORK[family].pods).join()),
    )
  }

  /** Starts the kubelet, at first or after `killKubelet`. */
  startKubelet(): void {
    const { dir } = this.#parts.machine
    this.#kubelet = this.#parts.processes.start(
      'kubelet',
      join(kubernetesDir(), 'kubelet'),
      [
        `--config=${join(dir, 'kubelet.json')}`,
        // The kubelet requests its own certificate and writes it to the other kubeconfig.
        `--bootstrap-kubeconfig=${join(dir, 'bootstrap.kubeconfig')}`,
        `--kubeconfig=${join(dir, 'kubelet.kubeconfig')}`,
        `--node-ip=${this.#families.map((family) => NETWORK[family].nodes[this.#parts.position].address).join()}`,
        `--hostname-override=${this.name}`,
        '--v=2',
      ],
      join(dir, 'kubelet.log'),
    )
  }

  /** Kills the kubelet at once; containers keep running. */
  async killKubelet(): Promise<void> {
    if (this.#kubelet !== undefined) await this.#parts.processes.kill(this.#kubelet)
    this.#kubelet = undefined
  }

  /** Kills the processes in containers of this name in a namespace. The kubelet restarts them. */
  async killContainers(namespace: string, container: string, pod?: string): Promise<void> {
    if ((await this.#parts.runtime.kill(namespace, container, pod)) === 0)
      throw new Error(`no container ${container} runs in namespace ${namespace}`)
  }

  /** Kills kube-apiserver and starts it again; resolves when it is ready. */
  restartApiserver(): Promise<void> {
    return this.#parts.plane.restart()
  }

  /**
   * Runs a program on the node's machine to completion and returns its output. The real Kubernetes programs are on its
   * PATH, and its KUBECONFIG is the admin's.
   * @throws Error when it fails
   */
  run(program: string, args: readonly string[], options: RunOptions = {}): Promise<string> {
    return this.#parts.machine.run(program, args, { ...options, env: this.#environment(options.env) })
  }

  /** The command prefix and environment with which other processes can run a command as `run` does. */
  get entry(): { readonly words: readonly string[]; readonly env: NodeJS.ProcessEnv } {
    const { PATH, KUBECONFIG } = this.#environment()
    return { words: this.#parts.machine.entry, env: { PATH, KUBECONFIG } }
  }

  /** Starts a program as `run` does. Signals reach it by `signal` only; it ends with the node. */
  spawn(program: string, args: readonly string[], options: SpawnOptions = {}): ChildProcess {
    return this.#parts.machine.spawn(program, args, { ...options, env: this.#environment(options.env) })
  }

  signal(child: ChildProcess, signal: NodeJS.Signals): void {
    this.#parts.machine.signal(child, signal)
  }

  /** Forwards a local loopback port to an address on the node, and returns the port. */
  open(host: string, port: number): Promise<number> {
    return this.#parts.forwarder.open(host, port)
  }

  /** Imports the images of an OCI or Docker archive. */
  importImage(file: string): Promise<void> {
    return this.#parts.runtime.importImage(file)
  }

  /** Tags an image with another name. Both names include the registry and the tag. */
  tagImage(image: string, name: string): Promise<void> {
    return this.#parts.runtime.tag(image, name)
  }

  /** Imports the images of an archive from `archiveOf`. Those of registry.k8s.io can also be pulled. */
  async serveImages(file: string): Promise<void> {
    const port = 5000
    const words = [join(import.meta.dirname, 'registry.ts'), file, this.address, `${port}`]
    this.#parts.processes.start('registry', process.execPath, words, join(this.logs, 'registry.log'))
    this.#parts.runtime.pullFrom('registry.k8s.io', `${inUrl(this.address)}:${port}`)
    await this.importImage(file)
  }

  /** Starts an empty registry from which the node pulls the images of `name`, and returns its address. */
  async startRegistry(name: string): Promise<string> {
    const { processes, runtime } = this.#parts
    const address = `${inUrl(this.address)}:5001`
    processes.start(
      'oci-registry',
      REGISTRY_PROGRAM,
      configureRegistry(this.logs, address),
      join(this.logs, 'oci-registry.log'),
    )
    runtime.pullFrom(name, address)
    await eventually('the registry responds', () => this.run('curl', ['--silent', '--fail', `http://${address}/v2/`]))
    return address
  }

  /** The import command on the node's machine, without the archive's name. */
  get importer(): readonly string[] {
    return this.#parts.runtime.importer
  }

  #environment(env: NodeJS.ProcessEnv = {}): NodeJS.ProcessEnv {
    return {
      ...process.env,
      PATH: `${kubernetesDir()}:${process.env['PATH']}`,
      KUBECONFIG: join(this.#parts.machine.dir, 'admin.kubeconfig'),
      ...env,
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const second = this.#second?.then((machine) => machine[Symbol.asyncDispose]()).catch(() => {})
    await Promise.all([this.#parts.machine[Symbol.asyncDispose](), second])
  }
}

async function startRuntime(
  machine: Machine,
  processes: Processes,
  { families = ['IPv4'], addOns = false, handlers = [] }: NodeOptions,
  position: Position,
): Promise<ContainerRuntime> {
  const archives = [defaultImages, ...(addOns ? [addOnImages] : [])].map(archiveOf)
  const pods = addOns ? undefined : families.map((family) => NETWORK[family].nodes[position].pods)
  const programs = kubernetesDir()
  const network = pods === undefined ? {} : { pods }
  const runtime = await ContainerRuntime.start({ machine, processes, programs, handlers, ...network })
  for (const archive of archives) await runtime.importImage(archive)
  return runtime
}
