/**
 * Makes V8 compile hot functions sooner. A request passes through hundreds of functions and executes a small part of
 * each, so with V8's defaults a server handles its first few thousand requests mostly in unoptimized code.
 */
import { setFlagsFromString } from 'node:v8'

/** Both flags count invocations of a function. V8's defaults are 400 and 500. */
const FLAGS = ['--invocation-count-for-maglev=50', '--minimum-invocations-after-ic-update=50']

/**
 * Call it after the server has started: V8 accepts cached code, including Node's own, only under the flags that it was
 * compiled with.
 */
export function optimizeEarly(): void {
  for (const flag of FLAGS) setFlagsFromString(flag)
}
