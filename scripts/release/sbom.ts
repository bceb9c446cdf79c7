/** Formats the components of a release as an SPDX 2.3 document and as third-party notices. */
import manifest from '../../package.json' with { type: 'json' }
import { parseImage } from '../../src/install/image.ts'
import type { Component } from './components.ts'
import type { Release } from './names.ts'

export const NOTICES_FILE = 'THIRD_PARTY_NOTICES.txt'
const OWN_ID = 'SPDXRef-tenantry'

/** @param created seconds since 1970 */
export function formatSbom(
  { url, version, image }: Release,
  components: readonly Component[],
  created: number,
): string {
  const own = { name: 'tenantry', version, purl: `pkg:npm/tenantry@${version}`, license: manifest.license }
  const others = components.map((component) => ({
    ...describePackage(`SPDXRef-${component.purl.replaceAll(/[^A-Za-z0-9.]+/g, '-')}`, component),
    comment: `In ${component.usedIn}.`,
  }))
  const relate = (spdxElementId: string, relationshipType: string, relatedSpdxElement: string): object => ({
    spdxElementId,
    relationshipType,
    relatedSpdxElement,
  })
  const document = {
    spdxVersion: 'SPDX-2.3',
    dataLicense: 'CC0-1.0',
    SPDXID: 'SPDXRef-DOCUMENT',
    name: `tenantry-${version}`,
    documentNamespace: `${url}/spdx/${version}/${parseImage(image).digest.replace(':', '-')}`,
    creationInfo: {
      created: new Date(created * 1000).toISOString().replace('.000', ''),
      creators: [`Tool: tenantry-release-${version}`],
    },
    packages: [{ ...describePackage(OWN_ID, own), downloadLocation: `${url}/releases/tag/v${version}` }, ...others],
    relationships: [
      relate('SPDXRef-DOCUMENT', 'DESCRIBES', OWN_ID),
      ...others.map(({ SPDXID }) => relate(OWN_ID, 'CONTAINS', SPDXID)),
    ],
  }
  return `${JSON.stringify(document, null, 2)}\n`
}

function describePackage(
  SPDXID: string,
  { name, version, purl, license = 'NOASSERTION' }: Omit<Component, 'usedIn' | 'notice'>,
): { readonly SPDXID: string; readonly [field: string]: unknown } {
  return {
    SPDXID,
    name,
    versionInfo: version,
    downloadLocation: 'NOASSERTION',
    filesAnalyzed: false,
    licenseDeclared: license,
    externalRefs: [{ referenceCategory: 'PACKAGE-MANAGER', referenceType: 'purl', referenceLocator: purl }],
  }
}

export function formatNotices(components: readonly Component[]): string {
  const rule = '='.repeat(80)
  const sections = [...Map.groupBy(components, ({ notice }) => notice)].map(([notice, users]) => {
    const titles = users.map(({ name, version, usedIn }) => `${name} ${version}, in ${usedIn}`)
    return `${rule}\n${titles.join('\n')}\n${rule}\n\n${notice.trim()}\n`
  })
  const head = `Tenantry's releases contain the software below. Its API types are generated from the Kubernetes Go modules,
Copyright The Kubernetes Authors, under the Apache License 2.0 in the file LICENSE.\n`
  return [head, ...sections].join('\n')
}
