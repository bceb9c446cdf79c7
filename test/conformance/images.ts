/**
 * The images of upstream's tests that a node does not preload. They contain only what the conformance tests use, and
 * agnhost's web server replaces nginx where no test depends on the difference.
 */
import { createCa, issueCertificate } from '../../src/machinery/pki/certificate.ts'
import { layer, type Image } from '../support/node/archive.ts'
import { program, shellLayer, text, type Recipe } from '../support/node/images.ts'

const E2E = 'registry.k8s.io/e2e-test-images'

export const conformanceImages: Recipe = {
  name: 'conformance',
  module: import.meta.filename,
  programs: ['agnhost', 'cluster-dns', 'nonewprivs', 'sample-apiserver', 'etcd'],
  images: () => {
    const shell = shellLayer()
    const agnhost = [shell, layer([program('agnhost')]), layer(extraAgnhostFiles())]
    const entrypoint = ['/agnhost']
    /** Image files by which a server identifies itself. */
    const picture = (name: string): Image => ({
      names: [`${E2E}/${name}:1.8`],
      layers: [
        ...agnhost,
        layer([
          text('data.json', JSON.stringify({ image: `${name}.jpg` })),
          text('etc/os-release', 'NAME="Alpine Linux"', 'ID=alpine'),
        ]),
      ],
      entrypoint,
      command: ['test-webserver'],
    })
    return [
      { names: [`${E2E}/agnhost:2.66.1`, `${E2E}/agnhost:2.55`], layers: agnhost, entrypoint, command: ['pause'] },
      { names: [`${E2E}/busybox:1.37.0-2`, `${E2E}/busybox:1.36.1-1`], layers: [shell], command: ['sh'] },
      {
        names: [`${E2E}/nginx:1.27.0-2`, `${E2E}/nginx:1.28.0-2`],
        layers: agnhost,
        entrypoint,
        command: ['test-webserver', '--port=80'],
      },
      { names: [`${E2E}/glibc-dns-testing:2.1.1`], layers: [shell], command: ['sh'] },
      {
        names: [`${E2E}/nonewprivs:1.4`],
        layers: [layer([{ ...program('nonewprivs'), mode: 0o4755 }])],
        command: ['/nonewprivs'],
      },
      picture('nautilus'),
      picture('kitten'),
      {
        names: [`${E2E}/sample-apiserver:1.29.2`],
        layers: [shell, layer([program('sample-apiserver')])],
        entrypoint: ['/sample-apiserver'],
      },
      {
        names: ['registry.k8s.io/etcd:3.7.0-0'],
        layers: [shell, layer([program('etcd', 'usr/local/bin/etcd')])],
        command: ['etcd'],
      },
    ]
  },
}

/** The files that tests expect in agnhost's image: users, a certificate, an upload directory, an alias and CoreDNS. */
function extraAgnhostFiles() {
  const now = Date.now()
  const ca = createCa({ commonName: 'localhost', now })
  const { certificate, key } = issueCertificate(ca, {
    commonName: 'localhost',
    usage: 'server',
    ips: ['127.0.0.1'],
    now,
  })
  return [
    { path: 'agnhost-2', target: 'agnhost' },
    { path: 'uploads', mode: 0o777 },
    program('cluster-dns', 'coredns'),
    text('localhost.crt', certificate),
    text('localhost.key', key),
    text(
      'etc/passwd',
      'root:x:0:0:root:/root:/bin/sh',
      'nobody:x:65534:65534:nobody:/:/bin/sh',
      'user-defined-in-image:x:1000:1000::/home/user:/bin/sh',
    ),
    text(
      'etc/group',
      'root:x:0:',
      'nogroup:x:65534:',
      'user-defined-in-image:x:1000:',
      'group-defined-in-image:x:50000:user-defined-in-image',
    ),
  ]
}
