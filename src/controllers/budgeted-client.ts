/** The client of controllers. It charges each request to the current work budget, and measures each write before it is sent. */
import type { Client, Patch, Resource, WriteQuery } from '../client/contract.ts'
import { ClientMiddleware } from '../client/middleware/base.ts'
import type { KubeObject } from '../machinery/object.ts'
import { chargeOutput, chargeWork, getCurrentBudget, runOutsideBudget, type Cost } from '../machinery/work-budget.ts'
import { ReconcileBudget } from './budget.ts'

/** Requests yield to other work, so this charge limits only their number. */
const REQUEST_STEPS = 50
const RESPONSE_CHARACTERS_PER_STEP = 8
const REQUESTS: Cost = { cause: 'sending API requests', fix: 'refer to fewer objects in it' }
const WRITES: Cost = { cause: 'writing objects for it', fix: 'use smaller templates, or derive fewer objects from it' }

export class BudgetedClient extends ClientMiddleware {
  protected readonly inner: Client

  constructor(client: Client) {
    super()
    this.inner = client
  }

  override create<T extends KubeObject>(
    resource: Resource,
    object: KubeObject,
    query?: WriteQuery & { readonly name?: string },
  ): Promise<T> {
    return sendMeasured(object, () => super.create<T>(resource, object, query))
  }

  override update<T extends KubeObject>(resource: Resource, object: KubeObject, query?: WriteQuery): Promise<T> {
    return sendMeasured(object, () => super.update<T>(resource, object, query))
  }

  override patch<T extends KubeObject>(resource: Resource, name: string, patch: Patch, query?: WriteQuery): Promise<T> {
    return sendMeasured(patch.body, () => super.patch<T>(resource, name, patch, query))
  }

  override async raw(...request: Parameters<Client['raw']>): Promise<string> {
    const response = await super.raw(...request)
    chargeWork(response.length / RESPONSE_CHARACTERS_PER_STEP, REQUESTS)
    return response
  }

  /** After the budget is exceeded, the charge throws, so that no decision from incomplete work is written. */
  protected override async call<T>(request: (client: Client) => Promise<T>): Promise<T> {
    chargeWork(REQUEST_STEPS, REQUESTS)
    return runOutsideBudget(() => request(this.inner))
  }
}

async function sendMeasured<T>(body: object, send: () => Promise<T>): Promise<T> {
  const budget = getCurrentBudget()
  const bytes = chargeOutput(body, WRITES)
  if (!(budget instanceof ReconcileBudget)) return send()
  budget.hold(bytes)
  try {
    return await send()
  } finally {
    budget.release(bytes)
  }
}
