/** Populates Secrets of type kubernetes.io/service-account-token, and deletes them with their ServiceAccount. */
import { ignoreReasons } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { CertificateAuthority } from '../certificate-authority.ts'
import type { ControllerFactory } from '../contract.ts'
import { keyOf, splitKey } from '../meta.ts'
import { enqueueFound, listKeys } from '../affected.ts'

const TYPE = 'kubernetes.io/service-account-token'
const NAME = 'kubernetes.io/service-account.name'
const UID = 'kubernetes.io/service-account.uid'

export interface AccountSecretsOptions {
  /** For the Secret's `ca.crt`. */
  readonly ca: Pick<CertificateAuthority, 'certificate' | 'onRenewal'>
  /** The token of an account for one Secret. */
  sign(account: { namespace: string; name: string; uid: string; secret: string }): string
}

/** Keys are Secrets. */
export function accountSecrets({ ca, sign }: AccountSecretsOptions): ControllerFactory {
  return (context) => {
    const { client } = context
    const secrets = client.informer(resources.secrets)
    const accounts = client.informer(resources.serviceaccounts)
    const isOurs = (secret: KubeObject): boolean => secret['type'] === TYPE
    const ofAccount = (account: KubeObject): void => {
      const { namespace = '', name } = account.metadata
      const isOwn = (secret: KubeObject): boolean => isOurs(secret) && secret.metadata.annotations?.[NAME] === name
      enqueueFound(context, secrets, namespace, () => secrets.list(namespace, TYPE).filter(isOwn))
    }
    return {
      name: 'serviceaccount-token',
      findSubject: (key) => ({ resource: resources.secrets, key }),
      start() {
        secrets.onEvent(({ type, object }) => {
          if (type !== 'delete' && isOurs(object)) context.enqueue(keyOf(object))
        })
        accounts.onEvent(({ type, object }) => {
          if (type !== 'update') ofAccount(object)
        })
        ca.onRenewal(() => listKeys(secrets, '').forEach((key) => context.enqueue(key)))
      },
      async reconcile(key) {
        if (!accounts.synced) await accounts.ready()
        const { namespace, name } = splitKey(key)
        const secret = secrets.get(namespace, name)
        if (secret === undefined || !isOurs(secret) || secret.metadata.deletionTimestamp !== undefined) return
        const { annotations = {} } = secret.metadata
        const account = annotations[NAME] === undefined ? undefined : accounts.get(namespace, annotations[NAME])
        const uid = account?.metadata.uid
        if (account === undefined || uid === undefined || (annotations[UID] ?? uid) !== uid) {
          const preconditions = { uid: secret.metadata.uid!, resourceVersion: secret.metadata.resourceVersion! }
          await client.delete(resources.secrets, name, { namespace, preconditions }).catch(ignoreReasons('NotFound'))
          return
        }
        const authority = base64(ca.certificate)
        const filled = {
          'ca.crt': authority,
          namespace: base64(namespace),
          token: '',
          ...(secret['data'] as Record<string, string> | undefined),
        }
        const isComplete = filled.token !== '' && annotations[UID] === uid
        if (isComplete && filled['ca.crt'] === authority && secret['data']?.namespace !== undefined) return
        filled['ca.crt'] = authority
        if (filled.token === '')
          filled.token = base64(sign({ namespace, name: account.metadata.name!, uid, secret: name }))
        const metadata = { ...secret.metadata, annotations: { ...annotations, [UID]: uid } }
        await client
          .update(resources.secrets, { ...secret, metadata, data: filled }, { namespace })
          .catch(ignoreReasons('NotFound'))
      },
    }
  }
}

const base64 = (text: string): string => Buffer.from(text).toString('base64')
