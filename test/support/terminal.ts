/** Runs shell commands on a real pseudo-terminal, which `script` of util-linux provides. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { skipWithout } from './kubernetes.ts'

const isInstalled = spawnSync('script', ['--version']).stdout?.includes('util-linux') === true
export const skipWithoutTerminal = skipWithout(isInstalled ? 'script' : undefined, 'script', 'install util-linux')

/** Types the answer once a question appears. The output is that of the terminal. */
export async function runOnTerminal(line: string, answer: string, env = process.env) {
  const child = spawn('script', ['-qec', line, '/dev/null'], { env })
  let output = ''
  child.stdout.setEncoding('utf8').on('data', (piece: string) => {
    if ((output += piece).endsWith('[y/N] ')) child.stdin.write(answer)
  })
  const [code] = (await once(child, 'close')) as [number]
  return { code, output, isAsked: output.includes('[y/N]') }
}
