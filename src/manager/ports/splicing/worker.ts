/**
 * The entry point of a relay process. It copies the bytes of the connections that its parent passes to it, and exits with the
 * parent. Its arguments are its title and the PID of the manager, which is the parent or the parent's supervisor.
 */
import { Socket } from 'node:net'
import { systemClock } from '../../../client/clock.ts'
import { receiveSocket } from '../sockets.ts'
import { Permit } from './permit.ts'
import { CONTROL_FD, exchangeLines, type ParentMessage, type PassedConnection, type RelayMessage } from './protocol.ts'
import { Slices } from './slices.ts'
import { createWithReusedBuffer, spliceToPeer } from './splice.ts'

interface FlowState {
  readonly permit: Permit
  readonly slices: Slices
  connections: number
}

const parentPid = process.ppid
const managerPid = Number(process.argv[3])
const flows = new Map<string, FlowState>()
const closers = new Map<number, () => void>()
/** By flow, oldest first. A flow that has ended may still await a response. */
const renewals = new Map<string, ((validMs: number) => void)[]>()
const arrived: Socket[] = []

process.title = process.argv[2]!
// A service manager signals all processes at once, and the parent still needs the relay while it stops.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => undefined)

const control = new Socket({ fd: CONTROL_FD }).once('close', () => process.exit())
const send = exchangeLines<ParentMessage, RelayMessage>(control, (message) => {
  if (message.type === 'close') return closers.get(message.id)?.()
  const waiting = renewals.get(message.flow)!
  waiting.shift()!(message.validMs)
  if (waiting.length === 0) renewals.delete(message.flow)
})
process.on('message', (message: 'socket' | PassedConnection, handle: unknown) => {
  if (message === 'socket') arrived.push(createWithReusedBuffer((onread) => receiveSocket(handle, onread)))
  else open(message, arrived.splice(0))
})
send({ type: 'ready' })

function open({ id, flow: name, needsPermit, head }: PassedConnection, [client, peer]: Socket[]): void {
  // Node drops a socket for which this process has no file descriptor left.
  if (client === undefined || peer === undefined) {
    client?.destroy()
    return send({ type: 'closed', id })
  }
  const flow = flows.get(name) ?? createFlow(name)
  flows.set(name, flow)
  flow.connections++
  closers.set(id, () => [client, peer].forEach((socket) => socket.destroy()))
  client.once('close', () => {
    closers.delete(id)
    if (--flow.connections === 0) flows.delete(name)
    send({ type: 'closed', id })
  })
  const admit = needsPermit ? () => flow.permit.admit() : undefined
  const unsent = head === '' ? undefined : Buffer.from(head, 'base64')
  spliceToPeer(client, peer, { head: unsent, admit, yieldIfDue: flow.slices.yieldIfDue })
  send({ type: 'opened', id })
}

function createFlow(flow: string): FlowState {
  const renew = (): Promise<number> =>
    new Promise((resolve) => {
      renewals.set(flow, [...(renewals.get(flow) ?? []), resolve])
      send({ type: 'renew', flow })
    })
  return { permit: new Permit({ clock: systemClock, renew, isSupervised }), slices: new Slices(), connections: 0 }
}

function isSupervised(): boolean {
  try {
    return process.ppid === parentPid && (managerPid === parentPid || process.kill(managerPid, 0))
  } catch {
    return false
  }
}
