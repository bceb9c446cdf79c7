/** Starts the controllers of a cluster. */
import type { Client } from '../client/contract.ts'
import type { LazyController } from '../controllers/contract.ts'
import type { Range } from '../store/contract.ts'
import { ThrottledClient } from '../client/middleware/throttled.ts'
import type { ClusterFacts, ClusterOptions } from './contract.ts'
import { LazyControllers } from './startup/lazy-controllers.ts'

type Controllers = ReturnType<ClusterOptions['runtime']['engine']['add']>

export function startControllers(options: ClusterOptions, client: Client, facts: ClusterFacts): Controllers {
  const { runtime, id } = options
  const waitForSeat = (inFlight = 1) => runtime.fairShare.follow(id, inFlight)
  // Only tenants are throttled: the controllers of a host cluster work for all of them.
  const throttled = options.lazyStart === true && { client: new ThrottledClient(client, waitForSeat), waitForSeat }
  const controllers = runtime.engine.add({ id, client, ...throttled }, [])
  runtime.startupQueue.startGroup(options.controllers?.(facts) ?? [], (factory) => controllers.start(factory, true))
  return controllers
}

export function startLazyControllers(
  options: ClusterOptions,
  range: Range,
  facts: ClusterFacts,
  controllers: Controllers,
  initialRevision: number | undefined,
): LazyControllers<ClusterFacts> {
  // A controller that the constructor starts works on objects from before this process.
  let isBacklog = true
  const start = (controller: LazyController<ClusterFacts>): void => {
    const factory = controller.of(facts)
    if (factory !== undefined) controllers.start(factory, isBacklog)
  }
  const lazyControllers = new LazyControllers(range, options.lazyControllers ?? [], start, initialRevision)
  isBacklog = false
  return lazyControllers
}
