/** Reads the records of a zone from the informers of a virtual cluster, without keeping a copy. */
import type { Client, Informer } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { equalJson } from '../../machinery/equality.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { ZonePod, ZonePort, ZoneService, ZoneSlice } from '../contract.ts'
import { listPodAddresses, SERVICE_NAME_LABEL, getAddressShare } from '../view.ts'
import {
  parseRecordKey,
  toRecordKey,
  type RecordKey,
  type RecordKind,
  type ZoneContent,
  type ZoneRecord,
} from './protocol.ts'

export class ClusterContent implements ZoneContent {
  readonly #informers: ReadonlyMap<RecordKind, Informer>
  readonly #hostNameOf: (service: ZoneService) => string

  constructor(client: Client, hostNameOf: (service: ZoneService) => string) {
    this.#hostNameOf = hostNameOf
    this.#informers = new Map([
      ['Namespace', client.informer(resources.namespaces)],
      ['Service', client.informer(resources.services)],
      ['EndpointSlice', client.informer(resources.endpointslices)],
      ['Pod', client.informer(resources.pods)],
    ])
  }

  async ready(): Promise<void> {
    for (const informer of this.#informers.values()) await informer.ready()
  }

  listKeys(): RecordKey[] {
    const keys: RecordKey[] = []
    // A new handler gets the objects one at a time, whereas `list` would decode all of them at once.
    for (const [kind, informer] of this.#informers)
      informer.onEvent(({ object }) => keys.push(toRecordKey(kind, object)))()
    return keys
  }

  read(key: RecordKey): ZoneRecord | undefined {
    const [kind, namespace, name] = parseRecordKey(key)
    const object = this.#informers.get(kind)!.get(namespace, name)
    return object && this.#toRecord(kind, object)
  }

  /** Calls `handler` for each record that changes. Returns a function that unsubscribes. */
  onChange(handler: (key: RecordKey) => void): () => void {
    let isReplaying = true
    const stops = Array.from(this.#informers, ([kind, informer]) =>
      informer.onEvent((event) => {
        if (isReplaying) return
        const record = this.#toRecord(kind, event.object)
        const old = event.type === 'update' ? this.#toRecord(kind, event.old) : undefined
        if (event.type === 'delete' || !equalJson(record, old)) handler(toRecordKey(kind, event.object))
      }),
    )
    isReplaying = false
    return () => stops.forEach((stop) => stop())
  }

  #toRecord(kind: RecordKind, object: KubeObject): ZoneRecord | undefined {
    const { namespace, name, labels } = object.metadata
    const metadata = { namespace: namespace ?? '', name: name! }
    switch (kind) {
      case 'Namespace':
        return { kind, metadata }
      case 'Service': {
        const { type, clusterIP, clusterIPs, externalName, ports } = (object as ZoneService).spec ?? {}
        const spec = { type, clusterIP, clusterIPs, externalName, ports: ports?.map(reducePort) }
        return { kind, metadata, spec, hostName: this.#hostNameOf(object) }
      }
      case 'EndpointSlice': {
        const service = labels?.[SERVICE_NAME_LABEL]
        const { ports, endpoints } = object as ZoneSlice
        return {
          kind,
          metadata: service === undefined ? metadata : { ...metadata, labels: { [SERVICE_NAME_LABEL]: service } },
          ports: ports?.map(reducePort),
          endpoints: reduceEndpoints(endpoints),
        }
      }
      case 'Pod': {
        const addresses = listPodAddresses(object)
        if (addresses.length === 0) return undefined
        const { hostname, subdomain } = (object as ZonePod).spec ?? {}
        return { kind, metadata, spec: { hostname, subdomain }, status: { podIPs: addresses.map((ip) => ({ ip })) } }
      }
    }
  }
}

const reducePort = ({ name, port, protocol }: ZonePort): object => ({ name, port, protocol })

/** Keeps the ready endpoints. The first address of each always fits. */
function reduceEndpoints(endpoints: ZoneSlice['endpoints']): object[] {
  const ready = (endpoints ?? []).filter(({ conditions }) => conditions?.ready !== false)
  const maxAddresses = getAddressShare(ready.length)
  return ready.map(({ addresses, hostname }) => ({ addresses: addresses?.slice(0, maxAddresses), hostname }))
}
