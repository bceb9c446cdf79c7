/**
 * Sends mixed requests to one cluster over 64 connections. The first line of standard input has the kubeconfigs by name, and
 * the reply (`idle` or `nice`) is the CPU scheduling policy in use. The commands are `fill NAME`, `start NAME`, `stop` and
 * `count`. Each prints the number of requests that have been served so far.
 */
import { spawnSync } from 'node:child_process'
import { setPriority } from 'node:os'
import { createInterface } from 'node:readline'
import { open, type BenchRequest } from './connection.ts'

const CONNECTIONS = 64
/** 2,500 × 4 KiB: a list of 10 MB. */
const OBJECTS = 2500
/** Sends only one kind of request, to measure its cost in isolation. */
const ONLY = process.env['ONLY']
const BASE = '/api/v1/namespaces/default/configmaps'
const JSON_BODY = { 'content-type': 'application/json' }
const MERGE = { 'content-type': 'application/merge-patch+json' }
const TABLE = 'application/json;as=Table;v=v1;g=meta.k8s.io'

const lines = createInterface({ input: process.stdin })[Symbol.asyncIterator]()
const kubeconfigs = JSON.parse((await lines.next()).value as string) as Record<string, string>
let served = 0
let running: Promise<unknown> | undefined
let stopped = true

process.stdout.write(`${lowerPriority()}\n`)
for await (const line of { [Symbol.asyncIterator]: () => lines }) {
  const [command, name = ''] = line.split(' ')
  const kubeconfig = kubeconfigs[name]
  if (command === 'fill') await fill(kubeconfig!)
  else if (command === 'start') {
    stopped = false
    if (kubeconfig !== undefined)
      running = Promise.all(Array.from({ length: CONNECTIONS }, (_, i) => work(kubeconfig, i)))
  } else if (command === 'stop') {
    stopped = true
    await running
  }
  process.stdout.write(`${served}\n`)
}
process.exit()

/**
 * In production, clients run on other machines and take no CPU from the server. A process that is merely niced keeps
 * the CPU for the rest of its time slice, several milliseconds, when the server wakes.
 */
function lowerPriority(): 'idle' | 'nice' {
  const { status } = spawnSync('chrt', ['--all-tasks', '--idle', '--pid', '0', String(process.pid)])
  if (status === 0) return 'idle'
  setPriority(19)
  return 'nice'
}

async function fill(kubeconfig: string): Promise<void> {
  const connection = open(kubeconfig, 'h2')
  let next = 0
  await Promise.all(
    Array.from({ length: CONNECTIONS }, async () => {
      while (next < OBJECTS) {
        const name = `large-${next++}`
        const body = configMap(name, 'x'.repeat(3800))
        const { status } = await connection.send({ method: 'POST', path: BASE, headers: JSON_BODY, body })
        if (status !== 201 && status !== 409) throw new Error(`cannot create the initial objects: status ${status}`)
      }
    }),
  )
  connection.close()
}

function configMap(name: string, text: string): string {
  const metadata = { name, labels: { app: name.slice(-1) } }
  return JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { text } })
}

async function work(kubeconfig: string, i: number): Promise<void> {
  const connect = () => open(kubeconfig, i % 2 === 0 ? 'h2' : 'http/1.1')
  let connection = connect()
  // The request sequence is the same in each run and differs per connection.
  let state = i * 7919 + 1
  const random = (below: number): number => {
    state = (Math.imul(state, 1_103_515_245) + 12_345) >>> 0
    return Math.floor((state / 2 ** 32) * below)
  }
  for (let n = 0; !stopped; n++) {
    const [name, request] = choose(random(100), random(OBJECTS), `own-${i}-${n % 4}`)
    if (ONLY !== undefined && ONLY !== name) continue
    try {
      const { status } = await connection.send(request)
      if (status !== 429 && status !== 503) served++
    } catch {
      // A move to another engine closes the connection.
      connection.close()
      connection = connect()
    }
  }
  connection.close()
}

function choose(of100: number, which: number, own: string): [string, BenchRequest] {
  const one = `${BASE}/large-${which}`
  if (of100 < 12) return ['list', { method: 'GET', path: BASE }]
  if (of100 < 16) return ['list gzip', { method: 'GET', path: BASE, headers: { 'accept-encoding': 'gzip' } }]
  if (of100 < 19) return ['table', { method: 'GET', path: BASE, headers: { accept: TABLE } }]
  if (of100 < 22) return ['selected', { method: 'GET', path: `${BASE}?labelSelector=app%3D7` }]
  if (of100 < 24) return ['yaml', { method: 'GET', path: `${BASE}?limit=500`, headers: { accept: 'application/yaml' } }]
  if (of100 < 60) return ['get', { method: 'GET', path: one }]
  if (of100 < 72) return ['create', { method: 'POST', path: BASE, headers: JSON_BODY, body: configMap(own, 'y') }]
  if (of100 < 84) return ['delete', { method: 'DELETE', path: `${BASE}/${own}` }]
  const body = JSON.stringify({ metadata: { annotations: { at: String(which) } } })
  if (of100 < 96) return ['patch', { method: 'PATCH', path: one, headers: MERGE, body }]
  return ['large body', { method: 'POST', path: BASE, headers: JSON_BODY, body: configMap(own, 'z'.repeat(900_000)) }]
}
