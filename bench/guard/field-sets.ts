import { decodeFields, sharedFields } from '../../src/machinery/apply/fieldset/fields-v1.ts'

const intern = (name: string) => sharedFields(decodeFields({ [`f:${name}`]: {} }))

/**
 * Empties the process's cache of field sets. The field sets of a pod's status contain its IP, and every simulated host
 * assigns the same IPs. A pod whose sets are still cached from an earlier host therefore appears 5 KiB smaller.
 *
 * The cache empties itself when it is full. Filling it also works on the earlier commits that regression.ts measures.
 */
export function evictFieldSets(): void {
  const marker = intern('marker')
  for (let i = 0; intern('marker') === marker; i++) intern(`filler-${i}`)
}
