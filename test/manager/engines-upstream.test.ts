/** The contract of an engine, with kube-apiserver. */
import { dirname, join } from 'node:path'
import { suite } from 'node:test'
import { buildSpec, testEngine } from '../../src/manager/engines/engine.suite.ts'
import { ChildLauncher } from '../../src/manager/engines/launchers/child/launcher.ts'
import { RemoteEngine } from '../../src/manager/engines/remote/engine.ts'
import { findControlPlane, KUBERNETES_VERSION, skipWithout } from '../support/kubernetes.ts'
import { findChildByTitle } from '../support/process-title.ts'

const programs = findControlPlane()

suite('kube-apiserver', { skip: skipWithout(programs, 'Kubernetes') }, () => {
  testEngine('remote engine with kube-apiserver', async (options) => ({
    // This clock never starts a spare process.
    engine: new RemoteEngine(
      options,
      new ChildLauncher({ after: () => () => undefined }, join(options.auditDir, 'cache'), {
        directory: dirname(programs!),
      }),
    ),
    spec: { ...buildSpec('dedicated'), kubernetes: { version: KUBERNETES_VERSION } },
    crash: () => process.kill(findChildByTitle('tenantry cluster teams/red'), 'SIGKILL'),
  }))
})
