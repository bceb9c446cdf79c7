import assert from 'node:assert/strict'
import { test } from 'node:test'
import { load } from 'js-yaml'
import { dumpYaml } from '../../machinery/codec/yaml/dump.ts'
import { formatAdminKubeconfig, withServer } from './kubeconfig.ts'

const PEM = { ca: '-----BEGIN A', certificate: '-----BEGIN B', key: '-----BEGIN C' }

test('formatAdminKubeconfig and withServer write the same text as the YAML serializer', () => {
  const names = 'team-a a- e5 inf nan y n yes no on off true false null No 1 0x1 1e3 a.b #a'.split(' ')
  for (const name of [...names, 'a: b'])
    for (const server of ['https://127.0.0.1:20000', 'https://a.b.svc', 'https://[::1]:443', 'https://a/b #c']) {
      const text = formatAdminKubeconfig({ name, server, ...PEM })
      const config = load(text)
      assert.deepEqual([config['current-context'], config.clusters[0].cluster.server], [name, server])
      assert.equal(text, dumpYaml(config, { lineWidth: -1, seqNoIndent: true }))
      assert.equal(withServer(formatAdminKubeconfig({ name, server: 'https://old', ...PEM }), server), text)
    }
})
