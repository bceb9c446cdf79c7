/** A client whose writes have a default {@link Actor}. The actor of a single write overrides it field by field. */
import { EXEMPT_ACTOR } from '../actors.ts'
import type { Actor, Client } from '../contract.ts'
import { ClientMiddleware, type Write } from './base.ts'

export class ActingClient extends ClientMiddleware {
  protected readonly inner: Client
  readonly #getActor: () => Actor

  constructor(client: Client, getActor: () => Actor) {
    super()
    this.inner = client
    this.#getActor = getActor
  }

  protected override write<T, Q extends { readonly actor?: Actor }>(
    query: Q | undefined,
    send: Write<T, Q>,
  ): Promise<T> {
    const actor = query?.actor === undefined ? this.#getActor() : { ...this.#getActor(), ...query.actor }
    return send(this.inner, { ...query!, actor })
  }
}

/** Returns a client for writes that exist only because of Tenantry. Closing it leaves `client` open. */
export const exemptWrites = (client: Client): Client => new ActingClient(client, () => EXEMPT_ACTOR)
