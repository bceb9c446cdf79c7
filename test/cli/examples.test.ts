/**
 * Runs every `tenantry` example of the help and of the README, as written, in bash. The examples are collected from their
 * sources, so a new one runs without being listed here. The network namespace makes fixed ports in examples safe.
 * The gate only parses the examples; `.ci/long variants` runs them.
 */
import '../support/sealed.ts'
import assert from 'node:assert/strict'
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { after, before, suite, test } from 'node:test'
import { dump } from 'js-yaml'
import { parseInput } from '../../src/cli/command.ts'
import { loadAllCommands, loadCommand } from '../../src/cli/commands.ts'
import { formatOverview } from '../../src/cli/help.ts'
import type { Client } from '../../src/client/contract.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig, readConfig } from '../../src/client/kubeconfig.ts'
import { createCluster, resources } from '../../src/index.ts'
import { eventually } from '../support/eventually.ts'
import { SKIP_VARIANT, findKubectl, skipWithout } from '../support/kubernetes.ts'
import { bin, end, Tenantry } from '../support/tenantry.ts'

/** Stand-ins for the programs in examples that need other machines. The `tenantry` part of such an example is real. */
const STAND_INS = {
  // Needs an S3 bucket; a file takes its place.
  aws: 'if [ "$3" = - ]; then cat > bucket; else cat bucket; fi',
  // Needs a Go project; test/examples/envtest.test.ts runs a real one.
  go: 'test -x "$KUBEBUILDER_ASSETS/kube-apiserver"',
  // Needs a machine to join; the stand-in checks that it receives the join command.
  ssh: 'case "$*" in *"kubeadm join "*) ;; *) exit 1 ;; esac',
}

/** What a long-running command prints on standard output once it works. */
const READY = /^(\w+ is ready: |\d+ simulated nodes are joining |http:\/\/|Ctrl-C stops )/m

const WIDGETS = join(import.meta.dirname, '../../examples/envtest/config/crd/widgets.yaml')

