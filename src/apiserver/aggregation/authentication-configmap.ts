/**
 * Maintains the ConfigMap `extension-apiserver-authentication`, from which extension API servers read the client CA and
 * the front-proxy CA. Changes to the ConfigMap are reverted.
 */
import type { KubeObject } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import { equalJson } from '../../machinery/equality.ts'
import type { Range } from '../../store/contract.ts'
import type { FrontProxyOptions } from '../authn/front-proxy.ts'
import type { Api, Call, Target } from '../contract.ts'
import { objectOf } from '../contract.ts'
import type { HttpLog } from '../http/contract.ts'
import { retryAfterOutage } from '../store-retry.ts'

/** The location of the ConfigMap. */
export const AUTHENTICATION_CONFIGMAP = {
  name: 'extension-apiserver-authentication',
  namespace: 'kube-system',
} as const
const KEY = `core/configmaps/${AUTHENTICATION_CONFIGMAP.namespace}/${AUTHENTICATION_CONFIGMAP.name}`

export interface AuthenticationConfigMapOptions {
  readonly range: Range
  readonly api: Pick<Api, 'catalog' | 'create' | 'update'>
  /** PEM of the client CA. */
  readonly clientCa: string
  /** PEM of the front-proxy CAs. */
  readonly proxyCa: string
  readonly frontProxy: FrontProxyOptions
  readonly log: HttpLog
  /**
   * Whether a kube-apiserver writes the ConfigMap too. Each would undo the other's writes, so after the start only missing
   * CAs are restored. @default false
   */
  readonly isShared?: boolean
}

/** The data as kube-apiserver writes it. */
export function buildAuthenticationData({
  clientCa,
  proxyCa,
  frontProxy,
}: Omit<AuthenticationConfigMapOptions, 'range' | 'api' | 'log'>): object {
  return {
    'client-ca-file': clientCa,
    'requestheader-allowed-names': JSON.stringify(frontProxy.allowedNames),
    'requestheader-client-ca-file': proxyCa,
    'requestheader-extra-headers-prefix': JSON.stringify(frontProxy.extraPrefixes.map(canonical)),
    'requestheader-group-headers': JSON.stringify(frontProxy.groupHeaders.map(canonical)),
    'requestheader-uid-headers': JSON.stringify(frontProxy.uidHeaders.map(canonical)),
    'requestheader-username-headers': JSON.stringify(frontProxy.usernameHeaders.map(canonical)),
  }
}

/** `x-remote-user` → `X-Remote-User` */
const canonical = (header: string): string => header.replace(/(?:^|-)[a-z]/g, (start) => start.toUpperCase())

export interface AuthenticationConfigMapSync {
  /** Resolves after the first attempt to reconcile the ConfigMap, whether or not it succeeded. */
  readonly ready: Promise<void>
  /** Replaces the CAs. */
  change(authorities: Pick<AuthenticationConfigMapOptions, 'clientCa' | 'proxyCa'>): void
  stop(): void
}

export function syncAuthenticationConfigMap(options: AuthenticationConfigMapOptions): AuthenticationConfigMapSync {
  const { range, log } = options
  let data = buildAuthenticationData(options)
  let stopped = false
  let working: Promise<void> | undefined
  let isAcceptable = isRight
  const check = (): void => {
    if (stopped || working !== undefined || isAcceptable(range, data)) return
    working = put(options, data)
      .catch((error: unknown) => {
        // A concurrent write won, and its event triggers another check.
        const meanwhile = isReason(error, 'AlreadyExists') || isReason(error, 'Conflict') || isReason(error, 'NotFound')
        if (!stopped && !meanwhile && !retryAfterOutage(error, check))
          log.error('failed to update the ConfigMap extension-apiserver-authentication', { error: String(error) })
      })
      .finally(() => {
        working = undefined
      })
  }
  const stop = range.watch(KEY, range.revision, () => setImmediate(check))
  const { promise: ready, resolve } = Promise.withResolvers<void>()
  // The ConfigMap is not needed before the cluster serves requests.
  setImmediate(() => {
    check()
    if (options.isShared === true) isAcceptable = hasAuthorities
    resolve(working)
  })
  return {
    ready,
    change(authorities) {
      data = buildAuthenticationData({ ...options, ...authorities })
      setImmediate(check)
    },
    stop() {
      stopped = true
      stop()
    },
  }
}

function isRight(range: Range, data: object): boolean {
  const entry = range.latest(KEY)
  return entry !== undefined && equalJson(objectOf(entry)['data'], data)
}

function hasAuthorities(range: Range, data: object): boolean {
  const entry = range.latest(KEY)
  const stored = (entry && objectOf(entry)['data']) as Record<string, string> | undefined
  return Object.entries(data as Record<string, string>).every(
    ([key, pem]) => !key.endsWith('-ca-file') || stored?.[key]?.includes(pem.trim()) === true,
  )
}

async function put({ range, api }: AuthenticationConfigMapOptions, data: object): Promise<void> {
  const call: Call = {
    user: { name: 'system:apiserver', groups: ['system:masters', 'system:authenticated'] },
    // A fork has other CAs.
    isExempt: true,
    fieldManager: 'kube-apiserver',
  }
  const resource = api.catalog.find('', 'v1', 'configmaps')!
  const target: Target = { resource, ...AUTHENTICATION_CONFIGMAP }
  const entry = range.latest(KEY)
  const metadata = entry === undefined ? AUTHENTICATION_CONFIGMAP : objectOf(entry).metadata
  const object: KubeObject = { kind: 'ConfigMap', apiVersion: 'v1', metadata: { ...metadata }, data }
  if (entry === undefined) await api.create(call, { ...target, name: '' }, object)
  else await api.update(call, target, object)
}
