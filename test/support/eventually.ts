/** Retries an assertion until it passes, instead of a fixed sleep. The timeout allows for busy machines. */
export async function eventually<T>(
  what: string,
  check: () => T | undefined | false | Promise<T | undefined | false>,
  milliseconds = 120_000,
): Promise<T> {
  const end = Date.now() + milliseconds
  let last: unknown
  for (let pause = 10; ; pause = Math.min(pause * 1.5, 250)) {
    try {
      const value = await check()
      if (value !== undefined && value !== false) return value
      last = value
    } catch (error) {
      last = error
    }
    if (Date.now() > end) throw new Error(`timed out after ${milliseconds} ms waiting for: ${what}`, { cause: last })
    await new Promise((resolve) => setTimeout(resolve, pause))
  }
}
