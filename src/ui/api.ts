/** Validates the authenticated requests of the page and passes them to `Queries` and `Changes`. */
import type { IncomingMessage } from 'node:http'
import { parseJson } from '../machinery/codec/json.ts'
import { parseTtl } from '../manager/api/ttl.ts'
import type { Changes, Queries } from './contract.ts'

export interface Api {
  readonly queries: Queries
  /** @default the dashboard is read-only */
  readonly changes?: Changes
}

const MAX_BODY_BYTES = 4096

interface Field {
  readonly expected: string
  readonly optional?: boolean
  accepts(value: unknown): boolean
}

type Fields = Readonly<Record<string, Field>>

/** Names become parts of URL paths. */
const NAME: Field = {
  expected: 'a name of lower-case letters, digits, "-" and "." that starts and ends with a letter or digit',
  accepts: (value) => typeof value === 'string' && /^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/.test(value),
}
const TEXT: Field = { expected: 'text', optional: true, accepts: (value) => typeof value === 'string' }
const TTL: Field = {
  expected: 'a time such as 72h, 7d or 1h30m, or never',
  optional: true,
  accepts: (value) => typeof value === 'string' && (value === 'never' || parseTtl(value) !== undefined),
}
const DURATION: Field = {
  expected: 'a time such as 24h, 7d or 1h30m',
  accepts: (value) => typeof value === 'string' && parseTtl(value) !== undefined,
}
const FLAG: Field = { expected: 'true or false', optional: true, accepts: (value) => typeof value === 'boolean' }
const CLUSTER: Fields = { namespace: NAME, name: NAME, uid: { ...TEXT, optional: false } }
const POD: Fields = { ...CLUSTER, podNamespace: NAME, pod: NAME }

const QUERY_FIELDS: Readonly<Record<keyof Queries, Fields>> = {
  listClasses: {},
  listUnsynced: CLUSTER,
  getManifest: CLUSTER,
  getPod: POD,
  readLogs: { ...POD, container: NAME, previous: FLAG },
  explainPod: POD,
}
const CHANGE_FIELDS: Readonly<Record<keyof Changes, Fields>> = {
  create: { namespace: NAME, name: NAME, className: TEXT, engine: TEXT, kubernetesVersion: TEXT, ttl: TTL },
  fork: { ...CLUSTER, forkName: NAME, ttl: TTL, paused: FLAG, volumes: FLAG },
  extend: { ...CLUSTER, duration: DURATION, fromNow: FLAG },
  pause: CLUSTER,
  resume: CLUSTER,
  delete: CLUSTER,
  getKubeconfig: CLUSTER,
}

interface Reply {
  readonly code: number
  readonly body: object
}

const fail = (code: number, error: string): Reply => ({ code, body: { error } })

/** Never rejects. */
export async function handleApiRequest(
  { queries, changes }: Api,
  name: string,
  request: IncomingMessage,
): Promise<Reply> {
  const isChange = Object.hasOwn(CHANGE_FIELDS, name)
  if (!isChange && !Object.hasOwn(QUERY_FIELDS, name)) return fail(404, 'unknown request')
  if (isChange && changes === undefined)
    return fail(403, 'the dashboard is read-only; start it with "tenantry ui --allow-changes"')
  const body = await readBody(request).catch(() => undefined)
  if (body === undefined) return fail(400, `the body must be a JSON object of at most ${MAX_BODY_BYTES} bytes`)
  const problem = findProblem(
    body,
    isChange ? CHANGE_FIELDS[name as keyof Changes] : QUERY_FIELDS[name as keyof Queries],
  )
  if (problem !== undefined) return fail(400, problem)
  try {
    const result = isChange
      ? changes![name as keyof Changes](body as never)
      : queries[name as keyof Queries](body as never)
    return { code: 200, body: await result }
  } catch (error) {
    return fail(422, error instanceof Error ? error.message : String(error))
  }
}

async function readBody(request: IncomingMessage): Promise<Readonly<Record<string, unknown>> | undefined> {
  if (!(Number(request.headers['content-length']) <= MAX_BODY_BYTES)) return undefined
  const body = parseJson(Buffer.concat(await request.toArray()).toString())
  return typeof body === 'object' && body !== null ? (body as Record<string, unknown>) : undefined
}

function findProblem(body: Readonly<Record<string, unknown>>, fields: Fields): string | undefined {
  const unknown = Object.keys(body).find((name) => !Object.hasOwn(fields, name))
  if (unknown !== undefined) return `unknown field "${unknown}"`
  for (const [name, field] of Object.entries(fields)) {
    const value = body[name]
    if (value === undefined ? field.optional !== true : !field.accepts(value))
      return `${name} is ${JSON.stringify(value) ?? 'missing'}, it must be ${field.expected}`
  }
  return undefined
}
