/** containerd with runc, gVisor where it is installed, and the CNI plug-ins, on a node's machine. */
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { eventually } from '../eventually.ts'
import type { Processes } from '../processes.ts'
import { images } from './images.ts'
import type { Machine } from './machine.ts'
import { NETWORK } from './network.ts'
import { findTool } from './requirements.ts'

export interface RuntimeOptions {
  readonly machine: Machine
  readonly processes: Processes
  /** Directory of containerd, runc and the plug-ins. */
  readonly programs: string
  /** The node's pod CIDR, or one per IP family. If absent, a network plug-in is installed as an add-on. */
  readonly pods?: readonly string[]
  /** Additional runtime handler names for runc. */
  readonly handlers: readonly string[]
}

export class ContainerRuntime {
  readonly socket: string
  readonly #machine: Machine
  readonly #ctr: string

  private constructor({ machine, programs }: RuntimeOptions) {
    this.#machine = machine
    this.socket = join(machine.dir, 'containerd', 'containerd.sock')
    this.#ctr = join(programs, 'ctr')
  }

  static async start(options: RuntimeOptions): Promise<ContainerRuntime> {
    const { machine, processes, programs } = options
    const runtime = new ContainerRuntime(options)
    const dir = join(machine.dir, 'containerd')
    mkdirSync(dir)
    let network = { settings: '/etc/cni/net.d', plugins: '/opt/cni/bin' }
    if (options.pods !== undefined) {
      network = { settings: join(dir, 'network'), plugins: programs }
      mkdirSync(network.settings, { recursive: true })
      writeFileSync(join(network.settings, '10-bridge.conflist'), JSON.stringify(bridge(options.pods)))
    }
    const config = join(dir, 'config.toml')
    const sandbox = findTool('runsc') === undefined ? '' : runtimeClass('runsc', sandboxProgram(dir))
    const more = options.handlers.map((handler) => runtimeClass(handler, join(programs, 'runc')))
    writeFileSync(config, [configuration(dir, network, runtime.socket, programs), sandbox, ...more].join(''))
    // containerd finds its shim on PATH.
    const path = `PATH=${programs}:${process.env['PATH']}`
    processes.start(
      'containerd',
      'env',
      [path, join(programs, 'containerd'), '--config', config],
      join(machine.dir, 'containerd.log'),
    )
    await eventually('containerd responds', async () => {
      processes.check()
      const [ctr, ...args] = runtime.#words
      await machine.run(ctr!, [...args, 'version'])
      return true
    })
    return runtime
  }

  /** Imports the images of an OCI or Docker archive. */
  async importImage(file: string): Promise<void> {
    const [ctr, ...args] = this.importer
    await this.#machine.run(ctr!, [...args, file])
  }

  /** Tags an image with another name. */
  async tag(image: string, name: string): Promise<void> {
    const [ctr, ...args] = this.#words
    await this.#machine.run(ctr!, [...args, 'images', 'tag', image, name])
  }

  /** Kills the processes in containers of this name in a Kubernetes namespace. @returns the number of containers */
  async kill(namespace: string, container: string, pod?: string): Promise<number> {
    const labels = {
      'io.kubernetes.pod.namespace': namespace,
      'io.kubernetes.container.name': container,
      ...(pod !== undefined && { 'io.kubernetes.pod.name': pod }),
    }
    const filter = Object.entries(labels).map(([name, value]) => `labels."${name}"==${value}`)
    const [ctr, ...args] = this.#words
    const found = await this.#machine.run(ctr!, [...args, 'containers', 'list', '--quiet', filter.join(',')])
    const running = await this.#machine.run(ctr!, [...args, 'tasks', 'list', '--quiet'])
    const ids = found.split('\n').filter((id) => id !== '' && running.includes(id))
    for (const id of ids) await this.#machine.run(ctr!, [...args, 'tasks', 'kill', '--all', '--signal', 'SIGKILL', id])
    return ids.length
  }

  /** Pulls the images of a registry (`registry.k8s.io`) from an address on the node's machine. */
  pullFrom(registry: string, address: string): void {
    const dir = join(dirname(this.socket), 'registries', registry)
    mkdirSync(dir, { recursive: true })
    writeFileSync(join(dir, 'hosts.toml'), `server = 'http://${address}'\n`)
  }

  /** The command that imports an archive, whose name is appended. */
  get importer(): readonly string[] {
    return [...this.#words, 'images', 'import', '--local']
  }

  get #words(): readonly string[] {
    return [this.#ctr, '--address', this.socket, '--namespace', 'k8s.io']
  }
}

function bridge(pods: readonly string[]): object {
  const routes = pods.map((range) => ({ dst: NETWORK[range.includes(':') ? 'IPv6' : 'IPv4'].everything }))
  return {
    cniVersion: '1.0.0',
    name: 'pods',
    plugins: [
      {
        type: 'bridge',
        bridge: 'pods0',
        isGateway: true,
        hairpinMode: true,
        ipam: { type: 'host-local', ranges: pods.map((subnet) => [{ subnet }]), routes },
      },
      { type: 'portmap', backend: 'nftables', capabilities: { portMappings: true } },
    ],
  }
}

/** Root here may lack the capability to lower `oom_score_adj`, hence the restriction. */
function configuration(
  dir: string,
  network: { readonly settings: string; readonly plugins: string },
  socket: string,
  programs: string,
): string {
  const cri = `plugins.'io.containerd.cri.v1.runtime'`
  return `version = 3
root = '${join(dir, 'root')}'
state = '${join(dir, 'state')}'
[grpc]
address = '${socket}'
[plugins.'io.containerd.cri.v1.images'.pinned_images]
sandbox = '${images.pause}'
[plugins.'io.containerd.cri.v1.images'.registry]
config_path = '${join(dir, 'registries')}'
[${cri}]
restrict_oom_score_adj = true
[${cri}.cni]
bin_dirs = ['${network.plugins}']
conf_dir = '${network.settings}'
[${cri}.containerd]
default_runtime_name = 'runc'
${runtimeClass('runc', join(programs, 'runc'))}`
}

/** Configures a runtime handler that a RuntimeClass can name. */
function runtimeClass(handler: string, program: string): string {
  const runtime = `plugins.'io.containerd.cri.v1.runtime'.containerd.runtimes.${handler}`
  return `[${runtime}]
runtime_type = 'io.containerd.runc.v2'
[${runtime}.options]
BinaryName = '${program}'
SystemdCgroup = false
`
}

/** gVisor as a program that is used like runc. */
function sandboxProgram(dir: string): string {
  const state = join(dir, 'runsc-state')
  mkdirSync(state)
  const adapter = join(dir, 'runsc.sh')
  copyFileSync(join(import.meta.dirname, 'runsc.sh'), adapter)
  const program = join(dir, 'runsc')
  writeFileSync(program, `#!/bin/sh\nRUNSC_STATE='${state}' exec bash '${adapter}' "$@"\n`, { mode: 0o755 })
  return program
}
