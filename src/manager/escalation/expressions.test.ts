import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { KubeObject } from '../../machinery/object.ts'
import { controlPlaneCrds, infrastructureCrds } from '../cluster-api/crds.ts'
import { virtualClusterCrd } from '../api/crd.ts'
import { describesDefaults, formatCelLiteral } from './defaults.ts'
import { MATCH_CONDITIONS } from './expressions.ts'
import { FORK_POLICY_SPEC } from './fork-policy.ts'
import { buildInlineValidations } from './inline-policy.ts'

/** Expands `a.{b,c}` to `a.b` and `a.c`. */
function expand(pattern: string): string[] {
  const match = /\{(.*?)\}/.exec(pattern)
  return match === null ? [pattern] : match[1]!.split(',').flatMap((one) => expand(pattern.replace(match[0], one)))
}

/** Fields that a policy checks, alone or with their parent. test/install/escalation.test.ts and the fork tests have the cases. */
const CHECKED = `
  className weight storeLimit controlPlaneResources.{requests,limits} nodeView serviceAccountIssuer rules
  host.kubeconfigSecret from.{name,namespace,volumes}
  isolation.{profile,podSecurity,runtimeClass,runtimeClasses,nodeSelector,tolerations,quota}
  isolation.limits.{type,min,max,maxLimitRequestRatio}
  isolation.networkPolicy.{enabled,ingress,egress} isolation.networkPolicy.publicEgress.{enabled,cidr,except}
  {authenticationFrom,init.manifests,init.charts.valuesFrom}.{configMapKeyRef,secretKeyRef}.{name,key}
  init.charts.credentialsSecret kubeconfigSecrets.{name,namespace,format,labels,annotations,server,context}
  backup.storage.{type,bucket,prefix,endpoint,region,caBundle} backup.storage.credentialsSecret.{name,namespace}
  backup.retention.{count,maxAge} backup.encryption.recipients
  expose.loadBalancer.{class,annotations,sourceRanges,host,port} expose.nodePort.{host,port}
  expose.proxy.{host,port,caBundle}
  expose.ingress.{host,class,annotations,port,tlsSecret} expose.gateway.{host,name,namespace,section,port}`
  .trim()
  .split(/\s+/)
  .flatMap(expand)

/** Fields that grant nothing on the host, each with the reason. */
const HARMLESS = {
  engine: "a pod with the installation's resources separates the tenant from others more, not less",
  'kubernetes.{version,featureGates}':
    'the same guards apply to every API server, the memory budget counts it, and the value of a class is protected',
  placement: 'the same pods are allowed in either placement',
  nodes: "joined nodes are the tenant's machines",
  serviceCIDR: "only the tenant's own pods route its addresses",
  'sleep.{afterIdle,schedule,timeZone}':
    'it only stops the virtual cluster, and the value of a class is protected like its other defaults',
  'sleep.{wakeSchedule,ignoreClients.users,ignoreClients.userAgents}': 'it only chooses when a sleeping cluster starts',
  'sleep.{wakeOnTraffic,ignoreUserAgents}': "the activator connects only to the tenant's own pods",
  'backup.schedule': 'it only chooses when the manager writes to a storage that was checked',
  'backup.timeZone': 'the same',
  paused: 'it only stops the virtual cluster',
  authentication: "it admits users to the tenant's API server only",
  'audit.policy': "it logs the tenant's requests only",
  'isolation.services': 'the manager rejects "node" unless the administrator has enabled the node agent',
  'dns.{clusterDomain,forwarders,stubZones.zone,stubZones.servers,hosts.ip,hosts.hostnames}':
    "it answers the tenant's own pods, and the manager checks each name server against the egress rules",
  credentialsVersion: 'it only revokes access',
  ttl: 'it only deletes the virtual cluster itself',
  deletionProtection: 'it only keeps the virtual cluster itself, and an administrator can turn it off',
  'init.helmImage': 'the Job is a pod of the tenant',
  'expose.names': "the tenant's own CA signs the certificate",
  version: 'it is compared with the version of the manager',
  'isolation.limits.{default,defaultRequest}': 'a pod may name any amounts between min and max',
  'init.manifests.inline': 'it is applied inside the virtual cluster',
  'init.charts.{name,namespace,archive,values,wait,timeout}': 'they describe a release inside the virtual cluster',
  'init.charts.{chart,repo,version,insecure}':
    'the egress rules limit the download, and a change checks credentialsSecret again',
  'kubeconfigSecrets.key': 'the Secret belongs to the virtual cluster',
  'kubeconfigSecrets.{clusterRole,serviceAccount}':
    'they apply inside the virtual cluster, in place of the administrator',
  'template.metadata.{labels,annotations}': 'the Cluster API copies them to an object of the same user',
  'controlPlaneEndpoint.{host,port}': 'the manager overwrites it',
}

interface Schema {
  readonly items?: Schema
  readonly properties?: Readonly<Record<string, Schema>>
}

const specOf = (crd: KubeObject): Schema => crd['spec'].versions[0].schema.openAPIV3Schema.properties.spec
const expressions = [...MATCH_CONDITIONS, ...buildInlineValidations('{}'), ...FORK_POLICY_SPEC.validations].map(
  ({ expression }) => expression,
)

/** Lists every leaf, also in lists, so that a new reference cannot hide below a field that has a decision. */
function listFields(schema: Schema, prefix = ''): string[] {
  return Object.entries(schema.properties ?? {}).flatMap(([name, field]) => {
    const [path, inner] = [prefix + name, field.items ?? field]
    if (path === 'virtualCluster' || path === 'template.spec') return listFields(inner)
    return inner.properties === undefined ? [path] : listFields(inner, `${path}.`)
  })
}

test('every field of VirtualCluster and of the Cluster API kinds is classified for the escalation policy', () => {
  const crds = [virtualClusterCrd, ...controlPlaneCrds, ...infrastructureCrds]
  const fields = new Set(crds.flatMap((crd) => listFields(specOf(crd))))
  const harmless = Object.keys(HARMLESS).flatMap(expand)
  assert.deepEqual(
    [...fields].toSorted(),
    [...CHECKED, ...harmless].toSorted(),
    'check a new field in expressions.ts, or state in HARMLESS why it grants nothing',
  )
  for (const field of harmless)
    assert.doesNotMatch(field, /(Ref|From|Secret|ConfigMap)(Name)?\b/, `${field} is a reference, which needs a check`)
})

test('no expression contains text that Helm or clusterctl would substitute', () => {
  for (const expression of expressions) assert.doesNotMatch(expression, /\{\{|\$\{|\$\$|\\|\n/)
})

test('describesDefaults compares the meaning of a literal, not its spelling', () => {
  const written = { isolation: { quota: { 'requests.cpu': 2.5 } }, sandboxClass: 'dyn(x)', storeLimit: '1Ki' }
  const running = {
    ...written,
    isolation: { profile: 'shared', quota: { 'requests.cpu': '2500m' } },
    storeLimit: '1024',
  }
  assert.equal(describesDefaults(formatCelLiteral(written), running), true)
  assert.equal(describesDefaults(formatCelLiteral(written), { ...running, sandboxClass: 'x' }), false)
  assert.equal(describesDefaults(formatCelLiteral(written), { ...running, isolation: {} }), false)
  assert.equal(describesDefaults('1 +', running), false)
})
