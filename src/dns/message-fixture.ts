/** Builds queries and formats responses for tests, using an independent third-party codec. */
import { decode, encode, type Answer, type DecodedPacket, type RecordType } from 'dns-packet'
import { splitLabels, type Name } from './name.ts'

export interface QueryOptions {
  readonly id?: number
  /** The UDP payload size advertised with EDNS. @default EDNS is not used */
  readonly size?: number
  readonly dnssec?: boolean
}

const RECURSION_DESIRED = 0x0100

export function buildQuery(name: string, type: string, { id = 1, size, dnssec = false }: QueryOptions = {}): Buffer {
  const edns = { type: 'OPT' as const, name: '.' as const, udpPayloadSize: size ?? 0, extendedRcode: 0, ednsVersion: 0 }
  return encode({
    type: 'query',
    id,
    flags: RECURSION_DESIRED,
    questions: [{ name, type: type as RecordType }],
    ...(size !== undefined && { additionals: [{ ...edns, flags: dnssec ? 0x8000 : 0, flag_do: dnssec, options: [] }] }),
  })
}

function formatData(record: Answer): string {
  if (record.type === 'OPT') return `${record.udpPayloadSize}${record.flag_do ? ' do' : ''}`
  const { data } = record as { readonly data: unknown }
  if (Array.isArray(data)) return data.map((text) => JSON.stringify(String(text))).join(' ')
  return typeof data === 'object' && data !== null ? Object.values(data).join(' ') : String(data)
}

const formatRecord = (record: Answer): string =>
  `${record.name} ${'ttl' in record ? `${record.ttl} ` : ''}${record.type} ${formatData(record)}`

/** Formats a message as a status line such as `NOERROR aa rd`, followed by one line per record. */
export function formatMessage(message: Buffer): string[] {
  const packet = decode(message) as DecodedPacket & { readonly rcode: string }
  const flags = ['aa', 'tc', 'rd', 'ra', 'ad', 'cd'].filter(
    (flag) => packet[`flag_${flag}` as keyof DecodedPacket] === (true as unknown),
  )
  return [
    [packet.rcode, ...flags].join(' '),
    ...(packet.answers ?? []).map(formatRecord),
    ...(packet.authorities ?? []).map((record) => `authority ${formatRecord(record)}`),
    ...(packet.additionals ?? []).map((record) => `additional ${formatRecord(record)}`),
  ]
}

/** Formats a name for display. Bytes other than letters, digits, `-`, `_` and `*` are escaped as `\DDD`. */
export function formatName(name: Name): string {
  const escaped = splitLabels(name).map((label) =>
    label.replace(/[^-_*0-9a-z]/g, (byte) => `\\${String(byte.charCodeAt(0)).padStart(3, '0')}`),
  )
  return `${escaped.join('.')}.`
}