const commands = await loadAllCommands()
const readme = readFileSync(join(import.meta.dirname, '../../README.md'), 'utf8')
const INVOCATION = /(?:^|[\s(])tenantry ([a-z][\w-]*)([^|)>#]*)/

/** Returns the lines of indented and fenced code that run `tenantry`, without prompts and comments. */
function findExamples(text: string): string[] {
  const code = [...text.matchAll(/^```(?:sh|bash|shell|console)?\n([^]*?)^```$|^```[^]*?^```$|^( {2,}.*)$/gm)]
  return code
    .flatMap(([, fenced, indented]) => (fenced ?? indented ?? '').replaceAll('\\\n', '').split('\n'))
    .map((line) => line.replace(/\s+#.*$/, '').replace(/^\s*(\$ )?/, ''))
    .filter((line) => INVOCATION.test(line) && !line.includes('`'))
}

const helpExamples = commands.flatMap(({ examples }) => examples.map((line) => line.replace(/\s+#.*$/, '')))
const overviewExamples = findExamples(formatOverview(commands).split('Examples:')[1]!)
const readmeExamples = findExamples(readme)
const lines = new Set(
  [...helpExamples, ...overviewExamples, ...readmeExamples].map((line) => line.replace(/^npx /, '')),
)

async function parse(line: string) {
  const [, word = '', rest = ''] = INVOCATION.exec(line) ?? assert.fail(`the example does not run tenantry: ${line}`)
  const command = (await loadCommand(word)) ?? (word === 'help' ? undefined : assert.fail(`no such command: ${line}`))
  const args = rest.split(' ').filter(Boolean)
  return { line, name: command?.name ?? word, stays: command?.stays === true, args, command }
}

const examples = await Promise.all([...lines].map(parse))
type Example = (typeof examples)[number]

/** A user's home directory, with the files that the examples name. */
class Home extends Tenantry {
  readonly tools = join(this.home, 'bin')

  constructor() {
    super()
    const scripts = {
      ...STAND_INS,
      // Records exit codes, which bash loses in $(…) and <(…).
      tenantry: `trap : TERM; '${process.execPath}' '${bin}' "$@"; code=$?; echo $code >> "$EXIT_CODES"; exit $code`,
    }
    for (const [name, script] of Object.entries(scripts)) this.write(`bin/${name}`, `#!/bin/sh\n${script}\n`)
    const kubectl = findKubectl()
    if (kubectl !== undefined) symlinkSync(kubectl, join(this.tools, 'kubectl'))
    this.write('config/crd/bases/widgets.yaml', readFileSync(WIDGETS, 'utf8'))
    this.write('team-c.yaml', 'weight: 2\n')
    this.write('vcluster.yaml', 'sync: {toHost: {ingresses: {enabled: true}}}\n')
    this.write('policy.yaml', 'apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{level: Metadata}]\n')
    mkdirSync(join(this.home, '.config/fish/completions'), { recursive: true })
  }

  write(name: string, content: string): void {
    mkdirSync(dirname(join(this.home, name)), { recursive: true })
    writeFileSync(join(this.home, name), content, { mode: 0o700 })
  }

  /** Makes a host the current context, which is also available as `production` and as `host.kubeconfig`. */
  useHost(kubeconfig: string): void {
    const config = readConfig(kubeconfig, 'the host')
    const contexts = [...config.contexts!, { ...config.contexts![0]!, name: 'production' }]
    this.write('.kube/config', dump({ ...config, contexts }, { noRefs: true }))
    this.write('host.kubeconfig', kubeconfig)
  }

  /** Runs a line in bash and asserts that everything in it succeeds. `untilReady` stops it once it reports readiness. */
  async execute(line: string, untilReady = false): Promise<void> {
    const exitCodes = join(mkdtempSync(join(this.home, 'run-')), 'exit-codes')
    const env = { ...this.env, PATH: `${this.tools}:${this.env['PATH']}`, EXIT_CODES: exitCodes }
    const script = `trap : TERM; set -o pipefail; ${line}`
    const child = spawn('bash', ['-c', script], {
      cwd: this.home,
      env,
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    let [stdout, stderr, stopped] = ['', '', false]
    child.stderr.on('data', (piece) => (stderr += piece))
    child.stdout.on('data', (piece) => {
      stdout += piece
      if (untilReady && !stopped && READY.test(stdout)) stopped = process.kill(-child.pid!, 'SIGTERM')
    })
    const [code] = await once(child, 'close')
    assert.equal(code, 0, `${line}\n${stderr}`)
    assert.match(readFileSync(exitCodes, 'utf8'), /^(0\n)+$/, stderr)
    assert.equal(stopped, untilReady, `${line} exited before it was ready`)
    assert.doesNotMatch(stderr, /^\s+at .*:\d+:\d+|\(node:\d+\) \w*Warning/m)
  }

  executeExample({ line, stays, args }: Example): Promise<void> {
    return this.execute(line, stays && !args.some((arg) => ['--detach', '-d', '--once'].includes(arg)))
  }
}

function defineTests(selected: readonly Example[], run: (example: Example) => Promise<void>): void {
  for (const example of selected) {
    const skip = example.line.includes('kubectl') && skipWithout(findKubectl(), 'kubectl')
    test(example.line, { skip }, () => run(example))
  }
}

test('examples are found for every command, in the overview and in the README', () => {
  assert.deepEqual(
    commands.filter(({ examples: own }) => own.length === 0),
    [],
  )
  assert.ok(overviewExamples.some((line) => line.includes('tenantry create')))
  assert.ok(readmeExamples.some((line) => line.includes('tenantry create')))
})

test('the commands in the prose of the README exist and have the options that it names', async () => {
  for (const [, line] of readme.matchAll(/`((?:npx )?tenantry [a-z][^`]*)`/g)) {
    const { command, args } = await parse(line!.replaceAll('\n', ' '))
    // Prose may leave out required arguments, which --help permits.
    if (command !== undefined) parseInput(command, ['--help', ...args])
  }
})

const STANDALONE = new Set(['up', 'down', 'demo', 'cluster', 'envtest'])
/** test/store/migrate-store.test.ts runs these examples. */
const WITH_DATABASE = new Set(['migrate-store'])
const WITHOUT_MANAGER = new Set(['install', 'uninstall', 'manager', 'nodes'])

test('every example names a command and gives it valid arguments', () => {
  for (const { command, args } of examples) if (command !== undefined) parseInput(command, args)
})

suite('examples', { concurrency: 2, skip: SKIP_VARIANT }, () => {
  suite('on the host of "tenantry up"', { concurrency: 1 }, () => {
    const home = new Home()
    const at = { namespace: 'tenantry' }
    let up: ChildProcess
    let host: Client

    before(async () => {
      up = (await home.start(`up --data-dir ${join(home.home, 'up')}`)).child
      host = new HttpsClient(parseKubeconfig(readFileSync(join(home.home, 'up/host.kubeconfig'), 'utf8')))
    })
    after(async () => {
      await host?.close()
      await end(up, 'SIGTERM')
      home[Symbol.dispose]()
    })

    /** Leaves exactly these virtual clusters on the host, running. */
    async function keepOnly(names: readonly string[], nodes = 'shared'): Promise<void> {
      await eventually(`only ${names.join(', ')} run`, async () => {
        const { items } = await host.list(resources.virtualclusters)
        const unwanted = items.filter(
          ({ metadata, spec }) =>
            metadata.deletionTimestamp || spec.paused || spec.nodes !== nodes || !names.includes(metadata.name!),
        )
        for (const { metadata } of unwanted.filter((one) => !one.metadata.deletionTimestamp))
          await host.delete(resources.virtualclusters, metadata.name!, { namespace: metadata.namespace! })
        const missing = names.filter((name) => !items.some(({ metadata }) => metadata.name === name))
        for (const name of missing)
          await host.create(resources.virtualclusters, { metadata: { name }, spec: { nodes } }, at)
        return unwanted.length + missing.length === 0 && items.every(({ status }) => status?.phase === 'Running')
      })
    }

    /** Creates the objects named `web` that the examples of `explain` ask about. */
    async function deployWeb(): Promise<void> {
      const { data } = await host.get(resources.secrets, 'team-a-kubeconfig', at)
      const tenant = new HttpsClient(parseKubeconfig(Buffer.from(data.kubeconfig, 'base64').toString()))
      try {
        if ((await tenant.list(resources.deployments)).items.length > 0) return
        const [metadata, inDefault] = [{ name: 'web', labels: { app: 'web' } }, { namespace: 'default' }]
        const pod = {
          metadata,
          spec: { terminationGracePeriodSeconds: 0, containers: [{ name: 'web', image: 'web' }] },
        }
        const defaultBackend = { service: { name: 'web', port: { number: 80 } } }
        await tenant.create(resources.namespaces, { metadata: { name: 'shop' } })
        await eventually('the pod is accepted', () => tenant.create(resources.pods, pod, { namespace: 'shop' }))
        await tenant.create(resources.pods, pod, inDefault)
        await tenant.create(resources.ingresses, { metadata, spec: { defaultBackend } }, inDefault)
        const spec = { selector: { matchLabels: metadata.labels }, template: pod }
        await tenant.create(resources.deployments, { metadata, spec }, inDefault)
        await eventually('the deployment has a pod', async () => (await tenant.list(resources.pods)).items.length === 3)
      } finally {
        await tenant.close()
      }
    }

    const selected = examples.filter(
      ({ name }) => ![STANDALONE, WITHOUT_MANAGER, WITH_DATABASE].some((set) => set.has(name)),
    )
    defineTests(selected, async (example) => {
      const { name, line } = example
      home.useHost(readFileSync(join(home.home, 'up/host.kubeconfig'), 'utf8'))
      if (name === 'create') await keepOnly([])
      else if (name === 'node-token') await keepOnly(['team-a'], 'own')
      else await keepOnly(line.includes('team-b') ? ['team-a', 'team-b'] : ['team-a'])
      if (name === 'explain') await deployWeb()
      if (name === 'disconnect') await home.execute('tenantry connect team-a')
      if (name === 'import') await home.execute('tenantry connect team-a --print > old.kubeconfig')
      if (name === 'resume') await home.execute('tenantry pause team-a')
      if (name === 'restore') await home.execute('tenantry backup --all | tee all.backup team-a.backup > bucket')
      await home.executeExample(example)
    })
  })

  suite('that start their own cluster', { concurrency: 1 }, () => {
    defineTests(
      examples.filter(({ name }) => STANDALONE.has(name)),
      async (example) => {
        using home = new Home()
        try {
          if (example.name === 'down') await home.execute(example.line.replace('down', 'up --detach --store memory'))
          await home.executeExample(example)
          if (example.name === 'down') assert.match((await home.run('down')).stderr, /is not running/)
        } finally {
          if (example.name === 'down' || example.args.includes('--detach')) await home.run('down')
        }
      },
    )
  })

  suite('on a cluster without a manager', { concurrency: 1 }, () => {
    defineTests(
      examples.filter(({ name }) => WITHOUT_MANAGER.has(name)),
      async (example) => {
        using home = new Home()
        await using host = await createCluster({ nodes: example.name === 'nodes' ? 0 : 1 })
        home.useHost(host.kubeconfig)
        if (example.line.includes('storageClass=fast')) {
          const { provisioner } = await host.client.get(resources.storageclasses, 'standard')
          await host.client.create(resources.storageclasses, { metadata: { name: 'fast' }, provisioner })
        }
        if (example.name === 'uninstall') await home.execute('tenantry install --no-wait')
        await home.executeExample(example)
      },
    )
  })
})
