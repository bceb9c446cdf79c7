/**
 * The images that a node preloads, built from local binaries because the node cannot reach a registry. They are cached
 * as one archive, which is rebuilt when a binary changes.
 */
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  closeSync,
  existsSync,
  globSync,
  mkdirSync,
  openSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { cacheDir, KUBERNETES_VERSION, kubernetesDir } from '../kubernetes.ts'
import { findTool } from './requirements.ts'
import { archive, layer, type Image, type Layer } from './archive.ts'
import type { Entry } from '../../../scripts/image/tar.ts'

/** Image names for pods. The images are preloaded, and such tags default to `imagePullPolicy: IfNotPresent`. */
export const images = {
  /** Upstream's test server and client, plus a shell. It idles unless given a command. */
  agnhost: 'registry.k8s.io/e2e-test-images/agnhost:2.66.1',
  /** A shell with busybox, curl, dig, nslookup and kubectl. */
  shell: 'registry.k8s.io/e2e-test-images/busybox:1.37.0-2',
  coredns: 'registry.k8s.io/coredns/coredns:v1.14.6',
  kubeProxy: `registry.k8s.io/kube-proxy:${KUBERNETES_VERSION}`,
  kubeRouter: 'docker.io/cloudnativelabs/kube-router:v2.1.0',
  pause: 'registry.k8s.io/pause:3.10.2',
} as const

/** Extra tools for the shells in images, taken from PATH with their libraries. */
const TOOLS = { busybox: 'busybox', curl: 'curl', dig: 'dig', nslookup: 'nslookup', nc: 'nc.openbsd', getent: 'getent' }

/** The inputs of an archive. */
export interface Recipe {
  /** The archive's file name. */
  readonly name: string
  /** The module that defines the build. */
  readonly module: string
  /** Built programs that are in it. */
  readonly programs: readonly string[]
  images(): Image[]
}

/** The images that every node starts with. */
export const defaultImages: Recipe = {
  name: 'default',
  module: import.meta.filename,
  programs: ['agnhost', 'cluster-dns', 'pause', 'kubectl'],
  images: () => {
    const base = shellLayer()
    const agnhost = layer([program('agnhost')])
    return [
      { names: [images.pause], layers: [layer([program('pause')])], entrypoint: ['/pause'], user: '65535:65535' },
      { names: [images.coredns], layers: [layer([program('cluster-dns', 'coredns')])], entrypoint: ['/coredns'] },
      { names: [images.shell], layers: [base, layer([program('kubectl', 'usr/bin/kubectl')])], command: ['sh'] },
      { names: [images.agnhost], layers: [base, agnhost], entrypoint: ['/agnhost'], command: ['pause'] },
    ]
  },
}

const PLUGINS = ['bridge', 'host-local', 'loopback', 'portmap']

/** The images of the add-ons that run on a virtual cluster's private nodes. */
export const addOnImages: Recipe = {
  name: 'add-ons',
  module: import.meta.filename,
  programs: ['kube-proxy', 'kube-router', ...PLUGINS],
  images: () => {
    const layers = [shellLayer(), rulesLayer()]
    const plugins = PLUGINS.map((name) => program(name, `usr/libexec/cni/${name}`))
    return [
      { names: [images.kubeProxy], layers: [...layers, layer([program('kube-proxy', 'usr/local/bin/kube-proxy')])] },
      {
        names: [images.kubeRouter],
        layers: [...layers, layer([program('kube-router', 'usr/local/bin/kube-router'), ...plugins])],
        entrypoint: ['/usr/local/bin/kube-router'],
      },
    ]
  },
}

/** The tools for creating rules, links and routes. */
function rulesLayer(): Layer {
  const multi = tool('xtables-nft-multi')
  const programs = { 'xtables-nft-multi': multi, ip: tool('ip'), ipset: tool('ipset'), nft: tool('nft') }
  const needed = libraries(Object.values(programs))
  // iptables loads one extension per match type, from a directory next to its library.
  const extensions = join(dirname(realpathSync(needed.find((path) => path.includes('libxtables'))!)), 'xtables')
  const found = globSync('lib{xt,ipt,ip6t}_*.so', { cwd: extensions }).map((name) => join(extensions, name))
  return layer([
    ...[...needed, ...found].map((path) => executable(path.slice(1), path)),
    ...Object.entries(programs).map(([name, from]) => executable(`usr/sbin/${name}`, from)),
    ...['iptables', 'ip6tables'].flatMap((name) =>
      ['', '-save', '-restore'].map((end) => ({
        path: `usr/sbin/${name}${end}`,
        target: 'xtables-nft-multi',
      })),
    ),
  ])
}

