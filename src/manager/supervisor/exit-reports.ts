/** Turns the exit of a worker into strikes and suspicions, and tells the host administrator about it. */
import { pause, type Clock } from '../../client/clock.ts'
import type { Client } from '../../client/contract.ts'
import { createEventRecorder, type EventRecorder } from '../../client/events.ts'
import type { Log } from '../../controllers/contract.ts'
import type { QuarantineStatus } from '../api/quarantine.ts'
import { MANAGER_LEASE_NAME } from '../leader-election/elector.ts'
import { applyFinding, type Finding } from '../quarantine/blame.ts'
import { blameEarlierExits, blameWorkerExit } from '../quarantine/exits.ts'
import { reportFindings } from '../quarantine/findings.ts'
import type { WorkerIdentity } from '../replicas/coordinator.ts'
import type { PlacedCluster } from './placement.ts'
import type { WorkerExit } from './worker-process.ts'

const RETRY_DELAY_MS = 2000
/** The time for a written finding to return through the supervisor's watch. */
const WATCH_DELAY_MS = 10_000

export interface ExitReportsOptions {
  readonly host: Client
  readonly dataDir: string
  readonly clock: Clock
  readonly log: Log
  readonly signal: AbortSignal
  getLeaseNamespace(): string
  /** Called when the result of {@link ExitReports.readQuarantine} has changed for a cluster. */
  onChange(cluster: string): void
}

const toKey = ({ namespace, name }: Finding): string => `${namespace}/${name}`

export class ExitReports {
  readonly #options: ExitReportsOptions
  readonly #events: EventRecorder
  /** The findings that the cache of the host may lack, oldest first. */
  readonly #recent = new Set<Finding>()

  constructor(options: ExitReportsOptions) {
    const { host, clock, log } = options
    this.#options = options
    this.#events = createEventRecorder(host, {
      component: 'tenantry-manager',
      now: () => clock.now(),
      onError: (error) => log.debug('cannot record an event', { error: String(error) }),
    })
  }

  /** A suspect must not return to its shared worker just because the host is slow. */
  readQuarantine({ metadata, quarantine }: PlacedCluster): QuarantineStatus | undefined {
    return [...this.#recent]
      .filter(({ uid }) => uid === metadata.uid)
      .reduce<QuarantineStatus | undefined>(applyFinding, quarantine)
  }

  /** Reports what the earlier processes of the data directory have left. */
  reportEarlier(): void {
    const { dataDir, clock, log } = this.#options
    void this.#publish(blameEarlierExits(dataDir, clock.now(), log))
  }

  /** Returns the cause, as far as the worker's watchdog or the supervisor knows it. */
  report({ name: worker, kind }: WorkerIdentity, exit: WorkerExit): WorkerExit['cause'] {
    const { dataDir, clock, log } = this.#options
    const facts = { worker, cause: exit.cause, isIsolated: kind === 'isolated', now: clock.now() }
    const { cause, findings } = blameWorkerExit(dataDir, facts, log)
    const blamed = findings.filter(({ patch }) => patch.strikes ?? patch.suspicion)
    const suspects = blamed.map(toKey)
    const verdict =
      suspects.length === 0 ? 'no virtual cluster was active in it' : `the suspects are ${suspects.join(', ')}`
    const summary = `worker ${worker} of the manager ${exit.description}${cause === undefined ? '' : ` (${cause})`}, and starts again`
    log.warn(`${summary}; ${verdict}`, { worker, cause, suspects })
    const warning = { type: 'Warning', reason: 'WorkerExited' } as const
    const lease = { name: MANAGER_LEASE_NAME, namespace: this.#options.getLeaseNamespace() }
    const message = `${summary}; ${verdict}`
    this.#events.record(
      { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: lease },
      { ...warning, message },
    )
    // The owner of one VirtualCluster must not learn the names of others.
    for (const { namespace, name, uid } of blamed)
      this.#events.record(
        { apiVersion: 'tenantry.dev/v1alpha1', kind: 'VirtualCluster', metadata: { namespace, name, uid } },
        { ...warning, message: `${summary}; this virtual cluster is a suspect, see its condition Quarantined` },
      )
    void this.#publish(findings)
    return cause
  }

  /** Never rejects. */
  async #publish(findings: readonly Finding[]): Promise<void> {
    const { host, clock, log, signal, onChange } = this.#options
    if (findings.length === 0) return
    for (const finding of findings) this.#recent.add(finding)
    for (const finding of findings) onChange(toKey(finding))
    for (let isLogged = false; !signal.aborted; isLogged = true) {
      try {
        await reportFindings(host, findings)
        break
      } catch (error) {
        if (!isLogged) log.warn('cannot record the suspects of an exit on the host yet', { error: String(error) })
        await pause(clock, RETRY_DELAY_MS, signal).catch(() => undefined)
      }
    }
    await pause(clock, WATCH_DELAY_MS, signal).catch(() => undefined)
    for (const finding of findings) this.#recent.delete(finding)
    for (const finding of findings) onChange(toKey(finding))
  }
}
