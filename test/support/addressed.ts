/** Helpers for managers that advertise an address to pods. Nothing dials that address: tests use the ports on loopback. */
import { Resolver } from 'node:dns/promises'
import type { Client } from '../../src/client/contract.ts'
import { resources } from '../../src/client/resources.ts'
import { eventually } from './eventually.ts'
import { at, type ManagedHost, type RunningManager } from './managers.ts'

export const MANAGER_IP = '10.244.0.5'
export const addressed = { address: '127.0.0.1', advertised: [MANAGER_IP] }

/** Returns the admin's client of a virtual cluster once the cluster runs. */
export async function openTenant(host: ManagedHost, { manager }: RunningManager, name: string): Promise<Client> {
  const { metadata } = await host.phase(name, 'Running')
  return (await eventually(`${name} has a control plane`, () => manager.controlPlane(metadata.uid!))).admin
}

/** Returns the manager's port behind one of its host Services. */
export async function readPort(host: ManagedHost, service: string): Promise<number> {
  const slice = await eventually(`${service} has an endpoint`, () =>
    host.client.get(resources.endpointslices, `${service}-ipv4`, at),
  )
  return slice['ports'][0].port as number
}

/** Resolves a name at the DNS server of a virtual cluster. */
export async function resolveIn(host: ManagedHost, cluster: string, name: string): Promise<string> {
  const resolver = new Resolver({ timeout: 2000, tries: 2 })
  resolver.setServers([`127.0.0.1:${await readPort(host, `${cluster}-dns`)}`])
  return (await resolver.resolve4(name)).join()
}
