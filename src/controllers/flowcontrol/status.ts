/** Reports in the status of a FlowSchema whether its priority level exists. */
import type { Resource } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import type { Condition } from '../../machinery/conditions.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { Controller, ControllerContext } from '../contract.ts'
import { timestamp } from '../../machinery/codec/times.ts'
import { enqueueFound } from '../affected.ts'
import { splitKey } from '../meta.ts'

const group = 'flowcontrol.apiserver.k8s.io'
export const SCHEMAS: Resource = {
  group,
  version: 'v1',
  resource: 'flowschemas',
  kind: 'FlowSchema',
  namespaced: false,
}
export const LEVELS: Resource = {
  group,
  version: 'v1',
  resource: 'prioritylevelconfigurations',
  kind: 'PriorityLevelConfiguration',
  namespaced: false,
}
const MANAGER = 'api-priority-and-fairness-config-consumer-v1'

interface FlowSchema extends KubeObject {
  readonly spec: { readonly priorityLevelConfiguration: { readonly name: string } }
  readonly status?: { readonly conditions?: readonly Condition[] }
}

/** That has the first revision. */
const isBootstrap = ({ metadata }: KubeObject): boolean => metadata.resourceVersion === '1'

/** Keys are FlowSchema names. The bootstrap schemas are created with their status. */
export function flowSchemaStatusController(context: ControllerContext): Controller {
  const { client } = context
  const schemas = client.informer<FlowSchema>(SCHEMAS)
  const levels = client.informer(LEVELS)
  const condition = ({ spec }: FlowSchema): Condition => {
    const { name } = spec.priorityLevelConfiguration
    const found = levels.get('', name) !== undefined
    const what = `This FlowSchema references the PriorityLevelConfiguration object named ${JSON.stringify(name)}`
    return {
      type: 'Dangling',
      status: found ? 'False' : 'True',
      reason: found ? 'Found' : 'NotFound',
      message: found ? `${what} and it exists` : `${what} but there is no such object`,
    }
  }
  const isStatusCurrent = (schema: FlowSchema): boolean => {
    const current = schema.status?.conditions?.find(({ type }) => type === 'Dangling')
    const now = condition(schema)
    return current?.status === now.status && current.reason === now.reason && current.message === now.message
  }
  return {
    name: 'flow-schema-status',
    findSubject: (key) => ({ resource: SCHEMAS, key }),
    start() {
      schemas.onEvent(({ type, object }) => {
        if (type !== 'delete' && !isBootstrap(object)) context.enqueue(object.metadata.name!)
      })
      levels.onEvent(({ type, object }) => {
        if (type === 'update' || (type === 'add' && isBootstrap(object))) return
        const isUser = ({ spec }: FlowSchema): boolean => spec.priorityLevelConfiguration.name === object.metadata.name
        const enqueue = (key: string): void => context.enqueue(splitKey(key).name)
        enqueueFound(context, schemas, '', () => schemas.list().filter(isUser), enqueue)
      })
    },
    async reconcile(name) {
      if (!levels.synced) await levels.ready()
      const schema = schemas.get('', name)
      if (schema === undefined || isStatusCurrent(schema)) return
      const lastTransitionTime = timestamp(context.now())
      const body = {
        kind: SCHEMAS.kind,
        apiVersion: `${group}/v1`,
        metadata: { name },
        status: { conditions: [{ ...condition(schema), lastTransitionTime }] },
      }
      const query = { subresource: 'status', fieldManager: MANAGER }
      await ignoreNotFound(client.patch(SCHEMAS, name, { type: 'apply', body, force: true }, query))
    },
  }
}
