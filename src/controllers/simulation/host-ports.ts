/**
 * Tracks the host ports that pods hold on simulated nodes, from admission to termination. A simulated kubelet rejects a
 * pod whose port is in use, at most about once a second for a pod that is recreated repeatedly.
 */
import { conflict, type HostPort } from '../scheduler/pod-info.ts'

export class HostPorts {
  /** By node, then by uid of the pod; only nodes and pods with such ports. */
  readonly #held = new Map<string, Map<string, readonly HostPort[]>>()

  /** Returns `false`, and reserves nothing, if another pod on the node holds one of the ports. */
  take(node: string, uid: string, ports: readonly HostPort[]): boolean {
    if (ports.length === 0) return true
    const pods = this.#held.get(node)
    for (const [other, held] of pods ?? []) {
      if (other !== uid && held.some((a) => ports.some((b) => conflict(a, b)))) return false
    }
    if (pods === undefined) this.#held.set(node, new Map([[uid, ports]]))
    else pods.set(uid, ports)
    return true
  }

  release(node: string, uid: string): void {
    const pods = this.#held.get(node)
    if (pods?.delete(uid) === true && pods.size === 0) this.#held.delete(node)
  }
}
