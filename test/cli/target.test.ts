/** A command acts on the virtual cluster that the user meant, or on none. The commands run in this process. */
import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { after, before, beforeEach, mock, test } from 'node:test'
import { parseInput } from '../../src/cli/command.ts'
import { loadCommand } from '../../src/cli/commands.ts'
import { startUp, type Up } from '../../src/cli/commands/up.ts'
import { openCluster } from '../../src/cli/host.ts'
import { formatKubeconfig, parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { addContext } from '../../src/operations/connect/contexts.ts'
import { toCliError } from '../../src/operations/errors.ts'
import { asAccount } from '../support/account.ts'
import { eventually } from '../support/eventually.ts'

const home = mkdtempSync(join(tmpdir(), 'tenantry-target-'))
const config = join(home, 'config')
const upState = join(home, 'state')
let up: Up
let admin: string

async function run(line: string) {
  const output = { stdout: '', stderr: '', code: 0 }
  // The test runner reports through standard output, in buffers.
  const captures = (['stdout', 'stderr'] as const).map((name) => {
    const write = process[name].write.bind(process[name])
    return mock.method(process[name], 'write', (chunk) =>
      typeof chunk === 'string' ? Boolean((output[name] += chunk)) : write(chunk),
    )
  })
  try {
    const [name, ...args] = line.split(' ')
    const command = (await loadCommand(name!))!
    output.code = await command.run(parseInput(command, args))
  } catch (error) {
    const { message, hint = '', code } = toCliError(error)
    output.stderr += `${message}\n${hint}`
    output.code = code
  } finally {
    for (const capture of captures) capture.mock.restore()
  }
  return output
}

async function succeed(line: string) {
  const result = await run(line)
  assert.equal(result.code, 0, `${line}: ${result.stderr}`)
  return result
}

async function reject(line: string, message: RegExp, code = 2) {
  const result = await run(line)
  assert.match(result.stderr, message, line)
  assert.equal(result.code, code, line)
}

function useContext(namespace?: string, kubeconfig = admin) {
  writeFileSync(config, formatKubeconfig('host', { ...parseKubeconfig(kubeconfig), ...(namespace && { namespace }) }))
}

async function listClusters(matches = (_cluster) => true) {
  const { items } = await up.local.cluster.client.list(resources.virtualclusters)
  return items.filter(matches).map(({ metadata }) => `${metadata.namespace}/${metadata.name}`)
}

const listPaused = () => listClusters(({ spec }) => spec.paused === true)
const listNames = async (options = '') => (await succeed(`list -o name ${options}`.trim())).stdout.trim().split('\n')

/** Returns the kubeconfig of a user who has all permissions for virtual clusters in one namespace. */
async function createUser(namespace: string) {
  const { client } = up.local.cluster
  const metadata = { name: 'user' }
  const rules = [{ apiGroups: ['tenantry.dev'], resources: ['virtualclusters'], verbs: ['*'] }]
  const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: 'user' }
  const subjects = [{ kind: 'ServiceAccount', name: 'user', namespace }]
  await client.create(resources.serviceaccounts, { metadata }, { namespace })
  await client.create(resources.roles, { metadata, rules }, { namespace })
  await client.create(resources.rolebindings, { metadata, roleRef, subjects }, { namespace })
  return asAccount(client, admin, namespace, 'user')
}

const CLUSTERS = ['dev/db', 'dev/web', 'tenantry/api', 'tenantry/web']

before(async () => {
  Object.assign(process.env, { HOME: home, KUBECONFIG: config, XDG_STATE_HOME: upState })
  up = await startUp({ words: [], options: { store: 'memory', nodes: '0' }, rest: [] }, join(home, 'data'))
  admin = up.local.cluster.kubeconfig
  await succeed('create dev/db --labels tier=data,mixed=yes')
  await succeed('create dev/web --labels preview=true,app=web')
  await succeed('create api --labels tier=api')
  await succeed('create web --labels app=web,mixed=yes')
})
beforeEach(() => {
  // The commands find the running "up" only in the tests that ask for it.
  process.env['XDG_STATE_HOME'] = join(home, 'no-state')
  process.env['KUBECONFIG'] = config
  useContext()
})
after(async () => {
  await up.stop()
  rmSync(home, { recursive: true, force: true })
})

