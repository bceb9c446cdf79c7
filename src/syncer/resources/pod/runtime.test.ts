import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tenantPod, tenantView } from '../../fixture.ts'
import { resolveRuntimeClass, checkRuntimeClass } from './runtime.ts'

const view = tenantView({
  runtimes: [
    { name: 'gvisor', handler: 'runsc' },
    { name: 'kata', handler: 'kata-qemu' },
  ],
  handlers: { gvisor: 'runc', mine: 'kata-qemu', plain: 'runc' },
})
const of = (runtimeClassName?: string) => tenantPod(runtimeClassName === undefined ? {} : { runtimeClassName })

test('resolveRuntimeClass maps a tenant class to the allowed class with its handler', () => {
  assert.equal(resolveRuntimeClass(of(), view), undefined)
  assert.equal(checkRuntimeClass(of(), view), undefined)
  assert.equal(resolveRuntimeClass(of('kata'), view)!.name, 'kata')
  assert.equal(resolveRuntimeClass(of('mine'), view)!.name, 'kata')
})

test('resolveRuntimeClass prefers an allowed class to a tenant class of the same name', () => {
  assert.equal(resolveRuntimeClass(of('gvisor'), view)!.name, 'gvisor')
})

test('checkRuntimeClass names a handler that is not allowed', () => {
  assert.equal(resolveRuntimeClass(of('plain'), view), undefined)
  assert.equal(
    checkRuntimeClass(of('plain'), view),
    'spec.runtimeClassName is plain with the handler runc, which the host administrator does not allow; allowed: gvisor (runsc), kata (kata-qemu)',
  )
  assert.match(
    checkRuntimeClass(of('gone'), tenantView())!,
    /is gone, which the host administrator does not allow; none is allowed$/,
  )
})
