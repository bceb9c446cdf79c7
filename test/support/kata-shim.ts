/**
 * A fake Kata shim, because Kata's virtual machines cannot run in tests. It implements the shim's management API at
 * commit 7c6ba40 of Kata Containers: GET and PUT of /iptables and /ip6tables, 500 with the reason if the agent fails,
 * and 501 for other methods. Like the Kata agent, it runs `iptables-restore --wait 5`, in a network namespace that
 * represents the guest.
 *
 * Usage: node kata-shim.ts SOCKET GUEST-PID -id SANDBOX
 */
import { spawnSync } from 'node:child_process'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'

const [socket, guest] = process.argv.slice(2) as [string, string]

function agent(program: string, input?: string): { readonly ok: boolean; readonly output: string } {
  const words = ['--net', `--target=${guest}`, program, ...(input === undefined ? [] : ['--wait', '5'])]
  const { status, stdout, stderr } = spawnSync('nsenter', words, { input: input ?? '', encoding: 'utf8' })
  return { ok: status === 0, output: status === 0 ? stdout : `rpc error: code = Internal desc = ${stderr}` }
}

createServer((request, response) => {
  const program = { '/iptables': 'iptables', '/ip6tables': 'ip6tables' }[request.url!]
  if (program === undefined) return void response.writeHead(404).end('404 page not found\n')
  if (request.method === 'GET') {
    const { ok, output } = agent(`${program}-save`)
    return void response.writeHead(ok ? 200 : 500).end(output)
  }
  if (request.method !== 'PUT') return void response.writeHead(501).end()
  void text(request).then((body) => {
    const { ok, output } = agent(`${program}-restore`, body)
    response.writeHead(ok ? 200 : 500).end(ok ? '' : output)
  })
}).listen(socket, () => process.stdout.write('listening\n'))
