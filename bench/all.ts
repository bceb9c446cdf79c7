/**
 * Runs every benchmark, each in a process of its own, and writes docs/benchmarks.md.
 *
 *   node bench/all.ts [WORDS …]        with words: those whose commands have one of them; the others' parts stay
 */
import { execFileSync, spawn } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { cpus, totalmem } from 'node:os'
import { join } from 'node:path'
import { notes } from './notes.ts'
import { format, met, type Result } from './report.ts'

const RUNS = [
  { title: 'The API server beside kube-apiserver', command: ['bench/server.ts'] },
  { title: 'The same, as a client in Go sees it', command: ['bench/go-client.ts'] },
  { title: 'Two tenants of one process', command: ['bench/neighbours.ts'] },
  { title: 'A thousand custom resource definitions', command: ['bench/crds.ts'] },
  { title: 'Names of virtual clusters', command: ['bench/dns.ts'] },
  { title: 'Services inside of pods', command: ['bench/node-services.ts'] },
  { title: 'Virtual clusters', command: ['--expose-gc', 'bench/tenants.ts'] },
  { title: 'A process for a tenant', command: ['bench/dedicated.ts'] },
  { title: 'The manager of an installation', command: ['bench/manager.ts'] },
  { title: 'Pods at a steady rate', command: ['bench/pods.ts', 'steady'] },
  { title: 'Pods in bursts', command: ['--max-old-space-size=6000', 'bench/pods.ts', 'burst'] },
  { title: 'One greedy tenant', command: ['bench/pods.ts', 'greedy'] },
  { title: 'A real control plane as host', command: ['bench/real.ts'] },
  { title: 'What each wall costs', command: ['bench/walls.ts'] },
  { title: 'After a restart', command: ['--expose-gc', '--max-old-space-size=6000', 'bench/restart.ts'] },
] as const

const root = join(import.meta.dirname, '..')
const page = join(root, 'docs/benchmarks.md')
const words = process.argv.slice(2)

async function run(command: readonly string[]): Promise<Result[]> {
  const child = spawn(process.execPath, command, {
    cwd: root,
    stdio: ['ignore', 'pipe', 'inherit'],
    env: { ...process.env, BENCH_JSON: '1' },
  })
  let output = ''
  child.stdout.on('data', (piece: Buffer) => {
    output += piece.toString()
    process.stdout.write(piece)
  })
  const code = await new Promise((resolve) => child.on('exit', resolve))
  if (code !== 0) throw new Error(`${command.join(' ')} ended with ${String(code)}`)
  return output
    .split('\n')
    .filter((line) => line.startsWith('{'))
    .map((line) => JSON.parse(line) as Result)
}

const commit = execFileSync('git', ['rev-parse', '--short', 'HEAD'], { cwd: root, encoding: 'utf8' })
const machine = `${cpus().length} cores (${cpus()[0]!.model}), ${Math.round(totalmem() / 2 ** 30)} GiB`
const taken = `${machine}, Node ${process.version}, commit ${commit.trim()}`

let text = `# Benchmarks

Written by \`node bench/all.ts\` (in a clone: \`node bin/run.js bench/all.ts\`). Everything is taken with
durable SQLite where it is not said otherwise. Each part can be run by itself with the command above its table, where its
machine and commit stand, too: times of one machine say little of another, ratios more. In the parts
about virtual clusters and pods, host and tenants are in one process, so processor times are of both together.

`
const before = words.length === 0 ? '' : readFileSync(page, 'utf8')
for (const { title, command } of RUNS) {
  if (words.length > 0 && !words.some((word) => command.some((part) => part.includes(word)))) {
    const start = before.indexOf(`## ${title}\n`)
    if (start >= 0) text += before.slice(start, before.indexOf('\n## ', start) + 1)
    continue
  }
  const results = await run(command)
  text += `## ${title}\n\n\`node ${command.join(' ')}\` on ${taken}\n\n| what | measured | goal | beside it, in the same run |\n|---|---:|---|---|\n`
  for (const r of results) {
    const goal =
      r.goal === undefined ? '' : `${r.goal.sign === '<=' ? '≤' : '≥'} ${r.goal.value} ${met(r) ? '' : '**missed**'}`
    text += `| ${r.name} | ${format(r.value)} ${r.unit} | ${goal} | ${r.beside ?? ''} |\n`
  }
  text += '\n'
}
writeFileSync(page, text + notes)
