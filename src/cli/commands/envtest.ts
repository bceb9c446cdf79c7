import { appendFileSync, existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readString, type Command } from '../command.ts'
import { writeAssets } from '../../serving/envtest/assets.ts'
import { exitCodes } from '../../operations/errors.ts'
import { printMessage } from '../output.ts'
import { runProgram } from '../program.ts'
import { waitForSignal } from '../signals.ts'

/** Names a file for the errors of the two programs, because envtest discards their output. */
const ERRORS_VARIABLE = 'TENANTRY_ENVTEST_ERRORS'

export const command: Command = {
  name: 'envtest',
  summary: "run controller-runtime's envtest suites on Tenantry, or print a folder for KUBEBUILDER_ASSETS",
  usage: 'envtest [-- COMMAND …]',
  options: {
    program: {
      type: 'string',
      value: 'NAME',
      description: 'act as this program, with the arguments after "--"',
      choices: ['kube-apiserver', 'etcd'],
      hidden: true,
    },
  },
  words: [0, 0],
  acceptsTrailingArgs: true,
  examples: ['tenantry envtest -- go test ./...', 'KUBEBUILDER_ASSETS=$(tenantry envtest) go test ./...'],

  async run(input) {
    const program = readString(input, 'program')
    if (program !== undefined) return serveAs(program, input.rest)
    const assets = writeAssets(process.env)
    if (input.rest.length > 0) return runSuite(input.rest, assets)
    process.stdout.write(`${assets}\n`)
    return exitCodes.ok
  },
}

async function runSuite(words: readonly string[], assets: string): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), 'tenantry-envtest-'))
  const errors = join(folder, 'errors')
  try {
    return await runProgram(words, {
      ...process.env,
      KUBEBUILDER_ASSETS: assets,
      // These take precedence over KUBEBUILDER_ASSETS, which the Makefile of a Kubebuilder project sets itself.
      TEST_ASSET_KUBE_APISERVER: join(assets, 'kube-apiserver'),
      TEST_ASSET_ETCD: join(assets, 'etcd'),
      [ERRORS_VARIABLE]: errors,
    })
  } finally {
    // envtest repeats a failed start, so each message is there several times.
    if (existsSync(errors))
      for (const line of new Set(readFileSync(errors, 'utf8').trim().split('\n'))) printMessage(line)
    rmSync(folder, { recursive: true, force: true })
  }
}

async function serveAs(program: string, args: readonly string[]): Promise<number> {
  const ended = waitForSignal()
  try {
    if (program === 'etcd') await (await import('../../serving/envtest/etcd.ts')).serveEtcd(args, ended)
    else await (await import('../envtest/apiserver.ts')).serveApiServer(args, ended)
    return exitCodes.ok
  } catch (error) {
    const errors = process.env[ERRORS_VARIABLE]
    if (errors !== undefined) appendFileSync(errors, `${(error as Error).message}\n`)
    throw error
  }
}
