/** Formats a count with a regular English noun: `1 pod`, `2 pods`. */
export function formatCount(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}
