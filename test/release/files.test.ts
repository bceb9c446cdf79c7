/** The files of a built release, as their users meet them. */
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, suite, test } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { readTar } from '../../scripts/image/tar.ts'
import { readOwnCommit, readOwnVersion } from '../../src/operations/version.ts'
import { skipWithout } from '../support/kubernetes.ts'
import { goProgram } from '../support/programs.ts'
import { execute, RELEASE, runAction, serveRelease, SKIP_WITHOUT_RELEASE } from '../support/release.ts'
import { end, Tenantry } from '../support/tenantry.ts'

const version = readOwnVersion()
const read = (name: string) => readFileSync(join(RELEASE, name), 'utf8')
const unpack = (name: string) => readTar(gunzipSync(readFileSync(join(RELEASE, name))))
const listImages = (text: string) => [
  ...new Set([...text.matchAll(/^ +(?:- )?image: "?([\w.]\S*?)"?$/gm)].map(([, name]) => name)),
]

suite('a release', { skip: SKIP_WITHOUT_RELEASE }, () => {
  const user = new Tenantry()
  const program = join(user.home, '.local/bin/tenantry')
  let image: string

  before(async () => {
    image = read('image.txt').trim()
    using server = await serveRelease(RELEASE)
    const env = { ...user.env, TENANTRY_BASE_URL: server.url }
    const { code, stderr } = await execute('/bin/sh', [join(RELEASE, 'install.sh')], env)
    assert.equal(code, 0, stderr)
  })
  after(() => user[Symbol.dispose]())

  async function succeed(...args: Parameters<typeof execute>): Promise<string> {
    const { code, stdout, stderr } = await execute(...args)
    assert.equal(code, 0, `${args[1].join(' ')}\n${stdout}${stderr}`)
    return stdout
  }

  /** Returns the arguments of `unshare` for a command on a system without libatomic. */
  function hideLibatomic(...command: string[]): string[] {
    const [, library] = /libatomic\.so\.1 .*=> (\S+)/.exec(execFileSync('/sbin/ldconfig', ['-p'], { encoding: 'utf8' }))
    const script = '/bin/mount --bind /dev/null "$0" && exec "$@"'
    return ['--map-root-user', '--mount', '/bin/sh', '-c', script, realpathSync(library), ...command]
  }

  test('SHA256SUMS and the formula have the checksums of the files', () => {
    const checked = execFileSync('sha256sum', ['--check', 'SHA256SUMS'], { cwd: RELEASE, encoding: 'utf8' })
    const names = readdirSync(RELEASE).filter((name) => name !== 'SHA256SUMS')
    assert.equal(
      checked,
      names
        .toSorted()
        .map((name) => `${name}: OK\n`)
        .join(''),
    )
    const sources = [...read('tenantry.rb').matchAll(/url "https:\S+\/(\S+)"\n +sha256 "(\w+)"/g)]
    assert.equal(new Set(sources.map(([, name]) => name)).size, 4)
    for (const [, name, sum] of sources) assert.ok(read('SHA256SUMS').includes(`${sum}  ${name}\n`), name)
  })

  test('each archive has the binaries of its platform', () => {
    // The magic number and the CPU type of ELF and Mach-O files.
    for (const [platform, header, count] of [
      ['linux_amd64', /^7f454c46.{28}3e00/, 2],
      ['linux_arm64', /^7f454c46.{28}b700/, 2],
      ['darwin_amd64', /^cffaedfe07000001/, 1],
      ['darwin_arm64', /^cffaedfe0c000001/, 1],
    ]) {
      const binaries = unpack(`tenantry_${version}_${platform}.tar.gz`).filter(({ path }) =>
        /libexec\/node$|\.so\.1$/.test(path),
      )
      assert.equal(binaries.length, count)
      for (const { content } of binaries) assert.match(content.toString('hex', 0, 20), header)
    }
  })

  test('the archive has every file of the npm package, which names its repository', () => {
    const files = unpack(`tenantry-${version}.tgz`)
    const installed = join(realpathSync(program), '../../lib/node_modules/tenantry')
    for (const { path, content } of files)
      assert.ok(readFileSync(join(installed, path.replace('package/', ''))).equals(content), path)
    const { repository } = JSON.parse(files.find(({ path }) => path === 'package/package.json').content.toString())
    assert.equal(repository.url, 'git+https://github.com/Example/Tenantry.git')
  })

  test('the program, the image and the packed pages link to the repository at the tag', async () => {
    const sources = `https://github.com/Example/Tenantry/blob/v${version}`
    const { stderr } = await execute(program, ['up', '--rules', '{unknown: 1}'], user.env)
    assert.ok(stderr.includes(`See ${sources}/docs/reference/host-rules.md for`), stderr)

    const blobs = readTar(readFileSync(join(RELEASE, `tenantry_${version}_image.tar`)))
    const layers = blobs.filter(({ content }) => content?.[0] === 0x1f && content.length < 10e6)
    const records = layers
      .flatMap(({ content }) => readTar(gunzipSync(content)))
      .filter(({ path }) => path.endsWith('dist/build.json'))
    assert.deepEqual([...new Set(records.map(({ content }) => JSON.parse(content.toString()).sources))], [sources])

    const pages = unpack(`tenantry-${version}.tgz`).filter(({ path }) => path.endsWith('.md'))
    const text = pages.map(({ content }) => content.toString()).join('\n')
    assert.ok(text.includes(`](${sources}/docs/limitations.md`))
    assert.equal(text.match(/(\]\(|src=")(?!https:|#)\S+/g), null)
    for (const name of readdirSync(RELEASE).filter((one) => one.endsWith('.yaml')))
      assert.equal(read(name).match(/(?<!\/)docs\/\S+\.md/g), null, name)
  })

  test('the SBOM and the notices include bundled packages, Node and the libraries of the image', () => {
    const { packages } = JSON.parse(read(`tenantry_${version}.spdx.json`))
    const names = packages.map(({ name }) => name)
    for (const name of ['undici', 'preact', '@preact/signals-core', 'postgres', 'node', 'libatomic1', 'nftables']) {
      assert.ok(names.includes(name), name)
      assert.match(read('THIRD_PARTY_NOTICES.txt'), new RegExp(`^${name} \\d\\S*, in `, 'm'))
    }
    assert.ok(!names.includes('esbuild'))
  })

  test('the CLI and the manifests default to the image by digest', async () => {
    assert.match(image, /^registry\.example\/example\/tenantry:[^@]+@sha256:[0-9a-f]{64}$/)
    const { stdout, stderr } = await execute(program, ['install', '--dry-run'], user.env)
    assert.deepEqual([listImages(stdout), stderr], [[image], ''])
    assert.equal(read('tenantry.yaml'), stdout)
    assert.deepEqual(listImages(read('control-plane-components.yaml')), [image])
  })

  for (const name of ['helm3', 'helm4'] as const)
    test(`the chart chooses the same image as the CLI, with ${name}`, async (t) => {
      const helm = goProgram(name)
      if (skipWithout(helm, name)) return t.skip()
      const template = ['template', 'tenantry', join(RELEASE, `tenantry-chart-${version}.tgz`), '--kube-version=1.37.0']
      for (const set of [
        'replicas=1',
        'image.tag=next',
        'image.repository=own.example/t',
        `image.digest=sha256:${'a'.repeat(64)}`,
      ]) {
        const expected = listImages(await succeed(program, ['install', '--dry-run', '--set', set], user.env))
        assert.deepEqual(listImages(await succeed(helm, [...template, '--set', set], user.env)), expected)
      }
    })

  test('the archive works with an empty PATH and without libatomic', async (t) => {
    const env = { HOME: user.home, PATH: '' }
    const run = (...command: string[]) => succeed('/usr/bin/unshare', hideLibatomic(...command), env)
    const tenantry = (words: string) => run(program, ...words.split(' '))
    await assert.rejects(run(join(realpathSync(program), '../../libexec/node'), '--version'), /libatomic/)

    await tenantry('up --detach')
    t.after(() => tenantry('down'))
    const { commit, manager } = JSON.parse(await tenantry('version -o json'))
    assert.deepEqual([commit, manager], [readOwnCommit(), version])
    await tenantry('create a --engine dedicated --timeout 600')
    assert.match(await tenantry('connect a --print'), /^kind: Config$/m)
    await tenantry(`backup a -o ${join(user.home, 'a.backup')}`)
    await tenantry(`restore ${join(user.home, 'a.backup')}`)

    const ui = spawn('/usr/bin/unshare', hideLibatomic(program, 'ui'), { env, stdio: ['ignore', 'pipe', 'ignore'] })
    t.after(() => end(ui, 'SIGTERM'))
    const [address] = /http:\S+/.exec(String(await once(ui.stdout, 'data')))
    const [cookie] = (await fetch(address, { redirect: 'manual' })).headers.get('set-cookie').split(';')
    assert.match(await (await fetch(new URL('/page.js', address), { headers: { cookie } })).text(), /createElement/)

    // A test suite starts these scripts later, without the launcher's environment.
    const assets = await tenantry('envtest -- /usr/bin/printenv KUBEBUILDER_ASSETS')
    const { stderr } = await execute('/usr/bin/unshare', hideLibatomic(join(assets.trim(), 'etcd')), env)
    assert.match(stderr, /^tenantry: /)
  })

  test('the launcher leaves the environment unchanged on a system with libatomic', async () => {
    const printed = await succeed(program, ['envtest', '--', '/usr/bin/env'], { HOME: user.home, PATH: '/none' })
    assert.doesNotMatch(printed, /^(LD_LIBRARY_PATH|tenantry_\w+)=/m)
    assert.match(printed, /^PATH=\/none$/m)
  })

  test('the Action installs the archive and starts a host', async (t) => {
    using server = await serveRelease(RELEASE)
    const { code, stderr, path } = await runAction(server.url, { up: 'true' }, user.env)
    const env = { ...user.env, PATH: path }
    t.after(() => execute('tenantry', ['down'], env))
    assert.equal(code, 0, stderr)
    assert.equal(await succeed('tenantry', ['create', 'b'], env), 'b\n')
  })
})
