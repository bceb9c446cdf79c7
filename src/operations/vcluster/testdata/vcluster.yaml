# A file with most of the keys that are mapped for shared nodes.
sync:
  toHost:
    ingresses:
      enabled: true
      patches:
        - path: spec.rules[*].host
          expression: '"shop-" + value'
          reverseExpression: value.slice("shop-".length)
    serviceAccounts: { enabled: true }
    networkPolicies: { enabled: true }
    namespaces: { enabled: true, extraLabels: { team: shop } }
    pods:
      translateImage: { 'nginx:1': 'mirror.example/nginx:1' }
      patches: [{ path: 'spec.containers[*].workingDir', expression: '"/value"' }]
      enforceTolerations: ['pool=shop:NoSchedule', 'spot:NoExecute']
      hybridScheduling: { enabled: true, hostSchedulers: [volcano] }
  fromHost:
    ingressClasses: { enabled: true, selector: { matchLabels: { tier: public } } }
    runtimeClasses: { enabled: true }
    csiDrivers: { enabled: true }
    configMaps: { enabled: true, mappings: { byName: { 'platform/*': 'default/*' } } }
    nodes: { enabled: true, selector: { all: true, labels: { kubernetes.io/os: linux } } }
networking:
  advanced: { clusterDomain: shop.internal }
  resolveDNS:
    - { hostname: api.example, target: { ip: 192.0.2.1 } }
    - { service: default/cache, target: { hostService: platform/redis } }
  replicateServices:
    fromHost: [{ from: platform/postgres, to: default/db }]
    toHost: [{ from: default/web, to: shop-web }]
policies:
  podSecurityStandard: privileged
  resourceQuota:
    enabled: true
    quota: { count/pods: 50, requests.cpu: 2.5, services.nodeports: null }
  networkPolicy:
    enabled: true
    workload:
      publicEgress: { cidr: 198.51.100.0/24, except: [198.51.100.0/28] }
      egress: [{ to: [{ podSelector: { matchLabels: { app: proxy } } }], ports: [{ port: 3128 }] }]
controlPlane:
  backingStore: { database: { external: { enabled: true, dataSource: 'postgres://user:password@db.example/shop' } } }
  statefulSet: { highAvailability: { replicas: 3 } }
  proxy: { extraSANs: [shop.example] }
telemetry: { enabled: false }
