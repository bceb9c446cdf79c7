/**
 * Records kube-apiserver's responses to the scenarios in `test/server/admission/scenarios`. The admission test compares
 * the embedded server with them.
 *
 * Usage: node scripts/admission-oracle.ts
 */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { runScenarios } from '../test/server/admission/run.ts'
import { scenarios } from '../test/server/admission/scenario.ts'
import { createRawSender } from '../test/support/raw-request.ts'
import { startControlPlane } from '../test/support/control-plane.ts'
import { kubernetesDir } from '../test/support/kubernetes.ts'

await using plane = await startControlPlane({
  programs: kubernetesDir(),
  controllers: false,
  apiserver: ['--enable-admission-plugins=NodeRestriction'],
})
using send = createRawSender(plane.kubeconfig)
const all = scenarios()
const results = await runScenarios(send, all)
const file = join(import.meta.dirname, '../test/server/admission/results.json')
writeFileSync(file, JSON.stringify(results))
execFileSync(join(import.meta.dirname, '../node_modules/.bin/oxfmt'), [file])
console.log(`${all.length} scenarios, ${Object.values(results).flat().length} answers`)
