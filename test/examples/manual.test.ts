/**
 * Follows each getting-started page and guide from top to bottom, on its own `tenantry up`. The network namespace keeps
 * the example addresses from being contacted.
 *
 * - Each line of an `sh` block must succeed.
 * - A `yaml` block that starts with `# FILE` is saved. The host validates any other in a dry run.
 * - A `ts` block runs as a program.
 */
import '../support/sealed.ts'
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { parseInput } from '../../src/cli/command.ts'
import { loadCommand } from '../../src/cli/commands.ts'
import { packageChart } from '../support/charts.ts'
import { cacheDir, findKubectl, findUpstream, skipWithout, UPSTREAM_VERSIONS } from '../support/kubernetes.ts'
import { findArguments, listCommands, pages, type Block, type Page } from '../support/manual.ts'
import { goProgram } from '../support/programs.ts'
import { Project } from './project.ts'

const root = join(import.meta.dirname, '../..')
const helm = goProgram('helm4')
const skip =
  skipWithout(findKubectl(), 'kubectl') ||
  skipWithout(helm, 'Helm', 'install Go') ||
  UPSTREAM_VERSIONS.map((version) => skipWithout(findUpstream(version), `Kubernetes ${version}`)).find(Boolean)

const STAND_INS = {
  // In a clone, npx runs the clone's command.
  npx: 'exec "$@"',
  // The reader's test suite must find a cluster or envtest's programs. envtest.test.ts runs a real one.
  go: 'if [ -n "$KUBEBUILDER_ASSETS" ]; then test -x "$KUBEBUILDER_ASSETS/kube-apiserver"; else kubectl get namespace default; fi',
  make: 'go test',
  'xdg-open': 'true',
}

/** What a long-running command prints once it works. */
const READY = /^(cluster is ready|http:\/\/)/m

const defineCrd = (kind: string, plural: string) =>
  JSON.stringify({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.cert-manager.io` },
    spec: {
      group: 'cert-manager.io',
      scope: 'Namespaced',
      names: { kind, plural },
      versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
    },
  })

/** Commands that create what a page says the reader already has. */
const PREREQUISITES = {
  'guides/migrate-from-vcluster.md': [
    'tenantry create old --init deploy/shop.yaml',
    'tenantry connect old --print > old.kubeconfig',
  ],
  'guides/initial-content.md': ['kubectl create configmap base -n tenantry --from-file=policies.yaml=namespaces.yaml'],
  'guides/custom-resources.md': [
    `echo '${defineCrd('Issuer', 'issuers')}${defineCrd('Certificate', 'certificates')}' | kubectl create -f -`,
    'kubectl wait --for=condition=Established crd/issuers.cert-manager.io crd/certificates.cert-manager.io',
  ],
}

/** A reader's shell, in a folder with the files that the pages call the reader's own. */
class Reader extends Project {
  readonly #background = new AsyncDisposableStack()

  constructor() {
    super('preview')
    for (const [name, script] of Object.entries(STAND_INS))
      writeFileSync(join(this.tools, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
    this.#link(helm, join(this.tools, 'helm'))
    this.#link(join(cacheDir(), 'kubernetes'), join(this.home, '.cache/tenantry/kubernetes'))
    this.#link(join(root, 'charts'), join(this.folder, 'charts'))
    this.#link(join(root, 'examples/envtest/config/crd'), join(this.folder, 'config/crd/bases'))
    this.#write('vcluster.yaml', 'sync: {toHost: {ingresses: {enabled: true}}}\n')
    this.#write('namespaces.yaml', '{apiVersion: v1, kind: Namespace, metadata: {name: shop}}\n')
    this.#write('shop-1.2.0.tgz', packageChart())
    this.#write('../variables', '')
  }

  #link(target: string, path: string): void {
    mkdirSync(dirname(path), { recursive: true })
    symlinkSync(target, path)
  }

  #write(file: string, content: string | Buffer): void {
    writeFileSync(join(this.folder, file), content)
  }

  /** Runs a line with the variables of the earlier ones. A command that stays keeps running, as in another terminal. */
  async type(line: string): Promise<void> {
    const script = `set -ao pipefail; . ~/variables\n${line}\nexport -p > ~/variables`
    const [name, ...args] = findArguments(line) ?? []
    const stays = name !== undefined && (await loadCommand(name))?.stays === true && !args.includes('--detach')
    if (!stays) return void (await this.shell(script))
    const child = spawn('bash', ['-c', `. ~/variables; exec ${line}`], { cwd: this.folder, env: this.env })
    const closed = once(child, 'close')
    this.#background.defer(async () => {
      child.kill()
      await closed
    })
    let output = ''
    const ready = Promise.withResolvers<boolean>()
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (piece) => READY.test((output += piece)) && ready.resolve(true))
    assert.ok(await Promise.race([ready.promise, closed.then(() => false)]), `${line}\n${output}`)
  }

  async follow(block: Block): Promise<void> {
    const { language, text } = block
    for (const line of listCommands(block)) await this.type(line)
    if (language === 'ts') {
      this.#write('example.mts', text.replace("'tenantry'", `'${join(root, 'src/library/index.ts')}'`))
      await this.type(`'${process.execPath}' example.mts`)
    }
    if (language !== 'yaml') return
    const file = /^# (\S+\.yaml)\n/.exec(text)?.[1]
    this.#write(file ?? 'example.yaml', text)
    if (file !== undefined) return
    const command = text.startsWith('spec:') ? 'tenantry create example' : 'kubectl apply'
    await this.type(`${command} --dry-run=server -f example.yaml`)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#background.disposeAsync()
    await this.run('down')
    this[Symbol.dispose]()
  }
}

/** The block under "Follow the guides". */
const setup = pages.find(({ path }) => path === 'getting-started/local.md')!.blocks.at(-1)!

const startsOwnHost = ({ blocks }: Page): boolean =>
  blocks
    .flatMap(listCommands)
    .map((line) => findArguments(line)?.[0])
    .find((name) => name === 'up' || name === 'down') === 'up'

for (const page of pages) {
  const blocks = page.blocks.filter(({ isRun }) => isRun)
  if (blocks.length === 0) continue
  test(`the examples of ${page.path} work in the order printed`, { skip }, async () => {
    await using reader = new Reader()
    if (!startsOwnHost(page)) await reader.follow(setup)
    for (const line of PREREQUISITES[page.path] ?? []) await reader.type(line)
    for (const block of blocks) await reader.follow(block)
  })
}

test('the tenantry commands that are not run have valid arguments', async () => {
  for (const line of pages.flatMap(({ blocks }) => blocks.filter(({ isRun }) => !isRun).flatMap(listCommands))) {
    const [name, ...args] = findArguments(line) ?? []
    if (name !== undefined) parseInput((await loadCommand(name)) ?? assert.fail(`no such command: ${line}`), args)
  }
})