const AMBIGUOUS = /"web" is ambiguous: it can mean dev\/web or tenantry\/web/

test('every command that changes something rejects a name that both namespaces have', async () => {
  useContext('dev')
  for (const line of [
    'delete web',
    'delete api web',
    'delete web --ignore-not-found',
    'pause web',
    'resume web',
    'extend web 1h',
    'rotate-credentials web',
    'create web --upgrade --weight 2',
    'fork web copy',
    `import web --from-kubeconfig ${config}`,
    'node-token web',
    'connect web',
    'connect web -- true',
    'connect web --print --cluster-role view',
  ])
    await reject(line, AMBIGUOUS)
  assert.deepEqual(await listClusters(({ metadata }) => metadata.deletionTimestamp === undefined), CLUSTERS)
})

test('restore rejects a name that both namespaces have, unless it selects that of the context', async () => {
  const [other, own] = [join(home, 'tenantry.backup'), join(home, 'dev.backup')]
  await succeed(`backup web api -o ${other}`)
  await succeed(`backup dev/web -o ${own}`)
  useContext('dev')
  await reject(`restore ${other} api web`, AMBIGUOUS)
  for (const words of ['api', 'tenantry/web', 'web -n tenantry', 'web --as copy'])
    await succeed(`restore ${other} ${words} --dry-run`)
  await succeed(`restore ${own} web --dry-run`)
})

test('create suggests --upgrade for a name that exists, as after a typo that only the manager has found', async () => {
  await reject('create web', /already exists.*add --upgrade/s, 1)
  assert.doesNotMatch((await run('fork api web')).stderr, /--upgrade/)
})

test('a command accepts a qualified name, a name that one namespace has, and any name for reading', async () => {
  useContext('dev')
  for (const words of ['api', 'dev/web', 'tenantry/web', 'web -n tenantry']) await succeed(`delete ${words} --dry-run`)
  assert.match((await succeed('status web')).stdout, /^Namespace: +tenantry$/m)
  await succeed('connect web --print')
  await reject('delete db', /It exists in namespace "dev"/, 3)
})

test('a suggested command line has the namespace if the context has another one', async () => {
  useContext('dev')
  assert.match((await succeed('pause api')).stderr, /"tenantry resume api --namespace tenantry"/)
  await succeed('resume api --namespace tenantry')
})

test('the namespace of the current virtual cluster counts as that of the context, also with a running up', async () => {
  await succeed('connect dev/web')
  await reject('delete web', AMBIGUOUS)
  process.env['XDG_STATE_HOME'] = upState
  await reject('delete web', AMBIGUOUS)
  useContext('dev')
  await reject('delete web', AMBIGUOUS)
})

test('a namespace that the user may not read makes no name or selection ambiguous', async () => {
  useContext('dev', await createUser('tenantry'))
  for (const words of ['web', '-l app=web', '--all'])
    assert.match((await succeed(`delete ${words} --dry-run`)).stderr, /using namespace "tenantry".*"web" would be/s)
  await succeed('pause web')
  assert.deepEqual(await listPaused(), ['tenantry/web'])
  await succeed('resume -l app=web')
  assert.deepEqual(await listNames(), ['api', 'web'])
})

test('a command warns if only the namespace of the context has the name', async () => {
  useContext('dev')
  const warning = /^warning: "db" means tenantry\/db; to select the existing virtual cluster, write dev\/db$/m
  for (const line of ['delete db --ignore-not-found', 'create db --upgrade --dry-run=server'])
    assert.match((await succeed(line)).stderr, warning, line)
  assert.doesNotMatch((await succeed('delete api absent --ignore-not-found --dry-run')).stderr, /warning/)
})

