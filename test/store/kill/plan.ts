/** The writer's deterministic plan, from which the test derives every valid state after a kill. */

export const ranges = ['one', 'two', 'three', 'four']
export const writersOfRange = 16

/** The key of a writer in a round. No other writer uses it. */
export function keyOf(round: number, writer: number): string {
  return `core/configmaps/round-${round}/w${writer}`
}

/** Whether a writer's n-th step, from 0, is a delete. Never the first one, never two in a row. */
export function isDelete(step: number): boolean {
  return step % 5 === 4
}

/** Some bytes to many kilobytes, so that pages overflow. */
export function valueOf(key: string, step: number, revision: number): string {
  return `${step} ${revision} ${key} `.padEnd(20 + ((step * 7919 + key.length * 104_729) % 9000), 'v')
}
