/** Records kube-apiserver's responses in test/server/apply/results.json. Run scripts/kubernetes.ts first. */
import { writeFileSync } from 'node:fs'
import { resultsFile, runScenario } from '../test/server/apply/scenario.ts'
import { startControlPlane } from '../test/support/control-plane.ts'
import { Kubectl } from '../test/support/kubectl.ts'
import { findKubectl, kubernetesDir } from '../test/support/kubernetes.ts'

await using plane = await startControlPlane({ programs: kubernetesDir(), controllers: false })
using kubectl = new Kubectl(findKubectl()!, plane.kubeconfig)
const results = await runScenario(kubectl)
writeFileSync(resultsFile, `${JSON.stringify(results, null, 2)}\n`)
console.log(`${results.length} answers`)
