/** Lists the parts of a Kubernetes release that need a decision, from the sources of its Go modules. */
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { load } from 'js-yaml'
import { buildTable, WHOLE_API } from '../generate/build.ts'
import type { Modules } from '../generate/modules.ts'
import { nameResource, shortenType, type Section } from './decisions.ts'

/** Each section has the state of its items by name. */
export interface Release extends Readonly<Record<Section, ReadonlyMap<string, string>>> {
  readonly conformanceTests: readonly string[]
  readonly resources: readonly string[]
  /** The feature gates of each `TYPE.FIELD`. */
  readonly fields: ReadonlyMap<string, readonly string[]>
}

interface Gate {
  readonly name: string
  readonly versionedSpecs: readonly {
    default: boolean
    preRelease: string
    version: string
    minCompatibilityVersion?: string
  }[]
}

const read = (...path: string[]): string => readFileSync(join(...path), 'utf8')
const toState = (isOn: boolean): string => (isOn ? 'on' : 'off')
const minorOf = (version: string): number => Number(version.split('.')[1])

/** @throws Error if a list is empty, which means that upstream has moved or reformatted its source */
export function readRelease(modules: Modules): Release {
  const { types, resources, gates } = buildTable(modules, WHOLE_API)
  const tests = load(read(modules.kubernetes, 'test/conformance/testdata/conformance.yaml')) as { codename: string }[]
  const release: Release = {
    featureGates: readFeatureGates(modules),
    podSecurity: hashPodSecurity(modules),
    admissionPlugins: readAdmissionPlugins(modules),
    controllers: readControllers(modules),
    conformanceTests: tests.map(({ codename }) => codename),
    resources: resources.flatMap(({ group, version, resource, subresources }) =>
      [resource, ...subresources.map(({ name }) => `${resource}/${name}`)].map((one) =>
        nameResource(group, version, one),
      ),
    ),
    fields: new Map(
      types.flatMap((type) =>
        type.fields.map(({ name }) => [`${shortenType(type.name)}.${name}`, gates.get(`${type.name}.${name}`) ?? []]),
      ),
    ),
  }
  for (const [section, items] of Object.entries(release))
    if ([...(items as Iterable<unknown>)].length === 0)
      throw new Error(`found no ${section} in Kubernetes ${modules.version}; adapt scripts/upstream/release.ts`)
  return release
}

/** The state is the stage and the default, such as `Beta on`. */
function readFeatureGates({ kubernetes, version }: Modules): Map<string, string> {
  const gates = load(read(kubernetes, 'test/compatibility_lifecycle/reference/versioned_feature_list.yaml')) as Gate[]
  const minor = minorOf(version)
  return new Map(
    gates.flatMap(({ name, versionedSpecs }) => {
      // A state can wait for a later release, or for a server that need not be compatible with the previous one.
      const spec = versionedSpecs.findLast(
        (one) => minorOf(one.version) <= minor && minorOf(one.minCompatibilityVersion ?? '1.0') < minor,
      )
      return spec === undefined ? [] : [[name, `${spec.preRelease} ${toState(spec.default)}`]]
    }),
  )
}

/** The state is a hash of the source, because a check gains rules without a gate. The checks' shared code counts too. */
function hashPodSecurity({ podSecurity }: Modules): Map<string, string> {
  const files = readdirSync(join(podSecurity, 'policy')).filter((file) => /(?<!_test|^doc)\.go$/.test(file))
  const hash = (file: string): string =>
    createHash('sha256')
      .update(read(podSecurity, 'policy', file))
      .digest('hex')
  return new Map(files.map((file) => [file.slice(0, -'.go'.length), `sha256:${hash(file).slice(0, 12)}`]))
}

function readAdmissionPlugins({ kubernetes }: Modules): Map<string, string> {
  const source = read(kubernetes, 'pkg/kubeapiserver/options/plugins.go')
  const all = /AllOrderedPlugins = \[\]string\{(.*?)\n\}/s.exec(source)?.[1] ?? ''
  const defaults = /defaultOnPlugins := sets\.New\((.*?)\n\t\)/s.exec(source)?.[1] ?? ''
  return new Map(
    [...all.matchAll(/^\t([\w.]+),(?:[ \t]*\/\/ (\w+))?/gm)].map(([, constant, name]) => [
      name ?? constant!,
      toState(defaults.includes(`\t${constant!},`)),
    ]),
  )
}

function readControllers({ kubernetes }: Modules): Map<string, string> {
  const folder = join(kubernetes, 'cmd/kube-controller-manager')
  const descriptors = readdirSync(join(folder, 'app'))
    .filter((file) => /(?<!_test)\.go$/.test(file))
    .flatMap((file) => read(folder, 'app', file).split('\nfunc '))
  const disabled = descriptors.filter((source) => /isDisabledByDefault: +true/.test(source))
  return new Map(
    [...read(folder, 'names/controller_names.go').matchAll(/^\t(\w+) += "(.+)"/gm)].map(([, constant, name]) => [
      name!,
      toState(!disabled.some((source) => source.includes(`names.${constant!},`))),
    ]),
  )
}
