import assert from 'node:assert/strict'
import { execFileSync, spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { getRuleKey, type Rule, type Rules } from './contract.ts'
import { findSandboxes } from './find-sandboxes.ts'
import { SHIM_SOCKET } from './kata-guest.ts'

const rule = (address: string, endpoints: readonly string[], more: Partial<Rule> = {}): Rule => ({
  address,
  protocol: 'tcp',
  port: 80,
  endpoints,
  sticky: false,
  ...more,
})
const rulesOf = (...rules: Rule[]): Rules => new Map(rules.map((one) => [getRuleKey(one), one]))

const POD = '0f0e0d0c-0b0a-4908-8706-050403020100'
const SANDBOX = '5a5b5c5d5e5f50515253545556575859'

const able =
  process.platform === 'linux' &&
  ['iptables-save', 'ip6tables-save'].every((program) => spawnSync('unshare', ['--net', program]).status === 0)

/** A network namespace with web servers on two ports, each of which identifies itself in its response. */
const GUEST = `
ip link set lo up; ip link add eth0 type veth peer name out; ip link set out up; ip link set eth0 up
ip address add 10.0.0.1/24 dev eth0; ip route add default dev eth0
ip -6 address add fd01::1/64 dev eth0 nodad; ip -6 route add default dev eth0
exec "$0" -e 'let left = 2; for (const port of [8001, 8002]) require("node:http").createServer((_, answer) => answer.end(String(port))).listen(port, "::", () => --left || console.log("listening"))'`

test('KataGuest applies rules through the Kata shim', { skip: !able && 'needs root and iptables' }, async (t) => {
  const host = mkdtempSync('/tmp/kata-')
  const directory = join(host, 'run/vc/sbs', SANDBOX)
  const bundle = join(host, 'bundle')
  const started: ChildProcess[] = []
  t.after(() => {
    for (const child of started) child.kill('SIGKILL')
    rmSync(host, { recursive: true, force: true })
  })
  for (const one of [directory, bundle]) mkdirSync(one, { recursive: true })
  writeFileSync(
    join(bundle, 'config.json'),
    JSON.stringify({
      annotations: { 'io.kubernetes.cri.sandbox-uid': POD, 'io.kubernetes.cri.container-type': 'sandbox' },
    }),
  )
  const start = async (program: string, args: readonly string[], more: object = {}): Promise<ChildProcess> => {
    const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'], ...more })
    started.push(child)
    await once(child.stdout!, 'data')
    return child
  }
  const guest = await start('unshare', ['--net', 'sh', '-c', GUEST, process.execPath])
  const shim = join(import.meta.dirname, '../../test/support/kata-shim.ts')
  await start(process.execPath, [shim, join(directory, SHIM_SOCKET), String(guest.pid), '-id', SANDBOX], {
    argv0: '/opt/kata/bin/containerd-shim-kata-v2',
    cwd: bundle,
  })

  const inGuest = (program: string, ...args: readonly string[]): string =>
    spawnSync('nsenter', ['--net', `--target=${guest.pid}`, program, ...args], { encoding: 'utf8' }).stdout
  const get = (url: string): string =>
    inGuest('curl', '--silent', '--max-time', '60', '--write-out', ' %{exitcode}', url)

  const places = findSandboxes(new Set([POD]), new Set(), host)
  assert.deepEqual([...places.keys()], [POD])
  const place = places.get(POD)!
  t.after(() => place.close())
  assert.equal(place.id, SANDBOX)
  assert.equal(findSandboxes(new Set([POD]), new Set([SANDBOX]), host).size, 0)

  const both = ['10.0.0.1 8001', '10.0.0.1 8002']
  const first = rulesOf(
    rule('10.96.0.1', both),
    rule('10.96.0.2', []),
    rule('fd00::1', ['fd01::1 8001']),
    rule('10.96.0.3', both, { sticky: true }),
  )
  await place.apply(first)
  const seen = new Set(Array.from({ length: 40 }, () => get('http://10.96.0.1/')))
  assert.deepEqual([...seen].toSorted(), ['8001 0', '8002 0'])
  assert.equal(new Set(Array.from({ length: 10 }, () => get('http://10.96.0.3/'))).size, 1)
  assert.equal(get('http://10.96.0.2/'), ' 7')
  assert.equal(get('http://[fd00::1]/'), '8001 0')

  // The init container detects the rules from inside the guest.
  const program = join(import.meta.dirname, '../../bin/tenantry.js')
  execFileSync('nsenter', ['--net', `--target=${guest.pid}`, process.execPath, program, 'node', '--wait'])

  await place.apply(rulesOf(rule('10.96.0.1', ['10.0.0.1 8002'])), first)
  assert.equal(get('http://10.96.0.1/'), '8002 0')
  await assert.rejects(
    place.apply(rulesOf(rule('10.96.0.1', ['nowhere 80']))),
    /rejected the iptables rules: .*nowhere/s,
  )
  assert.equal(get('http://10.96.0.1/'), '8002 0')
})
