/** A node and its pods, updated incrementally. */
import type { Node } from '../objects.ts'
import { type Amounts, amountsOf } from './amounts.ts'
import { ownResourcesOf } from './tenant-resources.ts'
import { conflict, type HostPort, type PodInfo } from './pod-info.ts'
import { chargeWork, type Cost } from '../../machinery/work-budget.ts'

const HOST_PORTS: Cost = { cause: 'comparing host ports', fix: 'use fewer host ports' }

const UNLIMITED_BY_DEFAULT = ['pods', 'cpu', 'memory', 'ephemeral-storage']

export class NodeState {
  readonly name: string
  /** Absent if pods name a node that does not exist yet. */
  node: Node | undefined
  allocatable: Amounts = new Map()
  readonly pods = new Map<string, PodInfo>()
  readonly requested = new Map<string, number>()
  scoredCpu = 0
  scoredMemory = 0
  /** Pods with required anti-affinity. */
  readonly withAntiAffinity = new Map<string, PodInfo>()
  /** Pods whose affinity or anti-affinity affects scoring. */
  readonly withPreferences = new Map<string, PodInfo>()
  readonly withHostPorts = new Map<string, PodInfo>()
  /** Pods that are nominated for this node. Lower-priority pods may not use their resources. */
  readonly nominated = new Map<string, PodInfo>()
  readonly #priorities = new Map<number, number>()
  /** Pods by the uid of their controller. */
  readonly owners = new Map<string, number>()

  constructor(name: string) {
    this.name = name
  }

  setNode(node: Node | undefined): void {
    this.node = node
    const allocatable = amountsOf(node?.status?.allocatable ?? node?.status?.capacity)
    // On some hosts a virtual cluster knows only the names of nodes, and the host decides whether a pod fits.
    if (node !== undefined && !allocatable.has('pods') && ownResourcesOf(node).length > 0)
      for (const name of UNLIMITED_BY_DEFAULT) allocatable.set(name, Infinity)
    this.allocatable = allocatable
  }

  add(facts: PodInfo): void {
    this.remove(facts.uid)
    this.pods.set(facts.uid, facts)
    this.#count(facts, 1)
    if (facts.antiAffinity.length > 0) this.withAntiAffinity.set(facts.uid, facts)
    if (facts.preferred.length > 0 || facts.affinity.length > 0) this.withPreferences.set(facts.uid, facts)
    if (facts.hostPorts.length > 0) this.withHostPorts.set(facts.uid, facts)
  }

  remove(uid: string): void {
    const facts = this.pods.get(uid)
    if (facts === undefined) return
    this.pods.delete(uid)
    this.#count(facts, -1)
    this.withAntiAffinity.delete(uid)
    this.withPreferences.delete(uid)
    this.withHostPorts.delete(uid)
  }

  hasPort(port: HostPort): boolean {
    chargeWork(2, HOST_PORTS)
    for (const { hostPorts } of this.withHostPorts.values()) {
      chargeWork(1 + hostPorts.length / 2, HOST_PORTS)
      if (hostPorts.some((taken) => conflict(taken, port))) return true
    }
    return false
  }

  /** Whether any pod has a priority below this one. */
  hasBelow(priority: number): boolean {
    for (const one of this.#priorities.keys()) if (one < priority) return true
    return false
  }

  #count(facts: PodInfo, sign: 1 | -1): void {
    for (const [name, value] of facts.requests) this.requested.set(name, (this.requested.get(name) ?? 0) + sign * value)
    this.scoredCpu += sign * facts.scoredCpu
    this.scoredMemory += sign * facts.scoredMemory
    const alike = (this.#priorities.get(facts.priority) ?? 0) + sign
    if (alike === 0) this.#priorities.delete(facts.priority)
    else this.#priorities.set(facts.priority, alike)
    if (facts.owner === '') return
    const count = (this.owners.get(facts.owner) ?? 0) + sign
    if (count === 0) this.owners.delete(facts.owner)
    else this.owners.set(facts.owner, count)
  }
}
