/** Stand-ins for the official images of kube-apiserver and kube-controller-manager, which a node cannot pull. */
import { execFileSync } from 'node:child_process'
import { copyFileSync, mkdirSync, mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { KUBERNETES_VERSION, kubernetesDir } from '../kubernetes.ts'
import { layer, layerOf, type Layer } from './archive.ts'
import { program, type Recipe } from './images.ts'

const BIN = 'usr/local/bin'

/** Like the official images, these have no shell and no user other than root. */
export const upstreamImages: Recipe = {
  name: 'upstream',
  module: import.meta.filename,
  programs: ['kube-apiserver', 'kube-controller-manager'],
  images: () => [
    { names: [`registry.k8s.io/kube-apiserver:${KUBERNETES_VERSION}`], layers: [buildApiServerLayer()] },
    {
      names: [`registry.k8s.io/kube-controller-manager:${KUBERNETES_VERSION}`],
      layers: [layer([program('kube-controller-manager', `${BIN}/kube-controller-manager`)])],
    },
  ],
}

/** The official program has this file capability, so a container without that capability cannot execute it. */
function buildApiServerLayer(): Layer {
  using root = mkdtempDisposableSync(join(tmpdir(), 'tenantry-image-'))
  const file = join(root.path, BIN, 'kube-apiserver')
  mkdirSync(join(root.path, BIN), { recursive: true })
  copyFileSync(join(kubernetesDir(), 'kube-apiserver'), file)
  execFileSync('setcap', ['cap_net_bind_service=+ep', file])
  return layerOf(execFileSync('tar', ['--create', '--xattrs', 'usr'], { cwd: root.path, maxBuffer: Infinity }))
}
