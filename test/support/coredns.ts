/** Runs CoreDNS with its `kubernetes` plugin against an API server. */
import { Resolver } from 'node:dns/promises'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { eventually } from './eventually.ts'
import { kubernetesDir, LATER } from './kubernetes.ts'
import { freePort, Processes } from './processes.ts'

export interface CoreDnsOptions {
  readonly kubeconfig: string
  /** `address:port` of the server for other names. */
  readonly resolver: string
}

export interface CoreDns extends AsyncDisposable {
  readonly port: number
  readonly pid: number
}

export function findCoreDns(): string | undefined {
  const program = join(kubernetesDir(), 'cluster-dns')
  return LATER === undefined && existsSync(program) ? program : undefined
}

export async function startCoreDns({ kubeconfig, resolver }: CoreDnsOptions): Promise<CoreDns> {
  const dir = mkdtempSync(join(tmpdir(), 'tenantry-coredns-'))
  const [port, ready] = [await freePort(), await freePort()]
  writeFileSync(join(dir, 'kubeconfig'), kubeconfig, { mode: 0o600 })
  writeFileSync(
    join(dir, 'Corefile'),
    `.:${port} {
  errors
  ready 127.0.0.1:${ready}
  kubernetes cluster.local in-addr.arpa ip6.arpa {
    kubeconfig ${join(dir, 'kubeconfig')}
    pods verified
    ttl 5
    fallthrough in-addr.arpa ip6.arpa
  }
  forward . ${resolver} {
    prefer_udp
  }
}
`,
  )
  const processes = new Processes()
  const { pid } = processes.start('coredns', findCoreDns()!, ['-conf', join(dir, 'Corefile')], join(dir, 'log'))
  const end = async (): Promise<void> => {
    await processes[Symbol.asyncDispose]()
    rmSync(dir, { recursive: true, force: true })
  }
  try {
    await eventually('CoreDNS is ready', async () => {
      processes.check()
      return (await fetch(`http://127.0.0.1:${ready}/ready`)).ok
    })
    // CoreDNS starts responding shortly after it logs that it is ready.
    const client = new Resolver({ timeout: 1000, tries: 1 })
    client.setServers([`127.0.0.1:${port}`])
    await eventually('CoreDNS responds', () => client.resolveTxt('dns-version.cluster.local'))
  } catch (error) {
    await end()
    throw error
  }
  return { port, pid: pid!, [Symbol.asyncDispose]: end }
}
