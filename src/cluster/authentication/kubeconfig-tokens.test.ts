import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { checkKubeconfigToken, renewTokens } from './kubeconfig-tokens.ts'

const { identity } = JSON.parse(readFileSync(new URL('../pki/testdata/renewed.json', import.meta.url), 'utf8'))
const GRANT = { secret: 'argocd/a', clusterRole: 'view', serviceAccount: { namespace: 'shop', name: 'ci' } }
/** Issued for GRANT at NOW. Secrets on hosts hold this format. */
const STORED = 'tenantry1_ac6e7b9c33bf7f19_2179970788_a098e13c9746ce77cd30d73a9ce9e861a2c0d449e287b1e394cc605de96d9d5f'
const NOW = Date.UTC(2039, 0)
const EXPIRED = Date.UTC(2039, 2)
const USER = 'system:serviceaccount:shop:ci'
const check = (token: string, now = NOW, grants = [GRANT]) =>
  checkKubeconfigToken(token, { identity, grants }, now).user?.name

test('checkKubeconfigToken accepts a stored limited token only unchanged, in time and with its grant', () => {
  assert.equal(check(STORED), USER)
  assert.equal(check(STORED, EXPIRED), undefined)
  assert.equal(check(STORED, NOW, [{ ...GRANT, clusterRole: 'cluster-admin' }]), undefined)
  const [prefix, id, expiry, mac] = STORED.split('_')
  for (const middle of [`admin_${expiry}`, 'admin_0', `${id}_9${expiry}`, `${id}_0${expiry}`])
    assert.equal(check(`${prefix}_${middle}_${mac}`), undefined)
})

test('renewTokens renews a token only in the Secret of its grant', () => {
  assert.equal(check(renewTokens(STORED, GRANT.secret, identity.admin.key, EXPIRED), EXPIRED), USER)
  assert.equal(renewTokens(STORED, 'other/copy', identity.admin.key, EXPIRED), STORED)
})
