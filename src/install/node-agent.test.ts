import assert from 'node:assert/strict'
import { test } from 'node:test'
import { renderObjects } from './objects.ts'
import { resolveOptions } from './values.ts'

function findObject(kind: string, minor: number) {
  const place = { namespace: 'tenantry', version: '1.0.0', minor, serves: () => false }
  return renderObjects(resolveOptions({ nodeServices: { enabled: true } }), place).find((one) => one.kind === kind)!
}

test("a ResourceQuota covers the node agent's priority class, as GKE requires", () => {
  const { priorityClassName } = findObject('DaemonSet', 37)['spec'].template.spec
  assert.deepEqual(findObject('ResourceQuota', 37)['spec'].scopeSelector.matchExpressions, [
    { scopeName: 'PriorityClass', operator: 'In', values: [priorityClassName] },
  ])
})

test('the node agent names its AppArmor profile by annotation before Kubernetes 1.30, and by field from then on', () => {
  const profiles = (minor: number) => {
    const { metadata, spec } = findObject('DaemonSet', minor)['spec'].template
    const [{ name, securityContext }] = spec.containers
    return [
      metadata.annotations?.[`container.apparmor.security.beta.kubernetes.io/${name}`],
      securityContext.appArmorProfile,
    ]
  }
  assert.deepEqual(profiles(29), ['unconfined', undefined])
  assert.deepEqual(profiles(30), [undefined, { type: 'Unconfined' }])
})
