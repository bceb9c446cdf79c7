/** Runs the decisions and the generator against the next Kubernetes release. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { buildAll, WHOLE_API } from '../../scripts/generate/build.ts'
import { createApiFilter, readDecisions, ROOT } from '../../scripts/upstream/decisions.ts'
import { findModulesOrSkip } from '../support/go-modules.ts'

const CANDIDATE = 'v1.38.0-rc.0'

/** The gates of the candidate that need work in the API server or the controllers. */
const GATES =
  `AtomicWriteVolumeUserFields ContainerStopSignals EmptyDirVolumeMode GRPCContainerProbeTLS H2CContainerProbe
  StatefulSetRecreateStrategy CertificateSigningRequestMLDSA PodCertificateMLDSA ServiceAccountTokenMLDSA
  ShardedListAndWatch DRAListTypeAttributes DRANodeAllocatableResources DRAOptionalNodeOperations
  InPlacePodVerticalScalingMemoryBackedVolumes InPlacePodVerticalScalingSchedulerPreemption
  PodLevelResourcesFixInitContainerLimits`.split(/\s+/)

test(`check-upstream names the gates and Pod Security rules of ${CANDIDATE}`, (t) => {
  if (findModulesOrSkip(t, CANDIDATE) === undefined) return
  const script = fileURLToPath(new URL('scripts/check-upstream.ts', ROOT))
  const { status, stdout } = spawnSync(process.execPath, [script, CANDIDATE], { encoding: 'utf8' })
  assert.equal(status, 1)
  const items = stdout.split('\n').map((line) => line.split(':')[0])
  const expected = [
    ...GATES.map((gate) => `featureGates ${gate}`),
    'fields core.v1.Container.hostCgroupNamespace',
    'fields core.v1.SecurityContext.cgroupOptions',
    'resources v1/pods/dynamic',
  ]
  assert.deepEqual(
    expected.filter((item) => !items.includes(item)),
    [],
  )
  assert.deepEqual(
    items.filter((item) => item.startsWith('podSecurity ')),
    ['podSecurity check_cgroupOptions', 'podSecurity check_hostNamespaces'],
  )
})

test(`the generator reads ${CANDIDATE}, and omits what has no decision`, (t) => {
  const modules = findModulesOrSkip(t, CANDIDATE)
  if (modules === undefined) return
  const whole = buildAll(modules, WHOLE_API).get('table.ts')
  const decided = buildAll(modules, createApiFilter(readDecisions())).get('table.ts')
  for (const name of ['"hostCgroupNamespace"', '"cgroupOptions"', '"name":"dynamic"'])
    assert.deepEqual([whole.includes(name), decided.includes(name)], [true, false], name)
  assert.match(decided, /apiextensions\.v1\.JSONSchemaPropsOrBool",0,"JSONSchemaPropsOrBool"/)
})
