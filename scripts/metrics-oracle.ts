/**
 * Records kube-apiserver's metrics, and its counts for a known set of requests, in test/server/metrics/*.txt. Values
 * that differ between two runs are omitted. Run scripts/kubernetes.ts first. Takes about two minutes.
 */
import { startControlPlane } from '../test/support/control-plane.ts'
import { kubernetesDir } from '../test/support/kubernetes.ts'
import { writeGolden } from '../test/server/metrics/golden.ts'
import { runScenario, type MetricsResult } from '../test/server/metrics/scenario.ts'
import { startWebhooks } from '../test/server/webhooks/server.ts'

const runs: MetricsResult[] = []
for (let i = 0; i < 2; i++) {
  await using plane = await startControlPlane({ programs: kubernetesDir(), controllers: false })
  await using hooks = await startWebhooks()
  runs.push(await runScenario({ kubeconfig: plane.kubeconfig, hooks, settle: 3000 }))
}
writeGolden(runs)
console.log(`${runs[0]!.families.size} families, ${runs[0]!.counted.length} requests`)
