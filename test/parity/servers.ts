/** The two servers of a comparison, with the same users, ranges and issuer, and no controllers but those of kube-apiserver. */
import { setTimeout as delay } from 'node:timers/promises'
import { load } from 'js-yaml'
import { Pool } from 'undici'
import { startCluster } from '../../src/cluster/cluster.ts'
import type { Cluster, ClusterOptions } from '../../src/cluster/contract.ts'
import { createJsonLog } from '../../src/cluster/log.ts'
import { Runtime } from '../../src/cluster/runtime/runtime.ts'
import { flowSchemaStatusController } from '../../src/controllers/flowcontrol/status.ts'
import type { Range } from '../../src/store/contract.ts'
import { memoryStore } from '../../src/store/memory.ts'
import { startControlPlane } from '../support/control-plane.ts'
import { startOnAdapter } from '../support/etcd-adapter.ts'
import type { CaseResponse, Fixture, Step } from './case.ts'
import { normalise, type RawCaseResponse } from './normalise.ts'

/** Connections to one server, and requests that it gets at the same time. */
export const CONCURRENCY = 16
const REQUEST_MILLISECONDS = 30_000
const RETRIES = 3
/** The number of polls, a tenth of a second apart. */
const LEARNING = 20

export interface Server extends AsyncDisposable {
  /** Sends the steps in order. Names in them are taken from `fixture` and from the responses. */
  run(steps: readonly Step[], fixture?: string): Promise<CaseResponse[]>
  /** Creates a fixture once. */
  prepare(fixture: Fixture): Promise<CaseResponse[]>
}

export async function startReal(programs: string): Promise<Server> {
  const plane = await startControlPlane({ programs, controllers: false })
  return new Connected(plane.kubeconfig, async () => plane[Symbol.asyncDispose]())
}

/** kube-apiserver on Tenantry's etcd adapter. */
export async function startAdapted(programs: string): Promise<Server> {
  const adapted = await startOnAdapter(programs)
  return new Connected(adapted.plane.kubeconfig, async () => adapted[Symbol.asyncDispose]())
}

export async function startEmbedded(): Promise<Server> {
  // The controllers that kube-apiserver runs itself.
  const { cluster, stop } = await startMemoryCluster({ controllers: () => [flowSchemaStatusController] })
  return new Connected(cluster.kubeconfig, stop)
}

export async function startMemoryCluster(
  options: Partial<ClusterOptions>,
): Promise<{ cluster: Cluster; range: Range; stop: () => Promise<void> }> {
  const runtime = new Runtime({
    log: createJsonLog((line) => process.stderr.write(line), 'error'),
    store: memoryStore(),
  })
  const cluster = await startCluster({
    runtime,
    id: 'cluster',
    name: 'parity',
    logs: () => {
      throw new Error('no logs')
    },
    ...options,
  })
  const stop = async () => {
    await cluster.stop()
    await runtime.close()
  }
  return { cluster, range: await runtime.store.open('cluster'), stop }
}

/** Connects as the user of a kubeconfig with a client certificate. */
export function createPool(kubeconfig: string, timeoutMs = REQUEST_MILLISECONDS): Pool {
  const config = load(kubeconfig) as {
    clusters: { cluster: Record<string, string> }[]
    users: { user: Record<string, string> }[]
  }
  const [cluster, user] = [config.clusters[0]!.cluster, config.users[0]!.user]
  const pem = (data: string) => Buffer.from(data, 'base64').toString()
  return new Pool(cluster['server']!, {
    connections: CONCURRENCY,
    pipelining: 1,
    headersTimeout: timeoutMs,
    bodyTimeout: timeoutMs,
    connect: {
      ca: pem(cluster['certificate-authority-data']!),
      cert: pem(user['client-certificate-data']!),
      key: pem(user['client-key-data']!),
    },
  })
}

interface Seen {
  version: string
  uid: string
}

class Connected implements Server {
  readonly #pool: Pool
  readonly #stop: () => Promise<void>
  readonly #seen = new Map<string, Seen>()

  constructor(kubeconfig: string, stop: () => Promise<void>) {
    this.#stop = stop
    this.#pool = createPool(kubeconfig)
  }

  async prepare(fixture: Fixture): Promise<CaseResponse[]> {
    const seen: Seen = { version: '', uid: '' }
    const responses = await this.#all(fixture.steps, seen)
    this.#seen.set(fixture.name, seen)
    return responses
  }

  async run(steps: readonly Step[], fixture?: string): Promise<CaseResponse[]> {
    const from = fixture === undefined ? undefined : this.#seen.get(fixture)
    return this.#all(steps, { version: '', uid: '', ...from })
  }

  async #all(steps: readonly Step[], seen: Seen): Promise<CaseResponse[]> {
    const out: CaseResponse[] = []
    let granted = false
    for (const step of steps) {
      const fill = (text: string) => text.replaceAll('$RV', seen.version).replaceAll('$UID', seen.uid)
      const content = step.base64 ?? step.text ?? (step.body === undefined ? undefined : JSON.stringify(step.body))
      const send = () => this.#send(step, fill(step.path), content === undefined ? undefined : fill(content))
      let raw = await send()
      // A server's own controllers also write some kinds, and the comparison is not about winning that race.
      for (let again = 0; again < RETRIES && lostRace(step, content, raw); again++) {
        const path = fill(step.path).replace(/(\/status)?(\?.*)?$/, '')
        remember((await this.#send({ method: 'GET', path }, path, undefined)).text, seen)
        raw = await send()
      }
      // A server observes RBAC changes through a watch, and the comparison is not about that delay.
      for (let again = 0; again < LEARNING && granted && isRejected(raw); again++) {
        await delay(100)
        raw = await send()
      }
      granted ||= step.method === 'POST' && step.path.startsWith('/apis/rbac.authorization.k8s.io/')
      remember(raw.text, seen)
      out.push(normalise(raw, `${step.path} ${content ?? ''}`))
    }
    return out
  }

  async #send(step: Step, path: string, content: string | undefined): Promise<RawCaseResponse> {
    const body = step.base64 === undefined || content === undefined ? content : Buffer.from(content, 'base64')
    const headers: Record<string, string> = { accept: 'application/json', 'user-agent': 'parity', ...step.headers }
    if (body !== undefined) headers['content-type'] ??= step.type ?? 'application/json'
    try {
      const response = await this.#pool.request({
        method: step.method,
        path,
        headers,
        ...(body !== undefined && { body }),
      })
      return { code: response.statusCode, headers: response.headers, text: await response.body.text() }
    } catch (error) {
      return { code: 0, headers: {}, text: String(error) }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#pool.destroy()
    await this.#stop()
  }
}

/** Returns whether a conditional write conflicted with another writer. */
function lostRace({ method, path }: Step, content: string | undefined, { code, text }: RawCaseResponse): boolean {
  return (
    code === 409 &&
    method !== 'POST' &&
    `${path}${content ?? ''}`.includes('$RV') &&
    /modified|ResourceVersion in (the )?precondition/.test(text)
  )
}

/** Returns whether the server denied the request as unauthorized. */
const isRejected = ({ code, text }: RawCaseResponse): boolean => code === 403 && / cannot \w+ resource /.test(text)

function remember(text: string, seen: Seen): void {
  try {
    const object = JSON.parse(text) as { metadata?: { resourceVersion?: string; uid?: string } }
    if (object.metadata?.resourceVersion !== undefined) seen.version = object.metadata.resourceVersion
    if (object.metadata?.uid !== undefined) seen.uid = object.metadata.uid
  } catch {
    // The response is not JSON, so there is nothing to record.
  }
}
