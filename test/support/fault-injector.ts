/**
 * Loaded into a manager with `--import`. It stands in for a bug that a tenant's input triggers: the manager fails when it
 * decodes a request or encodes a host object that contains `fault.test/NAME`.
 */
import { isMainThread } from 'node:worker_threads'

function crash(): never {
  throw new Error('injected fault')
}

function spinForever(): void {
  for (;;);
}

const leaked = []

const FAULTS: Record<string, () => void> = {
  crash: () => queueMicrotask(crash),
  'crash-later': () => void setTimeout(crash, 1),
  stall: spinForever,
  allocate() {
    for (const kept = []; ;) kept.push(Array.from({ length: 10_000 }, Math.random))
  },
  leak: () => void leaked.push(Array(500_000).fill(0.5)),
  block() {
    const end = process.threadCpuUsage().user + 1_600_000
    while (process.threadCpuUsage().user < end) for (let i = 0; i < 1_000_000; i++);
  },
  'fill-buffers'() {
    for (const kept = []; ;) kept.push(Buffer.alloc(4 << 20, 1))
  },
  kill: () => process.kill(process.pid, 'SIGKILL'),
  freeze: () => process.kill(process.pid, 'SIGSTOP'),
  // To the watchdog, a main thread that gets no CPU looks the same.
  starve: () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 4000),
}

if (isMainThread && (process.argv.includes('manager') || /cli.worker\.[jt]s$/.test(process.argv[1] ?? ''))) {
  const { parse, stringify } = JSON
  JSON.parse = (text, reviver) => {
    FAULTS[/fault\.test\/([a-z-]+)/.exec(text)?.[1] ?? '']?.()
    return parse(text, reviver)
  }
  JSON.stringify = (...given: Parameters<typeof stringify>) => {
    const text = stringify(...given)
    if (text?.includes('fault.test/sync') && text.includes('tenantry.dev/managed-by')) queueMicrotask(crash)
    if (text?.includes('tenantry.dev/managed-by')) FAULTS[/fault\.test\/host-([a-z-]+)/.exec(text)?.[1] ?? '']?.()
    // A reconciliation computes the digests of manifests, and measures the parsed authentication configuration.
    if (typeof given[0] === 'string' && given[0].endsWith('# fault.test/digest')) queueMicrotask(crash)
    if (text?.includes('"path":"/fault.test/measure"')) queueMicrotask(crash)
    // The choice of a class computes the digest of the spec.
    if (given[1] && text?.includes('fault.test/class')) queueMicrotask(crash)
    return text
  }
}
