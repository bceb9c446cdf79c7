/** The VirtualClusterClass CRD. The schema of `defaults` is derived from that of a VirtualCluster's spec. */
import type { KubeObject } from '../../machinery/object.ts'
import { RULE_TYPES } from '../../syncer/policy/rule-validation.ts'
import { DEFAULT_CLASS_ANNOTATION } from './class.ts'
import { REVISION_ANNOTATIONS } from './crd-revision.ts'
import { conditionsSchema } from './crd.ts'
import { EXPOSE_METHODS, SPEC_FIELDS, type FieldSchema } from './effective-spec.ts'
import { listFields } from './fields.ts'

const QUANTITY_PATTERN = '^[+]?([0-9]+([.][0-9]*)?|[.][0-9]+)([numkMGTPE]|[KMGTPE]i|[eE][-+]?[0-9]+)?$'

/** Drops defaults, which would count as values of the class, and transition rules, because a class may change any field. */
function toClassSchema(schema: FieldSchema): FieldSchema {
  const { default: _, 'x-kubernetes-validations': all = [], ...rest } = schema
  const { properties, items, additionalProperties } = schema
  const validations = all.filter(({ rule }) => !rule.includes('oldSelf'))
  // Quantities are the only values of a map that have no type.
  const holdsQuantities = additionalProperties?.['not'] !== undefined
  return {
    ...rest,
    ...(validations.length > 0 && { 'x-kubernetes-validations': validations }),
    ...(properties && { properties: mapFields(properties) }),
    ...(items && { items: toClassSchema(items) }),
    ...(holdsQuantities && { additionalProperties: { ...additionalProperties, pattern: QUANTITY_PATTERN } }),
  }
}

function mapFields(fields: Readonly<Record<string, FieldSchema>>): Record<string, FieldSchema> {
  return Object.fromEntries(Object.entries(fields).map(([name, schema]) => [name, toClassSchema(schema)]))
}

const RULE_SCHEMAS: Readonly<Record<string, object>> = {
  strings: { type: 'array', items: { type: 'string' } },
  ranges: { type: 'array', items: { type: 'string', format: 'cidr' } },
  boolean: { type: 'boolean' },
  string: { type: 'string' },
}

/** Unknown rules are kept, so that they are reported instead of pruned. The manager validates the structured ones. */
const rules = {
  type: 'object',
  'x-kubernetes-preserve-unknown-fields': true,
  description:
    "Host rules in the format of the manager's --rules. Each replaces the manager's rule of the same name, and spec.rules of a VirtualCluster replaces it in turn.",
  properties: Object.fromEntries(
    Object.entries(RULE_TYPES).flatMap(([name, type]) =>
      typeof type === 'string' && type in RULE_SCHEMAS ? [[name, RULE_SCHEMAS[type]]] : [],
    ),
  ),
}

const ownOnly = listFields('class', 'never')
const inheritable = Object.fromEntries(Object.entries(SPEC_FIELDS).filter(([field]) => !ownOnly.includes(field)))
const countMethods = EXPOSE_METHODS.map((method) => `(has(self.expose.${method}) ? 1 : 0)`).join(' + ')

const defaults = {
  type: 'object',
  description: 'Values for the fields that a VirtualCluster does not set: any field of its spec except className.',
  properties: mapFields(inheritable),
  'x-kubernetes-validations': [
    {
      rule: '!has(self.authentication) || !has(self.authenticationFrom)',
      fieldPath: '.authenticationFrom',
      message: 'is mutually exclusive with authentication; remove one of them',
    },
    {
      rule: "!has(self.isolation) || !has(self.nodes) || self.nodes != 'own'",
      fieldPath: '.isolation',
      message: 'applies only to pods on the host and cannot be used with nodes: own; remove it',
    },
    {
      rule: `!has(self.expose) || ${countMethods} <= 1`,
      fieldPath: '.expose',
      message: `${EXPOSE_METHODS.join(', ')} are mutually exclusive; set only one`,
    },
  ],
}

const labelValue = { type: 'string', maxLength: 63, pattern: '^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$' }

const namespaceSelector = {
  type: 'object',
  description: 'A label selector for the namespaces whose virtual clusters may use the class. Defaults to all.',
  'x-kubernetes-map-type': 'atomic',
  properties: {
    matchLabels: { type: 'object', additionalProperties: labelValue, description: 'Labels that must all match.' },
    matchExpressions: {
      type: 'array',
      maxItems: 64,
      description: 'Requirements that must all hold.',
      items: {
        type: 'object',
        required: ['key', 'operator'],
        properties: {
          key: { type: 'string', description: 'The key of the label.' },
          operator: { type: 'string', enum: ['In', 'NotIn', 'Exists', 'DoesNotExist'], description: 'The operator.' },
          values: { type: 'array', items: labelValue, description: 'The values for In and NotIn.' },
        },
        'x-kubernetes-validations': [
          {
            rule: "(self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)",
            fieldPath: '.values',
            message: 'must be set for the operators In and NotIn, and only for them',
          },
        ],
      },
    },
  },
}

export const virtualClusterClassCrd: KubeObject = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'virtualclusterclasses.tenantry.dev', annotations: REVISION_ANNOTATIONS },
  spec: {
    group: 'tenantry.dev',
    scope: 'Cluster',
    names: {
      kind: 'VirtualClusterClass',
      listKind: 'VirtualClusterClassList',
      plural: 'virtualclusterclasses',
      singular: 'virtualclusterclass',
      shortNames: ['vcc'],
    },
    versions: [
      {
        name: 'v1alpha1',
        served: true,
        storage: true,
        subresources: { status: {} },
        additionalPrinterColumns: [
          { name: 'Ready', type: 'string', jsonPath: '.status.conditions[?(@.type=="Ready")].status' },
          { name: 'Reason', type: 'string', jsonPath: '.status.conditions[?(@.type=="Ready")].reason' },
          {
            name: 'Default',
            type: 'string',
            jsonPath: `.metadata.annotations.${DEFAULT_CLASS_ANNOTATION.replaceAll('.', '\\.')}`,
          },
          { name: 'Clusters', type: 'integer', jsonPath: '.status.virtualClusters' },
          { name: 'Behind', type: 'integer', jsonPath: '.status.virtualClustersBehind' },
          { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
        ],
        schema: {
          openAPIV3Schema: {
            type: 'object',
            description: 'Defaults and host rules for the virtual clusters that name the class in spec.className.',
            properties: {
              apiVersion: { type: 'string' },
              kind: { type: 'string' },
              metadata: { type: 'object' },
              spec: {
                type: 'object',
                default: {},
                description: 'What the class grants, and where it may be used.',
                properties: { namespaceSelector, defaults, rules },
              },
              status: {
                type: 'object',
                description: 'The observed state of the class.',
                properties: {
                  virtualClusters: {
                    type: 'integer',
                    format: 'int32',
                    description: 'The number of virtual clusters that use the class.',
                  },
                  virtualClustersBehind: {
                    type: 'integer',
                    format: 'int32',
                    description:
                      'How many of them have not taken the current generation as a whole. Their conditions ClassApplied and Ready give the cause.',
                  },
                  observedGeneration: { type: 'integer', format: 'int64' },
                  conditions: conditionsSchema,
                },
              },
            },
          },
        },
      },
    ],
  },
}
