/**
 * Descriptions of built-in types and fields. They are parsed on first use, so a server that never serves OpenAPI does
 * not pay for them.
 *
 * `@core.v1` starts a group. An unindented line lists types, followed by a colon and their description. An indented
 * line below it has a field and its description in each of these types.
 */
import { access } from './access.ts'
import { core } from './core.ts'
import { network } from './network.ts'
import { volumes } from './volumes.ts'
import { workloads } from './workloads.ts'

/** Packages of types that are not in `io.k8s.api`. */
const PACKAGES: Readonly<Record<string, string>> = {
  meta: 'io.k8s.apimachinery.pkg.apis.meta.v1',
  apiextensions: 'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1',
  'apiregistration.v1': 'io.k8s.kube-aggregator.pkg.apis.apiregistration.v1',
}

let known: ReadonlyMap<string, string> | undefined

/** The description of a type, or of one of its fields. */
export function findDescriptions(type: string, field?: string): string | undefined {
  known ??= read([core, volumes, workloads, network, access].map((text) => text()).join(''))
  return known.get(field === undefined ? type : `${type} ${field}`)
}

function read(text: string): Map<string, string> {
  const found = new Map<string, string>()
  let place = ''
  let types: string[] = []
  for (const line of text.split('\n')) {
    if (line.startsWith('@')) place = PACKAGES[line.slice(1)] ?? `io.k8s.api.${line.slice(1)}`
    else if (line.startsWith(' ')) {
      const end = line.indexOf(' ', 1)
      for (const type of types) found.set(`${type} ${line.slice(1, end)}`, line.slice(end + 1))
    } else if (line !== '') {
      const [names, about] = line.split(': ')
      types = names!.split(' ').map((name) => `${place}.${name}`)
      if (about !== undefined) for (const type of types) found.set(type, about)
    }
  }
  return found
}
