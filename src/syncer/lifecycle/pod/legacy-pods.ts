/** Adds the labels that selectors now use to host pods in the legacy format. The pods keep their old labels too. */
import { identityOf } from '../../identity.ts'
import { listUnlabelledPods } from '../../resources/pod/legacy.ts'
import type { Session } from '../../tenant/session.ts'
import type { HookContext } from '../hooks.ts'

export class LegacyPods {
  readonly #context: HookContext

  constructor(context: HookContext) {
    this.#context = context
  }

  /** Relabels the pods of one tenant namespace, and returns their number. */
  async relabel(session: Session, namespace: string): Promise<number> {
    const { uid, placement } = session.tenant
    const pods = listUnlabelledPods(this.#context.host.informers.Pod, placement.namespace(namespace))
      .map((pod) => identityOf(pod)!)
      .filter((pod) => pod.tenant === uid && pod.namespace === namespace)
    for (const { name } of pods) await this.#context.sync(session, 'Pod', namespace, name)
    return pods.length
  }

  async relabelAll(session: Session): Promise<undefined> {
    for (const pod of listUnlabelledPods(this.#context.host.informers.Pod, session.tenant.uid).map((one) =>
      identityOf(one)!,
    ))
      await this.#context.sync(session, 'Pod', pod.namespace, pod.name)
  }
}
