/** The API server's responses for pods on simulated nodes, which have no kubelet. */
import type { ConnectorOptions } from '../apiserver/connect/connectors.ts'
import { isSimulated } from '../controllers/simulation/annotations.ts'
import { nothingRuns, simulatedLog } from '../controllers/simulation/log.ts'
import { isSimulatedAt, mayBeSimulated } from '../controllers/simulation/network.ts'
import type { ClusterOptions } from './contract.ts'

type Simulated = Required<Pick<ConnectorOptions, 'logs' | 'absent'>> & Required<Pick<ClusterOptions, 'vacant'>>

/** @param now returns milliseconds since the epoch */
export function simulatedNodes(now: () => number): Simulated {
  return {
    logs: (pod, query, node) => (node !== undefined && isSimulated(node) ? simulatedLog(pod, query, now()) : undefined),
    absent: (node) => (node !== undefined && isSimulated(node) ? nothingRuns(node) : undefined),
    vacant: (address, nodes) => mayBeSimulated(address) && nodes().some((node) => isSimulatedAt(node, address)),
  }
}
