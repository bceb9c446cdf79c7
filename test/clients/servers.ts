/** The servers for client tests: the embedded server in its own process, and kube-apiserver as the control. */
import type { ChildProcess } from 'node:child_process'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { load } from 'js-yaml'
import { startControlPlane, type ControlPlaneOptions } from '../support/control-plane.ts'
import { findControlPlane, kubernetesDir } from '../support/kubernetes.ts'
import { Processes } from '../support/processes.ts'
import { bin, end, Tenantry } from '../support/tenantry.ts'

export interface Server extends AsyncDisposable {
  /** File with the admin's kubeconfig. */
  readonly kubeconfig: string
  /** A temporary directory for the test's files, removed at the end. */
  readonly dir: string
  /** Whether its pods have logs. */
  readonly hasLogs: boolean
  /** Kills the API server and starts it again: same address, same state. */
  restart(): Promise<void>
}

/** Starts `tenantry cluster` with these additional arguments. */
export async function embeddedServer(words = ''): Promise<Server> {
  const cli = new Tenantry()
  const kubeconfig = join(cli.home, 'kubeconfig')
  const command = `cluster --data-dir ${join(cli.home, 'data')} --write-kubeconfig ${kubeconfig} ${words}`.trim()
  let child: ChildProcess
  try {
    ;({ child } = await cli.start(command))
  } catch (error) {
    cli[Symbol.dispose]()
    throw error
  }
  return {
    kubeconfig,
    dir: cli.home,
    hasLogs: true,
    async restart() {
      await end(child, 'SIGKILL')
      ;({ child } = await cli.start(command))
    },
    async [Symbol.asyncDispose]() {
      if (child.exitCode === null && child.signalCode === null) await end(child, 'SIGTERM')
      cli[Symbol.dispose]()
    },
  }
}

/** etcd, kube-apiserver and, by default, kube-controller-manager and kube-scheduler. No nodes. */
export async function realServer(options: Pick<ControlPlaneOptions, 'apiserver' | 'frontProxy'> = {}): Promise<Server> {
  const plane = await startControlPlane({ programs: findControlPlane()!, ...options })
  const kubeconfig = join(plane.dir, 'admin.kubeconfig')
  writeFileSync(kubeconfig, plane.kubeconfig, { mode: 0o600 })
  return {
    kubeconfig,
    dir: plane.dir,
    hasLogs: false,
    restart: plane.restart,
    async [Symbol.asyncDispose]() {
      await plane[Symbol.asyncDispose]()
      rmSync(plane.dir, { recursive: true, force: true })
    },
  }
}

/** A real control plane with simulated nodes, which a separate process joins to it. */
export async function realServerWithNodes(): Promise<Server> {
  const server = await realServer({ frontProxy: true })
  const processes = new Processes()
  const words = [bin, 'nodes', '--kubeconfig', server.kubeconfig, '--nodes', '3']
  processes.start('nodes', process.execPath, words, join(server.dir, 'nodes.log'))
  return {
    ...server,
    async [Symbol.asyncDispose]() {
      await processes[Symbol.asyncDispose]()
      await server[Symbol.asyncDispose]()
    },
  }
}

export interface Controllers {
  readonly processes: Processes
  /** Log files of the components. */
  readonly logs: readonly string[]
}

/**
 * Starts kube-controller-manager, with a separate identity per controller, and kube-scheduler.
 * @param flags additional flags of kube-controller-manager
 */
export function startControllers({ kubeconfig, dir }: Server, flags: readonly string[] = []): Controllers {
  const config = load(readFileSync(kubeconfig, 'utf8')) as { clusters: { cluster: Record<string, string> }[] }
  const ca = join(dir, 'ca.crt')
  writeFileSync(ca, Buffer.from(config.clusters[0]!.cluster['certificate-authority-data']!, 'base64'))
  const common = [
    `--kubeconfig=${kubeconfig}`,
    `--authentication-kubeconfig=${kubeconfig}`,
    `--authorization-kubeconfig=${kubeconfig}`,
    '--bind-address=127.0.0.1',
    '--secure-port=0',
    '--leader-elect-retry-period=500ms',
  ]
  const processes = new Processes()
  const start = (name: string, more: readonly string[]): string => {
    processes.start(name, join(kubernetesDir(), name), [...common, ...more], join(dir, `${name}.log`))
    return `${name}.log`
  }
  const logs = [
    start('kube-controller-manager', [`--root-ca-file=${ca}`, '--use-service-account-credentials=true', ...flags]),
    start('kube-scheduler', []),
  ]
  return { processes, logs }
}
