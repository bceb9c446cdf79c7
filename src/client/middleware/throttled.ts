/**
 * The client of a tenant's controllers. One request can have them make thousands of pods: their calls ask for the event loop as the
 * tenant's own would.
 */
import type { Client } from '../contract.ts'
import { PatientClient } from './lazy.ts'

/** Undefined: it may go on at once. @param underWay calls that have begun and not ended, with this one */
type Turn = (underWay: number) => Promise<void> | undefined

export class PacedClient extends PatientClient {
  readonly #client: Client
  readonly #turn: Turn
  #underWay = 0

  constructor(client: Client, turn: Turn) {
    super(() => ({ client, ready: undefined }))
    this.#client = client
    this.#turn = turn
  }

  protected override async call<T>(ask: (client: Client) => Promise<T>): Promise<T> {
    try {
      const turn = this.#turn(++this.#underWay)
      if (turn !== undefined) await turn
      return await ask(this.#client)
    } finally {
      this.#underWay--
    }
  }
}
