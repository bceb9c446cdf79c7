import type { QuotaRow } from '../src/ui/contract.ts'
import { Fact } from './parts.tsx'

/** The use and the limit of each resource in a virtual cluster's quota. */
export function Quota({ rows }: { rows: readonly QuotaRow[] }) {
  if (rows.length === 0) return null
  return (
    <section class="head" aria-label="Quota">
      <h2>Quota</h2>
      <dl>
        {rows.map(({ resource, used = '–', limit, full }) => (
          <Fact key={resource} name={resource}>
            <span class={full ? 'bad' : undefined}>
              {used} of {limit}
              {full && ' (full)'}
            </span>
          </Fact>
        ))}
      </dl>
    </section>
  )
}
