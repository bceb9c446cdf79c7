import { existsSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import { toStateId } from '../../manager/api/ids.ts'
import { IDENTITY_DIRECTORY } from '../../manager/engines/remote/protocol.ts'
import { readSeconds, readString, type Command } from '../command.ts'
import { CliError, exitCodes, toCliError } from '../../operations/errors.ts'
import { createStderrLog } from '../output.ts'
import { waitForSignal } from '../signals.ts'

/** Ends before the default termination grace period of a pod. */
const DEFAULT_SHUTDOWN_DELAY_SECONDS = 25
const POLL_MS = 50

export const command: Command = {
  name: 'control-plane',
  summary: 'run the pod of a dedicated control plane, which the manager of an installation creates',
  usage: 'control-plane --state ID [OPTIONS]',
  options: {
    state: { type: 'string', value: 'ID', description: 'id of the only state that this pod serves' },
    'identity-dir': {
      type: 'string',
      value: 'DIR',
      description: 'directory with ca.crt, tls.crt and tls.key for the link to the manager',
      default: IDENTITY_DIRECTORY,
    },
    address: { type: 'string', value: 'IP', description: 'address to listen on', default: 'all addresses' },
    'wait-for': {
      type: 'string',
      value: 'FILE',
      description: 'only wait until this file exists, as the init container before kube-apiserver',
    },
    'shutdown-delay': {
      type: 'string',
      value: 'TIME',
      description: 'how long to keep serving after SIGTERM, unless another pod takes over earlier',
      default: String(DEFAULT_SHUTDOWN_DELAY_SECONDS),
    },
  },
  words: [0, 0],
  stays: true,
  examples: ['tenantry create team-c --engine dedicated'],

  async run(input) {
    const awaited = readString(input, 'wait-for')
    if (awaited !== undefined) {
      while (!existsSync(awaited)) await setTimeout(POLL_MS)
      return exitCodes.ok
    }
    const ended = waitForSignal()
    const state = readString(input, 'state')
    const shutdownDelaySeconds = readSeconds(input, 'shutdown-delay') ?? DEFAULT_SHUTDOWN_DELAY_SECONDS
    if (state === undefined)
      throw new CliError(
        '"tenantry control-plane" runs only in a pod that a manager has created: --state is not set',
        exitCodes.usage,
        'Set spec.engine of a VirtualCluster to dedicated.',
      )
    const { ControlPlaneServer } = await import('../../serving/control-plane-server.ts')
    const server = await ControlPlaneServer.listen({
      stateId: toStateId(state),
      identityDir: readString(input, 'identity-dir') ?? IDENTITY_DIRECTORY,
      address: readString(input, 'address') ?? (process.env['POD_IPS']?.includes(':') === true ? '::' : '0.0.0.0'),
      log: createStderrLog('info'),
    }).catch((error: unknown) => Promise.reject(toCliError(error, 'cannot listen for the manager')))
    process.stdout.write(`control plane is ready: state ${state}\n`)
    await ended
    await server.close(shutdownDelaySeconds * 1000)
    return exitCodes.ok
  },
}
