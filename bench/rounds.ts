/** Repeats the cases of a comparison, so that a change in the speed of the machine reaches all of them alike. */

/** The fewest rounds whose median ignores one outlier. BENCH_ROUNDS changes it for a probe; the page rejects fewer. */
export const MIN_ROUNDS = 3

export const countRounds = (wanted: number = MIN_ROUNDS): number => Number(process.env['BENCH_ROUNDS'] ?? wanted)

/**
 * Runs each case once per round, and returns the results of each case in the order of the rounds. Every other round runs
 * the cases in reverse, so that none always follows the same one.
 */
export async function interleave<Name extends string, Result>(
  cases: Readonly<Record<Name, (round: number) => Promise<Result>>>,
  rounds?: number,
): Promise<Record<Name, Result[]>> {
  const names = Object.keys(cases) as Name[]
  const results = Object.fromEntries(names.map((name) => [name, [] as Result[]])) as Record<Name, Result[]>
  for (let round = 0; round < countRounds(rounds); round++)
    for (const name of round % 2 === 0 ? names : names.toReversed()) results[name].push(await cases[name](round))
  return results
}
