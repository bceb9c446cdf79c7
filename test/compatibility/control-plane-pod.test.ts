/**
 * During an upgrade, a manager adopts the pod and the Secret of another release. control-plane-pod-1.jsonl has these objects
 * in their first format, with certificates that last a century, and then the frames of one link. Never adapt it to a change.
 */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { duplexPair, type Duplex } from 'node:stream'
import { test } from 'node:test'
import { readSummaries } from '../../src/operations/backup/summary.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { resources } from '../../src/client/resources.ts'
import { connectToPod, issueIdentity } from '../../src/manager/engines/launchers/pod/identity.ts'
import { buildPod, buildSecret, hasSameSettings } from '../../src/manager/engines/launchers/pod/pod-objects.ts'
import { encodeSpec } from '../../src/manager/engines/remote/protocol.ts'
import { eventually } from '../support/eventually.ts'
import { SERVICE_IP, startManager, startPod, STATE } from './control-plane-pod.ts'

const lines = readFileSync(join(import.meta.dirname, 'control-plane-pod-1.jsonl'), 'utf8')
  .trim()
  .split('\n')
const [{ template, pod, secret }, ...frames] = lines.map((line) => JSON.parse(line))

/** Names a request by its method. A response has no name. */
function getKind({ call, message = {} }) {
  if (message.call !== undefined) return `store ${message.call.opens?.length > 0 ? 'open' : message.call.method}`
  return call?.method ?? ['allocate', 'end', 'save', 'backup'].find((key) => key in message)
}

/** A request and its response have the same number in one of three sequences. */
function getNumber({ call, reply, message }) {
  if (message === undefined) return `call ${(call ?? reply).id}`
  return 'id' in message ? `channel ${message.id}` : `store ${message.storeRequest ?? message.storeResponse}`
}

const findRecorded = (kind: string) => frames.find((frame) => getKind(frame) === kind)
const findResponse = (request, among = frames.filter(({ from }) => from !== request.from)) =>
  among.find((frame) => getKind(frame) === undefined && getNumber(frame) === getNumber(request))

/** Asserts that a value has every field of the recorded one, with the same type. Fields may be added. */
function assertShape(actual, recorded, path: string) {
  assert.equal(typeof actual, typeof recorded, `${path} in ${JSON.stringify(actual)}`)
  if (typeof recorded === 'object')
    for (const [key, value] of Object.entries(recorded ?? {}))
      if (key !== 'from' && !(Number(key) > 0)) assertShape(actual[key], value, `${path}.${key}`)
}

/** One end of the recorded link. It has its own framing, so that a change of Link shows. */
class RecordedPeer {
  readonly received = []
  readonly #socket: Duplex
  readonly #side: string

  constructor(socket: Duplex, side: 'manager' | 'pod') {
    this.#socket = socket
    this.#side = side
    let bytes = Buffer.alloc(0)
    socket.on('data', (chunk) => {
      bytes = Buffer.concat([bytes, chunk])
      for (let end; bytes.length >= 4 && bytes.length >= (end = 4 + bytes.readUInt32BE()); bytes = bytes.subarray(end))
        if (end > 4) this.#receive(JSON.parse(bytes.toString('utf8', 4, end)))
    })
  }

  /** Sends the recorded requests that the filter selects. Returns the last response. */
  async replay(selects = (_kind: string) => true) {
    let response
    for (const request of frames.filter((one) => one.from === this.#side && getKind(one) && selects(getKind(one)))) {
      this.#send(request)
      const expected = findResponse(request)
      if (expected === undefined) continue
      response = await eventually(`the response to ${getKind(request)}`, () => findResponse(request, this.received))
      assert.equal((response.reply ?? response.message).error, undefined)
      assertShape(response, expected, getKind(request))
    }
    return response
  }

  /** Asserts that the other end has sent each kind of request that it sent in the recording. */
  async checkRequests() {
    for (const kind of new Set(frames.filter(({ from }) => from !== this.#side).map(getKind))) {
      if (kind === undefined) continue
      const request = await eventually(`the request ${kind}`, () => this.received.find((one) => getKind(one) === kind))
      assertShape(request, findRecorded(kind), kind)
    }
  }

  #receive(frame) {
    this.received.push(frame)
    const recorded = getKind(frame) && findRecorded(getKind(frame))
    const { reply, message } = (recorded && findResponse(recorded)) ?? {}
    if (reply !== undefined) this.#send({ reply: { ...reply, id: frame.call.id } })
    if (message !== undefined)
      this.#send({ message: { ...message, id: frame.message.id, storeResponse: frame.message.storeRequest } })
  }

  #send(frame) {
    const bytes = Buffer.from(`    ${JSON.stringify({ ...frame, from: undefined })}`)
    bytes.writeUInt32BE(bytes.length - 4)
    this.#socket.write(bytes)
  }
}

test('a recorded pod is not outdated, and a new Secret has the recorded keys', () => {
  const built = buildPod(template, { stateId: STATE, namespace: 'teams', name: 'red' }, '0a1b2c3d')
  assert.ok(hasSameSettings(pod, built))
  assert.deepEqual([built.metadata.labels, built.spec.volumes], [pod.metadata.labels, pod.spec.volumes])
  const { metadata, stringData } = buildSecret(pod, issueIdentity(STATE, Date.now()))
  assert.deepEqual(metadata, secret.metadata)
  assertShape(stringData, secret.data, 'data')
})

test("today's pod accepts the recorded Secret and serves the recorded manager", async () => {
  await using cleanup = new AsyncDisposableStack()
  const address = await startPod(cleanup, secret)
  const socket = cleanup.adopt(await connectToPod(address, STATE, secret), (one) => void one.destroy())
  assert.equal(socket.remotePort, 10_996)
  const manager = new RecordedPeer(socket, 'manager')
  const { ca, certificate, key } = (await manager.replay((kind) => kind === 'start')).reply.result.admin
  const admin = new HttpsClient({
    server: `https://${address}:10998`,
    tlsServerName: 'red.teams.svc',
    ca,
    clientCertificate: certificate,
    clientKey: key,
  })
  cleanup.defer(() => admin.close())
  const service = { metadata: { name: 'web' }, spec: { ports: [{ port: 80 }] } }
  assert.equal((await admin.create(resources.services, service, { namespace: 'default' })).spec.clusterIP, SERVICE_IP)
  await manager.replay((kind) => kind !== 'start' && kind !== 'stop')
  await manager.checkRequests()
  await manager.replay((kind) => kind === 'stop')
})

test("today's manager stores the commits and receives the backup of the recorded pod", async () => {
  await using cleanup = new AsyncDisposableStack()
  const [near, far] = duplexPair()
  const peer = new RecordedPeer(far, 'pod')
  const { spec } = findRecorded('start').call.parameter
  const { store, link, plane: starting } = startManager(cleanup, near, spec, '127.0.0.1')
  const plane = await starting
  assert.deepEqual([plane.credentialsVersion, await plane.revision()], ['v1', 14])
  const backup = readSummaries(plane.backup(findRecorded('save').message.save.about))
  await peer.replay()
  assert.equal((await backup)[0].head.virtualCluster.name, 'red')
  await link.call('configure', encodeSpec(spec))
  await plane.connections.drain()
  await link.call('redirect', [])
  await link.call('stop', undefined)
  await peer.checkRequests()
  const { entries } = (await store.open(`virtual/${STATE}`)).list('core/services/')
  assert.match(entries.find(({ key }) => key.endsWith('/web')).bytes.toString(), /"clusterIP":"10\.96\.0\.77"/)
})
