/** Reads a whole request body within a size limit and a timeout. */
import type { Readable } from 'node:stream'
import { errors, type StatusError } from '../../machinery/status.ts'
import { cancelResume, exceedsTickBudget, resumeLater } from './throttle.ts'

/** A body that is being read. */
export interface BodyRead {
  readonly promise: Promise<Buffer>
  /** Aborts the read, which rejects the promise. */
  fail(error: StatusError): void
}

export function tooLarge(limit: number): StatusError {
  return errors.requestEntityTooLarge(`Request entity too large: limit is ${limit}`)
}

export function bodyTimeout(): StatusError {
  return errors.timeout('Timeout: request did not complete within the allotted timeout')
}

/**
 * Reads at most `limit` bytes from `source` and discards the rest.
 *
 * @param isWhole called at the end: a stream that was cut off also ends
 */
export function readBody(source: Readable, limit: number, isWhole: () => boolean): BodyRead {
  let settle: { resolve(body: Buffer): void; reject(error: StatusError): void }
  const promise = new Promise<Buffer>((resolve, reject) => {
    settle = { resolve, reject }
  })
  const pieces: Buffer[] = []
  let size = 0
  const done = (): void => {
    source.off('data', onData).off('end', onEnd).off('close', onClose)
    cancelResume(source)
  }
  const fail = (error: StatusError): void => {
    done()
    source.pause()
    settle.reject(error)
  }
  const onData = (piece: Buffer): void => {
    size += piece.length
    if (size > limit) return fail(tooLarge(limit))
    pieces.push(piece)
    if (!exceedsTickBudget(piece.length)) return
    source.pause()
    resumeLater(source)
  }
  const onEnd = (): void => {
    if (!isWhole()) return onClose()
    done()
    settle.resolve(pieces.length === 1 ? pieces[0]! : Buffer.concat(pieces, size))
  }
  const onClose = (): void => fail(errors.badRequest('unexpected EOF'))
  source.on('data', onData).on('end', onEnd).on('close', onClose)
  if (source.destroyed) onClose()
  // An empty body that arrived together with its headers has already ended, before any listener was added.
  else if (source.readableEnded) onEnd()
  return { promise, fail }
}
