/** Merges the scrapes of the supervisor and its workers into the series that a single process would have. */
import { setImmediate as yieldToOthers } from 'node:timers/promises'
import { goFloat } from '../../apiserver/metrics/text.ts'

/** The gauges that each process computes for the whole manager, or whose limit applies to each process. */
const LARGEST =
  /_timestamp_seconds$|^process_(open_fds|virtual_memory_bytes)$|^tenantry_(orphaned_states|blocked_deletions|class_virtual_clusters_behind|memory_budget_(used_)?bytes|syncer_guessed_pod_ranges)$/
/** One process has a cluster. The last scrape of a stalled worker may have it too, so its gauges are never summed. */
const OF_CLUSTER = /[{,](virtual_)?cluster="/
/** These describe the supervisor, or the network namespace of all processes. */
const FIRST = /^process_(start_time_seconds|max_fds|virtual_memory_max_bytes|network_)/
const LINES_PER_TICK = 5000

interface Family {
  readonly help: string
  type: string
  /** The value of each series, as text. */
  readonly samples: Map<string, string>
}

export class MergedMetrics {
  readonly #families = new Map<string, Family>()

  /**
   * @param pieces of a scrape, each of whole lines
   * @param keeps selects samples by the type of their family and their name with its labels
   */
  async add(pieces: Iterable<string>, keeps: (type: string, series: string) => boolean = () => true): Promise<void> {
    let [name, lines] = ['', 0]
    let family: Family = { help: '', type: '', samples: new Map() }
    for (const piece of pieces) {
      for (const line of piece.split('\n')) {
        if (++lines % LINES_PER_TICK === 0) await yieldToOthers()
        if (line.startsWith('# HELP ')) {
          name = line.split(' ', 3)[2]!
          family = this.#families.get(name) ?? { help: line, type: '', samples: new Map() }
          this.#families.set(name, family)
        } else if (line.startsWith('# TYPE ')) family.type = line.split(' ')[3]!
        else if (line !== '') {
          const end = line.lastIndexOf(' ')
          const series = line.slice(0, end)
          if (keeps(family.type, series))
            family.samples.set(series, mergeValues(name, family, series, line.slice(end + 1)))
        }
      }
    }
  }

  /** Keeps the counts of a process that has exited, because a sum that falls would look like a restart of all processes. */
  retain(pieces: Iterable<string>): Promise<void> {
    return this.add(pieces, (type, series) => type !== 'gauge' && !OF_CLUSTER.test(series))
  }

  *render(): Generator<string> {
    for (const [name, { help, type, samples }] of [...this.#families].toSorted(([a], [b]) => (a < b ? -1 : 1))) {
      yield `${help}\n# TYPE ${name} ${type}\n`
      for (const [series, value] of samples) yield `${series} ${value}\n`
    }
  }
}

function mergeValues(name: string, { type, samples }: Family, series: string, value: string): string {
  const before = samples.get(series)
  if (before === undefined) return value
  if (FIRST.test(name)) return before
  const [a, b] = [before, value].map((text) => Number(text.replace('Inf', 'Infinity'))) as [number, number]
  const takesLargest = LARGEST.test(name) || (type === 'gauge' && OF_CLUSTER.test(series))
  return goFloat(takesLargest ? Math.max(a, b) : a + b)
}
