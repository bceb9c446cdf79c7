/** DNS resource records, record types and response codes. */
import type { Name } from './name.ts'

export const TYPE = {
  A: 1,
  NS: 2,
  CNAME: 5,
  SOA: 6,
  PTR: 12,
  MX: 15,
  TXT: 16,
  AAAA: 28,
  SRV: 33,
  OPT: 41,
  IXFR: 251,
  AXFR: 252,
} as const

export const CODE = {
  OK: 0,
  /** FORMERR: the message is malformed. */
  FORMAT: 1,
  FAILURE: 2,
  /** NXDOMAIN: neither the name nor one below it exists. */
  NO_NAME: 3,
  NOT_IMPLEMENTED: 4,
  REFUSED: 5,
  BAD_VERSION: 16,
} as const

interface RecordBase {
  readonly name: Name
  /** The TTL in seconds. */
  readonly ttl: number
}

export interface AddressRecord extends RecordBase {
  readonly type: typeof TYPE.A | typeof TYPE.AAAA
  readonly address: Uint8Array
}

export interface PointerRecord extends RecordBase {
  readonly type: typeof TYPE.CNAME | typeof TYPE.NS | typeof TYPE.PTR
  readonly target: Name
}

export interface ServiceRecord extends RecordBase {
  readonly type: typeof TYPE.SRV
  readonly weight: number
  readonly port: number
  readonly target: Name
}

export interface TextRecord extends RecordBase {
  readonly type: typeof TYPE.TXT
  /** At most 255 bytes. */
  readonly text: string
}

export interface SoaRecord extends RecordBase {
  readonly type: typeof TYPE.SOA
  readonly server: Name
  readonly mailbox: Name
  readonly serial: number
  /** How long a negative response may be cached, in seconds. */
  readonly minimum: number
}

/** An opaque record from an upstream resolver. Names in its data are uncompressed. */
export interface OtherRecord extends RecordBase {
  readonly type: 'other'
  readonly code: number
  readonly data: Uint8Array
}

export type DnsRecord = AddressRecord | PointerRecord | ServiceRecord | TextRecord | SoaRecord | OtherRecord
