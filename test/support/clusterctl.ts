/** Runs clusterctl with its prerequisites, without network access or cert-manager. */
import { execFile, spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { Resource } from '../../src/client/contract.ts'
import type { HttpsClient } from '../../src/client/https.ts'
import { resources } from '../../src/client/resources.ts'
import type { KubeObject } from '../../src/machinery/object.ts'
import { createCa, issueCertificate, type Issued } from '../../src/machinery/pki/certificate.ts'
import { eventually } from './eventually.ts'
import { goModule, goProgram } from './programs.ts'
import type { Tenantry } from './tenantry.ts'

const VERSION = 'v1.14.2'
const MODULE = 'sigs.k8s.io/cluster-api'
const root = join(import.meta.dirname, '../..')

/** The `skip` option of tests with the Cluster API's own programs, which take minutes to build and to run. */
export function skipWithoutClusterApi(): string | false {
  if (process.env['TENANTRY_CLUSTER_API'] === undefined) return 'TENANTRY_CLUSTER_API=all runs it, as .ci/long does'
  return (goProgram('clusterctl') && goProgram('cluster-api')) === undefined && 'it needs Go'
}

/** clusterctl with a local directory of everything that it installs, so that it needs no network. */
export class Clusterctl implements Disposable {
  readonly dir = mkdtempSync(join(tmpdir(), 'tenantry-clusterctl-'))
  readonly #program: string

  /** @param options the arguments of the installation */
  constructor(
    { clusterctl, kubectl }: { readonly clusterctl: string; readonly kubectl: string },
    tenantry: Tenantry,
    options: readonly string[] = [],
  ) {
    this.#program = clusterctl
    const sources = goModule(MODULE, join(root, 'tools/cluster-api'))
    const core = join(this.dir, 'cluster-api', VERSION)
    mkdirSync(core, { recursive: true })
    cpSync(join(sources, 'metadata.yaml'), join(core, 'metadata.yaml'))
    const built = spawnSync(kubectl, ['kustomize', join(sources, 'core/config/default')], { maxBuffer: 1 << 26 })
    if (built.status !== 0) throw new Error(built.stderr.toString())
    // Nodes of tests have the image, and reach no registry.
    const components = built.stdout.toString().replace('imagePullPolicy: Always', 'imagePullPolicy: IfNotPresent')
    writeFileSync(join(core, 'core-components.yaml'), components)
    const result = spawnSync(process.execPath, [tenantry.bin, 'install', '--clusterctl', this.dir, ...options], {
      env: tenantry.env,
    })
    if (result.status !== 0) throw new Error(result.stderr.toString())
    const provider = `- {name: cluster-api, type: CoreProvider, url: '${join(core, 'core-components.yaml')}'}`
    writeFileSync(join(this.dir, 'clusterctl.yaml'), `  ${provider}\n`, { flag: 'a' })
  }

  async run(words: string, env: Readonly<Record<string, string>> = {}): Promise<string> {
    const args = [...words.split(' '), '--config', join(this.dir, 'clusterctl.yaml')]
    const more = { PATH: process.env['PATH'], HOME: this.dir, CLUSTERCTL_DISABLE_VERSIONCHECK: 'true', ...env }
    const { stdout } = await promisify(execFile)(this.#program, args, { env: more, maxBuffer: 1 << 26 })
    return stdout
  }

  [Symbol.dispose](): void {
    rmSync(this.dir, { recursive: true, force: true })
  }
}

/** Clusterctl installs cert-manager unless its kinds are there. */
export async function defineCertificates(client: HttpsClient): Promise<void> {
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  for (const kind of ['Issuer', 'Certificate']) {
    const singular = kind.toLowerCase()
    const group = 'cert-manager.io'
    await client.create(resources.customresourcedefinitions, {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: `${singular}s.${group}` },
      spec: {
        group,
        scope: 'Namespaced',
        names: { plural: `${singular}s`, singular, kind, listKind: `${kind}List` },
        versions: [{ name: 'v1', served: true, storage: true, schema }],
      },
    })
    const served: Resource = { group, version: 'v1', resource: `${singular}s`, kind, namespaced: true }
    await eventually(`${kind} is served`, () => client.list(served))
  }
}

interface Converted {
  readonly conversion?: { readonly webhook?: Called }
}

interface Called {
  readonly clientConfig: { readonly service?: { readonly path?: string } }
}

/**
 * Issues and returns a certificate for the Cluster API's webhooks, as cert-manager would.
 * @param port the local port at which the webhooks are called @default their Service
 */
export async function issueWebhookCertificate(client: HttpsClient, port?: number): Promise<Issued> {
  const now = Date.now()
  const ca = createCa({ commonName: 'webhooks', now })
  const caBundle = Buffer.from(ca.certificate).toString('base64')
  const trusted = <T extends Called>(one: T): T => {
    const { service } = one.clientConfig
    const clientConfig = port === undefined ? { service } : { url: `https://127.0.0.1:${port}${service?.path ?? ''}` }
    return { ...one, clientConfig: { ...clientConfig, caBundle } }
  }
  for (const kind of ['MutatingWebhookConfiguration', 'ValidatingWebhookConfiguration']) {
    const group = 'admissionregistration.k8s.io'
    const resource: Resource = { group, version: 'v1', resource: `${kind.toLowerCase()}s`, kind, namespaced: false }
    for (const one of (await client.list(resource)).items) {
      const webhooks = (one['webhooks'] as Called[]).map(trusted)
      await client.update(resource, { ...one, apiVersion: `${group}/v1`, kind, webhooks })
    }
  }
  const definitions = resources.customresourcedefinitions
  for (const { metadata, spec } of (await client.list(definitions)).items as (KubeObject & {
    readonly spec: Converted
  })[]) {
    if (spec.conversion?.webhook === undefined) continue
    const conversion = { ...spec.conversion, webhook: trusted(spec.conversion.webhook) }
    // A webhook has either a URL or a Service reference, never both.
    for (const next of [null, conversion])
      await client.patch(definitions, metadata.name!, { type: 'merge', body: { spec: { conversion: next } } })
  }
  return issueCertificate(ca, {
    commonName: 'webhooks',
    usage: 'server',
    ips: ['127.0.0.1'],
    dns: ['capi-webhook-service.capi-system.svc'],
    now,
  })
}
