/** Small components that the views share. */
import { useSignal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import type { ClusterRow } from '../src/ui/contract.ts'
import { host, now, STOPPED_PHASES } from './state.ts'
import { age } from './units.ts'

const GOOD = new Set(['Running', 'Succeeded'])
const BAD = new Set(['Failed', 'Unknown', 'Not ready'])

export function State({ phase, problem }: { phase: string; problem?: boolean }) {
  const how =
    BAD.has(phase) || problem === true ? 'bad' : GOOD.has(phase) ? 'good' : STOPPED_PHASES.has(phase) ? 'calm' : 'soon'
  return <span class={`state ${how}`}>{phase}</span>
}

/** Subscribes to the clock itself, so that its parents are not rendered again every second. */
export const Age = ({ since }: { since: number }) => (
  <span title={Number.isNaN(since) ? undefined : new Date(since).toLocaleString()}>{age(since, now.value)}</span>
)

/** The time until a virtual cluster is deleted. */
export function TimeLeft({ ttl }: Pick<ClusterRow, 'ttl'>) {
  if (ttl === undefined) return <span class="quiet">–</span>
  const { duration, expires, suspended } = ttl
  if (suspended !== undefined) return <span title={suspended}>suspended</span>
  if (expires === undefined) return <span>{duration}</span>
  return (
    <span title={`until ${new Date(expires).toLocaleString()}`}>
      {expires > now.value ? `${age(now.value, expires)} left` : 'expired'}
    </span>
  )
}

/** Links to the first `limit` URLs of a virtual cluster. A tenant has chosen them, so their pages learn nothing of this one. */
export function Urls({ urls, limit = Infinity }: { urls: NonNullable<ClusterRow['urls']>; limit?: number }) {
  const shown = urls.shown.filter((url) => /^https?:\/\//.test(url)).slice(0, limit)
  return (
    <div class="urls">
      {shown.map((url) => (
        <a key={url} href={url} target="_blank" rel="noopener noreferrer" onClick={(event) => event.stopPropagation()}>
          {url.replace(/\/$/, '')}
        </a>
      ))}
      {urls.total > shown.length && <span class="quiet">and {urls.total - shown.length} more</span>}
    </div>
  )
}

export const Labels = ({ labels }: Pick<ClusterRow, 'labels'>) => (
  <div class="labels">
    {labels.map((label) => (
      <span key={label}>{label}</span>
    ))}
  </div>
)

/** A stacked bar. The `kind` of each segment is its CSS class. */
export function Bar({ of, pieces }: { of: number; pieces: readonly (readonly [kind: string, size: number])[] }) {
  let at = 0
  return (
    <svg class="bar" viewBox="0 0 100 1" preserveAspectRatio="none" aria-hidden="true">
      {pieces.map(([kind, size]) => {
        const width = of === 0 ? 0 : (size / of) * 100
        at += width
        return <rect key={kind} class={kind} x={at - width} width={width} height="1" />
      })}
    </svg>
  )
}

/** A copyable command line for this host. `after` is appended after the host options. */
export function Command({ words, after = '' }: { words: string; after?: string }) {
  const copied = useSignal(false)
  const options = host.value?.options ?? ''
  const line = `tenantry ${words}${options && ` ${options}`}${after}`
  const copy = async (): Promise<void> => {
    await navigator.clipboard.writeText(line)
    copied.value = true
    setTimeout(() => (copied.value = false), 1500)
  }
  return (
    <span class="command">
      <code>{line}</code>
      <button type="button" aria-label={`Copy ${line}`} onClick={() => void copy().catch(() => undefined)}>
        {copied.value ? 'Copied' : 'Copy'}
      </button>
    </span>
  )
}

export const Fact = ({ name, children }: { name: string; children: ComponentChildren }) => (
  <div>
    <dt>{name}</dt>
    <dd>{children}</dd>
  </div>
)
