/**
 * Compares the embedded server's admission policies with the kube-apiserver responses that
 * `scripts/admission-oracle.ts` recorded.
 */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import type { HostCluster } from '../../src/index.ts'
import { createCluster } from '../../src/index.ts'
import type { StepResult } from './admission/run.ts'
import { runScenarios } from './admission/run.ts'
import { scenarios } from './admission/scenario.ts'
import { createRawSender } from '../support/raw-request.ts'

const recorded = JSON.parse(readFileSync(join(import.meta.dirname, 'admission/results.json'), 'utf8')) as Record<
  string,
  readonly StepResult[]
>
const all = scenarios()
let cluster: HostCluster
let results: Record<string, readonly StepResult[]>

before(async () => {
  // As in the recording, no controller changes the scenarios' objects.
  cluster = await createCluster({ nodes: 0, controllers: 'none' })
  using sendRaw = createRawSender(cluster.kubeconfig)
  results = await runScenarios(sendRaw, all)
})
after(() => cluster[Symbol.asyncDispose]())

for (const { name } of all) test(name, () => assert.deepEqual(results[name], recorded[name]))