test('the name that create and fork print leads to no other virtual cluster', async () => {
  const printName = async (line: string) => (await succeed(line)).stdout
  assert.equal(await printName('create dev/web --upgrade'), 'dev/web\n')
  assert.equal(await printName('create db -n dev --upgrade'), 'db\n')
  assert.equal(await printName('create web --upgrade'), 'web\n')
  assert.equal(await printName('fork dev/db dev/api --paused'), 'dev/api\n')
  assert.equal(await printName('create dev/api --upgrade'), 'dev/api\n')
  await succeed('delete dev/api')
  useContext('dev')
  assert.equal(await printName('create web -n tenantry --upgrade'), 'tenantry/web\n')
})

test('a name from "kubectl get -o name" is rejected, also with --ignore-not-found', async () => {
  await reject('delete virtualcluster.tenantry.dev/web --ignore-not-found', /"tenantry list -o name"/)
})

test("a user without permissions in the default namespace acts in the context's namespace", async () => {
  useContext('dev', await createUser('dev'))
  assert.deepEqual(await listNames(), ['db', 'web'])
  await succeed('pause web')
  assert.deepEqual(await listPaused(), ['dev/web'])
  await succeed('resume web')
})

test('a selection without a namespace is rejected if it can mean that of the context', async () => {
  useContext('dev')
  for (const verb of ['delete', 'pause', 'resume']) await reject(`${verb} -l app=web`, /Add -n dev or -n tenantry/)
  assert.match((await succeed('delete -l tier=api --dry-run')).stderr, /"api" would be deleted/)
  useContext('empty')
  await reject('delete --all', /--all is ambiguous/)
  await succeed('delete --all -n tenantry --dry-run')
  useContext('default')
  await succeed('delete --all --dry-run')
})

test('list -o name qualifies only the names that need it', async () => {
  assert.deepEqual(await listNames(), ['dev/db', 'dev/web', 'api', 'web'])
  assert.deepEqual(await listNames('-n dev'), ['db', 'dev/web'])
  useContext('dev')
  assert.deepEqual(await listNames(), ['dev/db', 'dev/web', 'api', 'tenantry/web'])
})

test('the output of list -o name leads a command to the listed virtual clusters', async () => {
  for (const namespace of [undefined, 'dev'])
    for (const [selector, expected] of [
      ['preview=true', ['dev/web']],
      ['app=web', ['dev/web', 'tenantry/web']],
      ['mixed=yes', ['dev/db', 'tenantry/web']],
    ] as const) {
      useContext(namespace)
      const names = (await listNames(`-l ${selector}`)).join(' ')
      await succeed(`pause ${names}`)
      assert.deepEqual(await listPaused(), expected, names)
      await succeed(`resume ${names}`)
    }
})

test('a bare name is rejected if the namespace of another name has it too', async () => {
  await reject('delete dev/db web', AMBIGUOUS)
  await succeed('delete dev/db api --dry-run')
})

test('pause and resume select by label, in one namespace or in all', async () => {
  await succeed('pause -l app=web')
  assert.deepEqual(await listPaused(), ['tenantry/web'])
  const { stderr } = await succeed('pause -A -l app=web')
  assert.match(stderr, /^namespace "dev": virtual cluster "web" is paused; .*"tenantry resume web --namespace dev"$/m)
  await succeed('resume -l app=web -n tenantry')
  assert.deepEqual(await listPaused(), ['dev/web'])
  await succeed('resume -A -l app=web')
  assert.deepEqual(await listPaused(), [])
})

test('delete, pause and resume select nothing by an omission', async () => {
  for (const verb of ['delete', 'pause', 'resume']) {
    await reject(verb, /^usage: /)
    await reject(`${verb} -A`, /--all-namespaces needs --selector/)
    await reject(`${verb} -A --selector=`, /--selector is empty/)
    await reject(`${verb} -A web`, /--all-namespaces cannot be used with names/)
    await reject(`${verb} -l app=web web`, /--selector cannot be used with names/)
    await reject(`${verb} -A -n dev -l app=web`, /cannot be used with --namespace/)
    await reject(`${verb} --namespace= -l app=web`, /--namespace is empty/)
    await reject(`${verb} -A -l ,`, /cannot list virtual clusters/, 1)
    assert.match((await succeed(`${verb} -A -l app=none`)).stderr, /no virtual clusters in any namespace that match/)
  }
})

