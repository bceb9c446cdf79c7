/** The VirtualCluster as YAML, with its spec and the rules in force. It is read each time that the user opens it. */
import { useSignal } from '@preact/signals'
import type { ClusterRow } from '../src/ui/contract.ts'
import { toReference, useQuery } from './api.ts'

export function Manifest({ row }: { row: ClusterRow }) {
  const isOpen = useSignal(false)
  return (
    <details class="card" onToggle={(event) => (isOpen.value = event.currentTarget.open)}>
      <summary>Settings and rules as YAML</summary>
      {isOpen.value && <Yaml row={row} />}
    </details>
  )
}

function Yaml({ row }: { row: ClusterRow }) {
  const { result, error } = useQuery('getManifest', toReference(row))
  return error === undefined ? <pre>{result?.text ?? 'Loading …'}</pre> : <p class="problem empty">{error}</p>
}
