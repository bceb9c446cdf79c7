/** The seed of randomised tests and of samples. .ci/run and .ci/full use fixed seeds, and .ci/long derives one from the commit. */

/** Returns the value of `variable` or else of TENANTRY_SEED, or `fixed` if neither is set. */
export function readSeed<Fixed extends number | undefined>(fixed: Fixed, variable = 'TENANTRY_SEED'): number | Fixed {
  const name = process.env[variable] ? variable : 'TENANTRY_SEED'
  const text = process.env[name]
  if (!text) return fixed
  if (!/^-?\d{1,15}$/.test(text)) throw new Error(`${name} is "${text}"; set it to an integer of up to 15 digits`)
  return Number(text)
}

/** Returns a Lehmer generator of whole numbers from 0 to below `end`. */
export function createSequence(seed: number): (end: number) => number {
  const modulus = 2_147_483_647
  // A state of 0 would never change.
  let state = Math.abs(seed) % modulus || 1
  return (end) => (state = (state * 48_271) % modulus) % end
}
