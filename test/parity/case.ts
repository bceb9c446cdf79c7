/** The requests that a parity run sends to both servers. */
import { createHash } from 'node:crypto'

export type Json = null | boolean | number | string | Json[] | { [key: string]: Json }
export type JsonObject = { [key: string]: Json }

/**
 * One request. In `path` and `body`, `$RV` and `$UID` are replaced by the resourceVersion and uid from the previous
 * step's response, or from the case's fixture in the first step.
 */
export interface Step {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE' | 'HEAD' | 'OPTIONS'
  /** Path and query. */
  readonly path: string
  /** JSON, or text that is sent as it is (`text`), or bytes in base64 (`base64`). */
  readonly body?: Json
  readonly text?: string
  readonly base64?: string
  /** @default application/json when there is a body */
  readonly type?: string
  readonly headers?: Readonly<Record<string, string>>
}

export interface Case {
  /** Unique and stable: `v1/Pod create drop spec.containers[0].image`. */
  readonly id: string
  /** `apps/v1/Deployment`, or a label for cases that belong to no kind. */
  readonly kind: string
  /** Written by hand: never left out of a sample. */
  readonly byHand?: true
  /** Names the fixture that must exist before. */
  readonly fixture?: string
  /** Sent in order, and each response is compared. A case stops at the first difference. */
  readonly steps: readonly Step[]
}

/** An object that many cases read, or change in a dry run only. */
export interface Fixture {
  readonly name: string
  readonly steps: readonly Step[]
}

/** One server's normalized response. */
export interface CaseResponse {
  readonly code: number
  readonly headers: Readonly<Record<string, string>>
  readonly body: Json
}

/** A number in [0, 2³²) that depends on the text alone. */
export function hash(text: string): number {
  return createHash('sha1').update(text).digest().readUInt32BE(0)
}

/** Returns a unique name for the objects of a case. */
export function ownName(id: string): string {
  return `c${hash(id).toString(16).padStart(8, '0')}`
}
