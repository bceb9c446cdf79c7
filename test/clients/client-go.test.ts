/**
 * Runs the client-go checks of test/clients/client-go against the embedded server. The same checks run against
 * kube-apiserver to validate the checks themselves.
 */
import { test } from 'node:test'
import { findControlPlane, skipControl, skipWithout } from '../support/kubernetes.ts'
import { goProgram } from '../support/programs.ts'
import { runChecks } from './checks.ts'
import { embeddedServer, realServer } from './servers.ts'

const program = goProgram('client-go')
/** A pattern of names, to run a few of them by hand. */
const words = ['-run', process.env['TENANTRY_CHECKS'] ?? '.']

const skip = skipWithout(program, 'test/clients/client-go')

test('client-go on the embedded server', { skip }, async () => {
  await using server = await embeddedServer('--nodes 0')
  await runChecks(server, program!, words)
})

test('client-go on kube-apiserver', { skip: skip || skipControl(findControlPlane(), 'kube-apiserver') }, async () => {
  await using server = await realServer()
  await runChecks(server, program!, words)
})
