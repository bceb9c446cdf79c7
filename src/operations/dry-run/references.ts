/** Reads the ConfigMaps and Secrets that a spec refers to, as the manager would find them after the command. */
import type { Client } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import type { KubeObject, StringMap } from '../../machinery/object.ts'
import { measureData, type TextSource } from '../../manager/api/key-reference.ts'
import { createMissingError, parseSource } from '../../manager/runtime/settings/config-references.ts'

export class References {
  readonly #host: Client
  readonly #namespace: string
  readonly #pending: readonly KubeObject[]
  readonly #data = new Map<string, StringMap | undefined>()

  /** @param pending the Secrets that the command would create */
  constructor(host: Client, namespace: string, pending: readonly KubeObject[] = []) {
    this.#host = host
    this.#namespace = namespace
    this.#pending = pending
  }

  /** The size of the objects that have been read. */
  get bytes(): number {
    return this.#data.values().reduce((sum, data) => sum + measureData(data ?? {}), 0)
  }

  /** Returns the text, or the reason why there is none. @throws StatusError */
  async read(source: TextSource): Promise<string | Error> {
    const [kind, reference] = parseSource(source)
    const { name, key } = reference
    const id = `${kind}/${name}`
    if (!this.#data.has(id)) {
      const resource = kind === 'Secret' ? resources.secrets : resources.configmaps
      const object =
        this.#pending.find((one) => one.kind === kind && one.metadata.name === name) ??
        (await ignoreNotFound(this.#host.get(resource, name, { namespace: this.#namespace })))
      this.#data.set(id, object && (object['data'] ?? {}))
    }
    const data = this.#data.get(id)
    if (data === undefined || !Object.hasOwn(data, key)) return createMissingError(source, data !== undefined)
    return kind === 'Secret' ? Buffer.from(data[key]!, 'base64').toString() : data[key]!
  }
}
