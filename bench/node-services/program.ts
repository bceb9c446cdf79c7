/**
 * Runs the node agent with the network namespaces of the given processes as pod sandboxes. Prints a line when a
 * sandbox's rules are applied.
 *
 * Usage: node program.ts KUBECONFIG PID …
 */
import { systemClock } from '../../src/client/clock.ts'
import { openHost } from '../../src/cli/host.ts'
import { NetworkNamespace } from '../../src/dataplane/network-namespace.ts'
import { NodeAgent } from '../../src/dataplane/node-agent.ts'
import type { Sandbox } from '../../src/dataplane/sandbox.ts'

const [kubeconfig, ...processes] = process.argv.slice(2) as [string, ...string[]]
const host = await openHost({ words: [], options: { kubeconfig }, rest: [] })
const nothing = (): void => undefined

function placeOf(pid: string): Sandbox {
  const place = new NetworkNamespace(`/proc/${pid}/ns/net`, pid)
  return {
    id: place.id,
    close: () => place.close(),
    async apply(rules, before) {
      const startedAt = performance.now()
      await place.apply(rules, before)
      process.stdout.write(`${pid} ${Date.now()} ${performance.now() - startedAt}\n`)
    },
  }
}

new NodeAgent({
  client: host.client,
  node: 'node',
  clock: systemClock,
  log: { debug: nothing, info: nothing, warn: (text, fields) => console.error(text, fields), error: console.error },
  find: (pods) =>
    new Map(
      [...pods].flatMap((uid) => {
        const pid = processes.shift()
        return pid === undefined ? [] : [[uid, placeOf(pid)] as const]
      }),
    ),
}).start()
process.stdin.on('end', () => process.exit()).resume()
