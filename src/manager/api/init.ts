/** `spec.init` and `status.init`: the manifests and Helm charts that a virtual cluster starts with. */
import { OBJECT_NAME_SCHEMA, TEXT_SOURCE_PROPERTIES, type TextSource } from './key-reference.ts'

/** YAML or JSON with any number of objects. Exactly one field must be set. */
export interface InitManifest extends TextSource {
  readonly inline?: string
}

export interface InitChart {
  /** The name of the release. */
  readonly name: string
  /** The namespace of the release, which is created. @default 'default' */
  readonly namespace?: string
  /** A name in `repo`, an `oci://` reference, or the URL of a packaged chart. */
  readonly chart?: string
  readonly repo?: string
  /** An exact version. @default the newest */
  readonly version?: string
  /** A packaged chart in base64, in place of `chart`. */
  readonly archive?: string
  /** Values as YAML. They take precedence over `valuesFrom`. */
  readonly values?: string
  readonly valuesFrom?: TextSource
  /** A Secret with the keys `username` and `password` of the repository. */
  readonly credentialsSecret?: string
  /** Skips the verification of the repository's certificate. @default false */
  readonly insecure?: boolean
  /** Waits until the resources of the release are ready. @default false */
  readonly wait?: boolean
  /** @default '5m' */
  readonly timeout?: string
}

export interface InitSpec {
  readonly manifests?: readonly InitManifest[]
  readonly charts?: readonly InitChart[]
  /** The image of the Job that runs Helm. @default docker.io/alpine/helm */
  readonly helmImage?: string
}

export interface InitStatus {
  /** Identifies the content that was last applied completely. */
  readonly digest: string
}

export const DEFAULT_HELM_IMAGE = 'docker.io/alpine/helm:3.19.0'
export const DEFAULT_CHART_TIMEOUT = '5m'
export const MAX_INIT_ENTRIES = 16
/** For the ConfigMaps and Secrets of one spec. Their texts, the encoded manifests and a job must fit into 128 MiB. */
export const MAX_REFERENCED_BYTES = 8 << 20
export const REFERENCES_TOO_LARGE = `spec.init refers to ConfigMaps and Secrets with more than ${MAX_REFERENCED_BYTES >> 20} MiB; use fewer or smaller objects`

const text = (description: string, more: object = {}) => ({ type: 'string', description, ...more })
const LABEL_PATTERN = '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$'
/** Neither an option of Helm, nor a local path, nor a variable of a container. */
const URL_PATTERN = '://[a-zA-Z0-9[][^ $@]*'
const ONE_FIELD = { type: 'object', minProperties: 1, maxProperties: 1 }

const chart = {
  type: 'object',
  required: ['name'],
  properties: {
    name: text('The name of the release.', { maxLength: 53, pattern: LABEL_PATTERN }),
    namespace: text('The namespace of the release, which is created. Defaults to default.', {
      maxLength: 63,
      pattern: LABEL_PATTERN,
    }),
    chart: text('The name of a chart in repo, an oci:// reference, or the URL of a packaged chart.', {
      maxLength: 1024,
      pattern: `^([a-zA-Z0-9][-_.a-zA-Z0-9]*|(https?|oci)${URL_PATTERN})$`,
    }),
    repo: text('The URL of a chart repository.', { maxLength: 1024, pattern: `^https?${URL_PATTERN}$` }),
    version: text('The exact version of the chart. Required for oci://. In a repository, defaults to the newest.', {
      maxLength: 128,
      pattern: '^v?[0-9]+[.][0-9]+[.][0-9]+([-+][-+.a-zA-Z0-9]+)?$',
    }),
    archive: text('A packaged chart (.tgz) in base64, in place of chart.', { format: 'byte' }),
    values: text('Values as YAML text. They take precedence over valuesFrom.'),
    valuesFrom: { ...ONE_FIELD, description: 'A reference to values as YAML.', properties: TEXT_SOURCE_PROPERTIES },
    credentialsSecret: {
      ...OBJECT_NAME_SCHEMA,
      description: 'A Secret in this namespace with the keys username and password of the repository.',
    },
    insecure: { type: 'boolean', description: "Skips the verification of the repository's certificate." },
    wait: { type: 'boolean', description: 'Waits until the resources of the release are ready.' },
    timeout: text(`How long Helm waits for hooks and resources, at most 1h. Defaults to ${DEFAULT_CHART_TIMEOUT}.`, {
      maxLength: 32,
    }),
  },
}

export const INIT_SCHEMA = {
  type: 'object',
  description:
    'Manifests and Helm charts that are applied before the virtual cluster is Ready, and again when their content changes.',
  properties: {
    manifests: {
      type: 'array',
      maxItems: MAX_INIT_ENTRIES,
      description: 'Objects to apply. A reference requires the permission to get its ConfigMap or Secret.',
      items: {
        ...ONE_FIELD,
        properties: { inline: text('YAML or JSON with any number of objects.'), ...TEXT_SOURCE_PROPERTIES },
      },
    },
    charts: { type: 'array', maxItems: MAX_INIT_ENTRIES, description: 'Helm releases, in order.', items: chart },
    helmImage: text(`The image of the Job that runs Helm. Defaults to ${DEFAULT_HELM_IMAGE}.`, {
      minLength: 1,
      maxLength: 512,
    }),
  },
}

export const INIT_STATUS_SCHEMA = {
  type: 'object',
  description: 'Set once spec.init has been applied.',
  required: ['digest'],
  properties: { digest: text('Identifies the content that was last applied completely.') },
}