/** Returns the path of an archive, and builds it if it is not cached. */
export function archiveOf({ name, module, programs, images: build }: Recipe): string {
  const hash = createHash('sha256')
  const sources = ['images.ts', 'archive.ts', '../../../scripts/image/tar.ts']
  for (const file of [module, ...sources.map((one) => join(import.meta.dirname, one))]) hash.update(readFileSync(file))
  for (const file of [...['sh', ...programs].map(programFile), ...Object.values(TOOLS).map(tool)]) {
    const { size, mtimeMs } = statSync(file)
    hash.update(`${file} ${size} ${mtimeMs}\n`)
  }
  const cache = join(cacheDir(), 'images')
  const imagePath = join(cache, `${name}-${hash.digest('hex').slice(0, 16)}.tar`)
  if (existsSync(imagePath)) return imagePath
  mkdirSync(cache, { recursive: true })
  const partial = join(cache, `.${name}.${process.pid}`)
  const out = openSync(partial, 'w')
  for (const part of archive(build())) writeFileSync(out, part)
  closeSync(out)
  // Other checkouts may still use older archives, so keep those for a while.
  for (const old of globSync(`${name}-*.tar`, { cwd: cache }))
    if (Date.now() - statSync(join(cache, old)).mtimeMs > DAY) rmSync(join(cache, old), { force: true })
  renameSync(partial, imagePath)
  return imagePath
}

const DAY = 24 * 3600 * 1000

function programFile(name: string): string {
  return join(kubernetesDir(), name)
}

const executable = (path: string, from: string): Entry => ({ path, mode: 0o755, content: readFileSync(from) })

/** One of the built programs as a file of an image. */
export function program(name: string, path = name): Entry {
  return executable(path, programFile(name))
}

/** A file of text. */
export function text(path: string, ...lines: readonly string[]): Entry {
  return { path, content: Buffer.from(lines.map((line) => `${line}\n`).join('')) }
}

/** The layer that all images with a shell share. */
export function shellLayer(): Layer {
  const own = ['sh', ...Object.keys(TOOLS)]
  const applets = spawnSync(tool('busybox'), ['--list'], { encoding: 'utf8' }).stdout.trim().split('\n')
  return layer([
    { path: 'tmp', mode: 0o1777 },
    { path: 'root', mode: 0o700 },
    text('etc/passwd', 'root:x:0:0:root:/root:/bin/sh', 'nobody:x:65534:65534:nobody:/:/bin/sh'),
    text('etc/group', 'root:x:0:', 'nogroup:x:65534:'),
    text('etc/nsswitch.conf', 'hosts: files dns'),
    program('sh', 'bin/sh'),
    ...libraries([programFile('sh'), ...Object.values(TOOLS).map(tool)]).map((path) => executable(path.slice(1), path)),
    ...Object.entries(TOOLS).map(([name, from]) => executable(`usr/bin/${name}`, tool(from))),
    ...applets
      .filter((name) => !own.includes(name))
      .map((name) => ({ path: `bin/${name}`, target: '/usr/bin/busybox' })),
  ])
}

/** Returns the paths of the shared libraries and the loader that the programs need. */
function libraries(programs: readonly string[]): string[] {
  const { stdout } = spawnSync('ldd', programs, { encoding: 'utf8' })
  return [...new Set(stdout.matchAll(/(?:^\s+|=> )(\/\S+) \(0x/gm).map(([, path]) => path!))]
}

function tool(name: string): string {
  const path = findTool(name)
  if (path === undefined) throw new Error(`${name} is not on PATH: it is needed to build a node's images`)
  return realpathSync(path)
}
