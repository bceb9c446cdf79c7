/** A three-member etcd StatefulSet whose members name themselves and their peers with `hostname -f` and `hostname -d`. */
import { layer } from './archive.ts'
import { program, shellLayer, type Recipe } from './images.ts'

const IMAGE = 'registry.example/etcd:test'

export const etcdImages: Recipe = {
  name: 'etcd',
  module: import.meta.filename,
  programs: ['etcd'],
  images: () => [{ names: [IMAGE], layers: [shellLayer(), layer([program('etcd', 'usr/bin/etcd')])], command: ['sh'] }],
}

const START = `
domain=$(hostname -d)
exec etcd --name "$(hostname)" --data-dir /data/etcd --unsafe-no-fsync \\
  --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls "http://$(hostname -f):2380" \\
  --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls "http://$(hostname -f):2379" \\
  --initial-cluster "etcd-0=http://etcd-0.$domain:2380,etcd-1=http://etcd-1.$domain:2380,etcd-2=http://etcd-2.$domain:2380"`

const labels = { app: 'etcd' }

export const etcdManifests = {
  apiVersion: 'v1',
  kind: 'List',
  items: [
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'etcd' },
      spec: { clusterIP: 'None', publishNotReadyAddresses: true, selector: labels, ports: [{ port: 2380 }] },
    },
    {
      apiVersion: 'apps/v1',
      kind: 'StatefulSet',
      metadata: { name: 'etcd' },
      spec: {
        serviceName: 'etcd',
        replicas: 3,
        podManagementPolicy: 'Parallel',
        selector: { matchLabels: labels },
        template: {
          metadata: { labels },
          spec: {
            terminationGracePeriodSeconds: 1,
            containers: [
              {
                name: 'etcd',
                image: IMAGE,
                command: ['sh', '-c', START],
                // A member is healthy only while the cluster has a leader.
                readinessProbe: { httpGet: { path: '/health', port: 2379 }, periodSeconds: 1, timeoutSeconds: 10 },
                volumeMounts: [{ name: 'data', mountPath: '/data' }],
              },
            ],
            volumes: [{ name: 'data', emptyDir: {} }],
          },
        },
      },
    },
  ],
}