test('delete -A continues after a failure, and names its namespace', async () => {
  await succeed('create dev/old --labels old=true --set deletionProtection=true')
  await succeed('create old --labels old=true')
  await reject('delete -A -l old=true', /^namespace "dev": .*"old"/m, 1)
  assert.deepEqual(await listClusters(({ metadata }) => metadata.name === 'old'), ['dev/old'])
  await succeed('create dev/old --upgrade --no-wait --set deletionProtection=false')
  await succeed('delete dev/old --ignore-not-found')
  await eventually('only the selected clusters are gone', async () => (await listClusters()).join() === CLUSTERS.join())
})

const STAGING = formatKubeconfig('staging', { server: 'https://staging.invalid', token: 't' })

test('connect rejects a --context that is a host, in any file of the kubeconfig', async () => {
  const [plain, marked, ran] = [join(home, 'plain'), join(home, 'marked'), join(home, 'ran')]
  writeFileSync(plain, STAGING)
  await addContext(marked, 'staging', STAGING)
  const original = readFileSync(config, 'utf8')
  for (const file of [plain, marked]) {
    process.env['KUBECONFIG'] = [config, file].join(delimiter)
    for (const rest of ['', ' --print', ` -- touch ${ran}`])
      await reject(`connect web --context staging${rest}`, /context "staging" .*\n.*use --host-context/, 1)
  }
  assert.equal(existsSync(ran), false)
  assert.equal(readFileSync(config, 'utf8'), original)
  assert.match((await succeed('connect web --context stagin --print')).stderr, /no effect with --print.*--host-context/)
  await succeed('connect web --context mine')
  await succeed('connect api --context mine')
})

test('connect reports that a context belonged to another host', async () => {
  const kubeconfig = join(home, 'staging')
  writeFileSync(kubeconfig, STAGING)
  const destination = { cluster: 'tenantry/web', uid: 'other', host: { kubeconfig, context: 'staging' } }
  await addContext(config, 'tenantry-web', STAGING, destination)
  const { stderr } = await succeed('connect web --host-context host')
  assert.match(stderr, /previously belonged to tenantry\/web on another host \(\S+, context staging\)/)
  assert.doesNotMatch((await succeed(`connect web --kubeconfig ${up.kubeconfig}`)).stderr, /previously/)
})

test('a running up warns only if it overrides a KUBECONFIG that names another host', async () => {
  process.env['XDG_STATE_HOME'] = upState
  const warns = async (line = 'list') => (await succeed(line)).stderr.includes('warning: KUBECONFIG')
  assert.equal(await warns(), false)
  await succeed('connect web')
  assert.equal(await warns(), false)
  rmSync(config)
  assert.equal(await warns(), false)
  writeFileSync(config, STAGING)
  assert.equal(await warns(), true)
  assert.equal(await warns(`list --data-dir ${up.dataDir}`), false)
  writeFileSync(config, formatKubeconfig('staging', parseKubeconfig(STAGING), 'http://proxy.invalid'))
  assert.equal(await warns(), true)
})

test('the host of install comes with a note about a running up on another host', async () => {
  process.env['XDG_STATE_HOME'] = upState
  const mentionsUp = async () => {
    const write = mock.method(process.stderr, 'write', () => true)
    await using _host = await openCluster({ words: [], options: {}, rest: [] }).finally(() => write.mock.restore())
    return write.mock.calls.some((call) => String(call.arguments[0]).includes('"tenantry up" is running'))
  }
  assert.equal(await mentionsUp(), false)
  writeFileSync(config, STAGING)
  assert.equal(await mentionsUp(), true)
})
