/**
 * Installs a controller-runtime operator (test/clients/operator) with a CRD, webhooks and conversion into a running
 * cluster through envtest. The real control plane is the control.
 */
import { test } from 'node:test'
import { findControlPlane, skipControl, skipWithout } from '../support/kubernetes.ts'
import { freePort } from '../support/processes.ts'
import { goProgram } from '../support/programs.ts'
import { runChecks } from './checks.ts'
import { embeddedServer, realServer } from './servers.ts'

const program = goProgram('operator')
const skip = skipWithout(program, 'test/clients/operator')

test('an operator on the embedded server', { skip }, async () => {
  await using server = await embeddedServer('--nodes 0')
  await runChecks(server, program!, ['-webhook-port', String(await freePort())])
})

test('an operator on kube-apiserver', { skip: skip || skipControl(findControlPlane(), 'kube-apiserver') }, async () => {
  await using server = await realServer()
  await runChecks(server, program!, ['-webhook-port', String(await freePort())])
})
