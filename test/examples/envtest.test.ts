/** Runs the suite in examples/envtest on Tenantry. The real control plane is the control. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { findControlPlane, skipControl, skipWithout } from '../support/kubernetes.ts'
import { GO_BUILD_FLAGS } from '../support/programs.ts'
import { Project } from './project.ts'

const skip = skipWithout(spawnSync('go', ['version']).status === 0 ? 'go' : undefined, 'Go', 'install Go')
const project = new Project('envtest')
after(() => project[Symbol.dispose]())

async function runSuite(prefix: string): Promise<void> {
  const output = await project.shell(`${prefix} go test -v -count=1 -vet=off ./...`, {
    // Go needs the user's configuration and caches. The flags are those of the other Go programs, which share the cache.
    ...process.env,
    PATH: project.env['PATH'],
    XDG_CACHE_HOME: join(project.home, 'cache'),
    GOCACHE: spawnSync('go', ['env', 'GOCACHE'], { encoding: 'utf8' }).stdout.trim(),
    CGO_ENABLED: '0',
    GOFLAGS: ['-mod=readonly', ...GO_BUILD_FLAGS].join(' '),
    KUBEBUILDER_CONTROLPLANE_START_TIMEOUT: '3m',
    KUBEBUILDER_CONTROLPLANE_STOP_TIMEOUT: '3m',
  })
  assert.equal(output.match(/^--- PASS/gm)?.length, 3, output)
}

test('the envtest suite passes on Tenantry', { skip }, () => runSuite('tenantry envtest --'))

const programs = findControlPlane()
test('the envtest suite passes on kube-apiserver', { skip: skip || skipControl(programs, 'kube-apiserver') }, () =>
  runSuite(`KUBEBUILDER_ASSETS='${programs}'`),
)
