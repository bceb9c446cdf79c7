import type { KubeObject } from '../../src/index.ts'

export const buildPod = (name: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, labels: { app: 'guard' } },
  spec: {
    terminationGracePeriodSeconds: 0,
    containers: [{ name: 'c', image: 'guard:1', resources: { requests: { cpu: '1m', memory: '1Mi' } } }],
  },
})
