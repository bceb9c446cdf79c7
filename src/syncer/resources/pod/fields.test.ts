import { fieldsSuite } from '../../policy/fields.suite.ts'
import { tenantPod, tenantView } from '../../fixture.ts'
import { pods } from './pod.ts'
import { POD_FIELDS } from './fields.ts'

const view = tenantView({ namespaces: { one: { key: 'sample' }, two: { sample: 'one' } } })

fieldsSuite({
  fields: POD_FIELDS,
  type: 'io.k8s.api.core.v1.PodSpec',
  // Ephemeral containers are only added to an existing host pod. It has a node, so its claim names are not checked.
  translate(spec) {
    const pod = tenantPod(spec)
    pod.metadata.labels = { sample: 'sample' }
    const translation = pods.toHost(pod, view, { ...pod, spec: { ...pod['spec'], nodeName: 'node-0' } })
    return 'object' in translation ? translation.object['spec'] : translation
  },
  samples: {
    'SeccompProfile.type': ['Localhost', 'RuntimeDefault'],
    'SeccompProfile+': { localhostProfile: 'one' },
    'AppArmorProfile.type': ['Localhost', 'RuntimeDefault'],
    'AppArmorProfile+': { localhostProfile: 'one' },
    'PodAffinityTerm+': { labelSelector: {} },
    'TopologySpreadConstraint+': { labelSelector: {} },
    'LabelSelectorRequirement.operator': ['In', 'NotIn'],
    'LabelSelectorRequirement.values': [['one'], ['other']],
    'LabelSelectorRequirement+': { values: ['one'] },
  },
})
