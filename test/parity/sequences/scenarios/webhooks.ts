/** Writes through a mutating and a validating webhook, which are in turn healthy, down, slow and wrong. */
import { startWebhooks, type WebhookServer } from '../../../server/webhooks/server.ts'
import type { JsonObject, Step } from '../../case.ts'
import type { Random } from '../random.ts'
import { apply, mergePatch, type Scenario, type Session } from '../session.ts'

type Phase = 'mutating' | 'validating'

const HEALTHY: Readonly<Record<Phase, readonly string[]>> = {
  mutating: ['allow', 'warn', 'label', 'annotate', 'no-operation'],
  validating: ['allow', 'warn'],
}
/**
 * Paths of the webhook server, and two faults of the configuration: `no-service` and `untrusted`. `rename` is absent:
 * after it, kube-apiserver can list an object under a name by which no request finds the object.
 */
const FAULTS = [
  ['no-service', 'untrusted', 'reset', 'hang'],
  ['deny', 'deny-reason', 'deny-details', 'error-text', 'error-status', 'not-found', 'garbage', 'empty'],
  ['no-response', 'old-version', 'wrong-uid', 'bad-patch', 'no-type', 'misfit', 'managers'],
].flat()

const CONFIGURATIONS = '/apis/admissionregistration.k8s.io/v1'
const PROBE_LABEL = 'probe'

export const webhooks: Scenario = async (session, random) => {
  await using server = await startWebhooks()
  const path = `/api/v1/namespaces/${session.name}/secrets`
  await session.waitFor('a consistent list', path)
  const finish = await session.watch('watch', `${path}?watch=true&resourceVersion=0`)
  for (const fault of random.shuffle(FAULTS)) {
    const faulty = random.pick<Phase>(['mutating', 'validating'])
    const failurePolicy = random.pick(['Fail', 'Ignore'])
    for (const phase of ['mutating', 'validating'] as const) {
      await configureWebhook(session, server, phase, phase === faulty ? fault : random.pick(HEALTHY[phase]), {
        failurePolicy,
        rules: [{ apiGroups: [''], apiVersions: ['v1'], resources: ['secrets'], operations: ['*'] }],
      })
    }
    for (let i = 0; i < 4; i++) {
      // kube-apiserver calls the webhooks a second time if its cache had a stale object.
      const { body } = await session.waitFor('a consistent list', path)
      const names = (body['items'] as { metadata: { name: string } }[]).map(({ metadata }) => metadata.name)
      const [action, step] = chooseWrite(random, path, names)
      const label = `${action}, ${faulty} ${fault}, ${failurePolicy}`
      server.taken()
      await session.send(label, step)
      // On a busy machine, the short timeout of a hanging webhook can expire before the review arrives.
      const reviews = server.taken().filter((seen) => !seen.path.includes('/hang'))
      session.record('reviews', label, { reviews })
    }
  }
  await removeWebhook(session, 'mutating')
  await removeWebhook(session, 'validating')
  await session.prepare({ method: 'POST', path, body: { metadata: { name: 'last', labels: { [PROBE_LABEL]: '' } } } })
  await finish(({ object }) => object.metadata.name === 'last')
}

function chooseWrite(random: Random, path: string, existing: readonly string[]): [action: string, step: Step] {
  const fresh = `s${random.below(1000)}`
  const dryRun = random.isOneIn(6) ? 'dryRun=All' : ''
  const build = (name: string): JsonObject => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name, labels: { app: 'parity' } },
    data: { key: btoa(random.pick(['one', 'two'])) },
  })
  const creations: (() => [string, Step])[] = [
    () => ['create', { method: 'POST', path: `${path}?${dryRun}`, body: build(fresh) }],
    () => ['apply new', apply(`${path}/${fresh}`, build(fresh), `fieldManager=applier&${dryRun}`)],
  ]
  const name = random.pick(existing.length === 0 ? [fresh] : existing)
  const changes: (() => [string, Step])[] = [
    () => ['update', { method: 'PUT', path: `${path}/${name}?${dryRun}`, body: build(name) }],
    () => ['patch', mergePatch(`${path}/${name}?${dryRun}`, { data: build(name)['data']! })],
    () => ['apply', apply(`${path}/${name}`, build(name), `fieldManager=applier&force=true&${dryRun}`)],
    () => ['delete', { method: 'DELETE', path: `${path}/${name}?${dryRun}` }],
    () => ['delete collection', { method: 'DELETE', path: `${path}?fieldSelector=metadata.name%3D${name}&${dryRun}` }],
  ]
  const [action, step] = random.pick(existing.length === 0 ? creations : [...creations, ...changes])()
  return [dryRun === '' ? action : `${action} (dry run)`, step]
}

/** Sets the one webhook of a phase for the session's namespace, and resolves when the server uses it. */
export async function configureWebhook(
  session: Session,
  server: WebhookServer,
  phase: Phase,
  behaviour: string,
  settings: JsonObject,
): Promise<void> {
  const { url, caBundle } = server
  const common = {
    admissionReviewVersions: ['v1'],
    sideEffects: 'None',
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': session.name } },
  }
  const broken: Record<string, JsonObject> = {
    'no-service': { service: { namespace: session.name, name: 'missing' }, caBundle },
    untrusted: { url: `${url}/${phase}/allow` },
  }
  const webhook = {
    ...common,
    name: `${phase}.example.com`,
    clientConfig: broken[behaviour] ?? { url: `${url}/${phase}/${behaviour}`, caBundle },
    timeoutSeconds: behaviour === 'hang' ? 1 : 30,
    objectSelector: { matchExpressions: [{ key: PROBE_LABEL, operator: 'DoesNotExist' }] },
    ...settings,
  }
  // A rejection by this second webhook shows that the server has loaded the configuration.
  const probe = {
    ...common,
    name: `probe-${session.observations.length}.example.com`,
    clientConfig: { url: `${url}/deny`, caBundle },
    objectSelector: { matchLabels: { [PROBE_LABEL]: phase } },
    rules: [{ apiGroups: [''], apiVersions: ['v1'], resources: ['podtemplates'], operations: ['CREATE'] }],
  }
  const kind = phase === 'mutating' ? 'MutatingWebhookConfiguration' : 'ValidatingWebhookConfiguration'
  const body = {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind,
    metadata: { name: session.name },
    webhooks: [webhook, probe],
  }
  await session.prepare(apply(`${CONFIGURATIONS}/${phase}webhookconfigurations/${session.name}`, body))
  await session.waitFor(`the ${phase} webhook`, buildProbe(session, phase), ({ text }) => text.includes(probe.name))
}

export async function removeWebhook(session: Session, phase: Phase): Promise<void> {
  await session.prepare({ method: 'DELETE', path: `${CONFIGURATIONS}/${phase}webhookconfigurations/${session.name}` })
}

function buildProbe(session: Session, phase: Phase): Step {
  const template = { spec: { containers: [{ name: 'main', image: 'app' }] } }
  const body = { metadata: { name: 'probe', labels: { [PROBE_LABEL]: phase } }, template }
  return { method: 'POST', path: `/api/v1/namespaces/${session.name}/podtemplates?dryRun=All`, body }
}
