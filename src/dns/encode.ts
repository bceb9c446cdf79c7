/** Encodes DNS messages. Name compression reduces them to about a third of their uncompressed size. */
import type { Name } from './name.ts'
import type { Query } from './query.ts'
import { TYPE, type DnsRecord } from './record.ts'
import { createReply, writeEdns, type Reply } from './reply.ts'
import { OPT_RECORD_BYTES, FLAG, HEADER_BYTES, CLASS_IN, MAX_MESSAGE_BYTES } from './wire.ts'
import type { Answer, Question } from './zone.ts'

/** Larger than a message, because the record that exceeds the limit is written and then rolled back. */
const scratch = Buffer.allocUnsafeSlow(2 * MAX_MESSAGE_BYTES + 1024)

class Writer {
  /** The offsets of names already written, for compression pointers. */
  readonly #names = new Map<Name, number>()
  at = HEADER_BYTES

  question({ name, type }: Question): void {
    this.name(name)
    this.word(type)
    this.word(CLASS_IN)
  }

  /** Writes as many records as fit. @returns the number written */
  records(records: readonly DnsRecord[]): number {
    let count = 0
    for (const record of records) {
      const before = this.at
      this.#record(record)
      if (this.at > MAX_MESSAGE_BYTES - OPT_RECORD_BYTES) {
        this.at = before
        break
      }
      count++
    }
    return count
  }

  name(name: Name, shorten = true): void {
    for (let i = 0; i < name.length - 1; i += name.charCodeAt(i) + 1) {
      const rest = i === 0 ? name : name.slice(i)
      const known = this.#names.get(rest)
      if (known !== undefined && shorten) return this.word(0xc000 | known)
      if (known === undefined && this.at < 0x4000) this.#names.set(rest, this.at)
      this.at += scratch.write(name.slice(i, i + name.charCodeAt(i) + 1), this.at, 'latin1')
    }
    scratch[this.at++] = 0
  }

  word(value: number): void {
    this.at = scratch.writeUInt16BE(value, this.at)
  }

  #long(value: number): void {
    this.at = scratch.writeUInt32BE(value, this.at)
  }

  #bytes(bytes: Uint8Array): void {
    scratch.set(bytes, this.at)
    this.at += bytes.length
  }

  #record(record: DnsRecord): void {
    this.name(record.name)
    this.word(record.type === 'other' ? record.code : record.type)
    this.word(CLASS_IN)
    this.#long(record.ttl)
    const length = this.at
    this.at += 2
    this.#data(record)
    scratch.writeUInt16BE(this.at - length - 2, length)
  }

  #data(record: DnsRecord): void {
    switch (record.type) {
      case TYPE.A:
      case TYPE.AAAA:
        return this.#bytes(record.address)
      case TYPE.CNAME:
      case TYPE.NS:
      case TYPE.PTR:
        return this.name(record.target)
      case TYPE.SRV:
        this.word(0)
        this.word(record.weight)
        this.word(record.port)
        // RFC 2782 forbids compressing the SRV target.
        return this.name(record.target, false)
      case TYPE.TXT:
        scratch[this.at++] = record.text.length
        this.at += scratch.write(record.text, this.at, 'latin1')
        return
      case TYPE.SOA:
        this.name(record.server)
        this.name(record.mailbox)
        for (const value of [record.serial, 7200, 1800, 86_400, record.minimum]) this.#long(value)
        return
      case 'other':
        return this.#bytes(record.data)
    }
  }
}

/** @param bits header flags in addition to those copied from the query */
export function encode(question: Question, answer: Answer, bits: number = FLAG.AUTHORITATIVE): Reply {
  const { code, answers, authority = [], additional = [] } = answer
  const writer = new Writer()
  writer.question(question)
  const counts = [writer.records(answers), writer.records(authority), writer.records(additional)]
  const cut = counts[0] !== answers.length
  scratch.writeUInt16BE(0, 0)
  scratch.writeUInt16BE(FLAG.RESPONSE | bits | code | (cut ? FLAG.TRUNCATED : 0), 2)
  for (const [i, count] of [1, ...counts].entries()) scratch.writeUInt16BE(count, 4 + 2 * i)
  return createReply(scratch.subarray(0, writer.at))
}

/** Encodes a query for an upstream resolver. */
export function encodeQuery(id: number, { name, type, bits, edns }: Query): Buffer {
  const end = HEADER_BYTES + name.length + 4
  const out = Buffer.alloc(end + (edns === undefined ? 0 : OPT_RECORD_BYTES))
  out.writeUInt16BE(id, 0)
  out.writeUInt16BE(bits & (FLAG.RECURSION_DESIRED | FLAG.AUTHENTIC | FLAG.CHECKING_DISABLED), 2)
  out[5] = 1
  out.write(name, HEADER_BYTES, 'latin1')
  out.writeUInt16BE(type, end - 4)
  out.writeUInt16BE(CLASS_IN, end - 2)
  if (edns !== undefined) {
    out[11] = 1
    writeEdns(out, end, 0, edns.dnssec)
  }
  return out
}
