/** The Deployment controller: rolls out a new pod template through ReplicaSets. */
import type { Informer } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { isEverything, labelSelectorOf } from '../../machinery/selector/labels.ts'
import { isReason } from '../../machinery/status.ts'
import { claimObjects } from '../adoption.ts'
import type { Controller, ControllerContext, Subject } from '../contract.ts'
import { controllerOf, controllerReference, keyOf, sameValue, splitKey } from '../meta.ts'
import type { Deployment, DeploymentStatus, Pod, ReplicaSet } from '../objects.ts'
import { indexPods } from '../pods.ts'
import { createRecorder, type EventRecorder } from '../recorder.ts'
import { indexSets, ORPHAN_SETS, SETS_BY_CONTROLLER } from '../replicaset/controller.ts'
import { isRolling } from './replica-math.ts'
import { Rollout } from './rollout.ts'
import { indexSelectors } from '../affected.ts'

export function deploymentController(context: ControllerContext): Controller {
  return new DeploymentController(context)
}

class DeploymentController implements Controller {
  readonly name = 'deployment'
  readonly #context: ControllerContext
  readonly #deployments: Informer<Deployment>
  readonly #sets: Informer<ReplicaSet>
  readonly #pods: Informer<Pod>
  readonly #recorder: EventRecorder
  readonly #enqueueAdopters: (set: ReplicaSet) => void

  constructor(context: ControllerContext) {
    this.#context = context
    this.#deployments = context.client.informer<Deployment>(resources.deployments)
    this.#sets = context.client.informer<ReplicaSet>(resources.replicasets)
    this.#pods = context.client.informer<Pod>(resources.pods)
    this.#enqueueAdopters = indexSelectors(context, this.#deployments, ({ spec }) => labelSelectorOf(spec.selector))
    this.#recorder = createRecorder(context, 'deployment-controller', { apiVersion: 'apps/v1', kind: 'Deployment' })
  }

  findSubject(key: string): Subject | undefined {
    return { resource: resources.deployments, key }
  }

  start(): void {
    indexSets(this.#sets)
    indexPods(this.#pods)
    this.#deployments.onEvent(({ type, object }) => {
      if (type !== 'delete') this.#context.enqueue(keyOf(object))
    })
    this.#sets.onEvent((event) => {
      this.#setChanged(event.object)
      if (event.type === 'update' && controllerOf(event.old)?.uid !== controllerOf(event.object)?.uid) {
        this.#setChanged(event.old)
      }
    })
    // Recreate waits for the old pods to be gone.
    this.#pods.onEvent(({ type, object }) => {
      if (type !== 'delete') return
      const reference = controllerOf(object)
      if (reference?.kind !== 'ReplicaSet') return
      const set = this.#sets.get(object.metadata.namespace!, reference.name)
      const deployment = set?.metadata.uid === reference.uid ? this.#ownerOf(set) : undefined
      if (deployment !== undefined && !isRolling(deployment)) this.#context.enqueue(keyOf(deployment))
    })
  }

  #setChanged(set: ReplicaSet): void {
    if (controllerOf(set) !== undefined) {
      const owner = this.#ownerOf(set)
      if (owner !== undefined) this.#context.enqueue(keyOf(owner))
      return
    }
    this.#enqueueAdopters(set)
  }

  #ownerOf(set: ReplicaSet): Deployment | undefined {
    const reference = controllerOf(set)
    if (reference?.kind !== 'Deployment' || !reference.apiVersion.startsWith('apps/')) return undefined
    const deployment = this.#deployments.get(set.metadata.namespace!, reference.name)
    return deployment?.metadata.uid === reference.uid ? deployment : undefined
  }

  async reconcile(key: string): Promise<void> {
    if (!this.#deployments.synced) await this.#deployments.ready()
    if (!this.#sets.synced) await this.#sets.ready()
    if (!this.#pods.synced) await this.#pods.ready()
    const { namespace, name } = splitKey(key)
    const deployment = this.#deployments.get(namespace, name)
    if (deployment === undefined) return
    const selector = labelSelectorOf(deployment.spec.selector)
    if (isEverything(selector)) {
      this.#recorder.event(
        deployment,
        'Warning',
        'SelectingAll',
        'This deployment is selecting all pods. A non-empty selector is required.',
      )
      const observedGeneration = deployment.metadata.generation ?? 0
      await this.#writeStatus(deployment, { ...deployment.status, observedGeneration })
      return
    }
    const sets = await claimObjects(
      {
        client: this.#context.client,
        owner: deployment,
        ownerResource: resources.deployments,
        selector,
        reference: controllerReference('apps/v1', 'Deployment', deployment),
        resource: resources.replicasets,
      },
      [
        ...this.#sets.byIndex(SETS_BY_CONTROLLER, deployment.metadata.uid!),
        ...this.#sets.byIndex(ORPHAN_SETS, namespace),
      ],
    )
    try {
      await new Rollout(this.#context, this.#recorder, this.#pods, deployment, sets).run()
    } catch (error) {
      // The Deployment was deleted in the meantime.
      const what = isReason(error, 'NotFound') ? error.status.details : undefined
      if (what?.kind !== 'deployments' || what.name !== name) throw error
    }
  }

  async #writeStatus(deployment: Deployment, status: DeploymentStatus): Promise<void> {
    if (sameValue(status, deployment.status)) return
    const { namespace } = deployment.metadata
    await this.#context.client.update(
      resources.deployments,
      { ...deployment, status },
      { namespace: namespace!, subresource: 'status' },
    )
  }
}
