import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DatabaseUrlError, parseDatabaseUrl } from './url.ts'

test('parseDatabaseUrl verifies a remote server unless sslmode says otherwise', () => {
  const parse = (rest: string, ca?: string) => {
    const { tls, isUnverified } = parseDatabaseUrl(`postgres://user:secret@${rest}\n`, ca)
    return [typeof tls === 'object' ? tls.rejectUnauthorized : tls, isUnverified]
  }
  assert.deepEqual(parse('db.example/tenantry'), [true, false])
  assert.deepEqual(parse('127.0.0.1,db.example/tenantry'), [true, false])
  assert.deepEqual(parse('127.0.0.1/tenantry?host=db.example'), [true, false])
  assert.deepEqual(parse('localhost/tenantry?hostaddr=192.0.2.1'), [true, false])
  assert.deepEqual(parse('127.0.0.1.example/tenantry'), [true, false])
  assert.deepEqual(parse('db.example/tenantry?sslmode=require', 'CA'), [true, false])
  assert.deepEqual(parse('db.example/tenantry?sslmode=require'), [false, true])
  assert.deepEqual(parse('db.example/tenantry?sslmode=prefer'), ['prefer', true])
  assert.deepEqual(parse('db.example/tenantry?sslmode=disable'), [false, true])
  assert.deepEqual(parse('[::1]:5432/tenantry'), [false, false])
  assert.deepEqual(parse('/tenantry?host=/run/postgresql'), [false, false])
  assert.deepEqual(parse('localhost/tenantry', 'CA'), [true, false])
  assert.deepEqual(parse('db.example/tenantry?sslrootcert=system'), [true, false])
  assert.deepEqual(parse('db.example/tenantry?sslmode=verify-ca&sslrootcert=ca.pem'), [true, false])
  assert.deepEqual(parse('db.example/tenantry?sslmode=require&sslrootcert=', ''), [false, true])
  assert.deepEqual(parse('db.example/tenantry?sslmode=disable&sslmode=verify-full'), [true, false])
  assert.deepEqual(parse('/tenantry?host=localhost&host=db.example'), [true, false])
})

test('parseDatabaseUrl rejects an sslmode that is too weak for the other parameters', () => {
  for (const query of [
    'sslmode=verify-ca',
    'sslmode=verify-ca&sslrootcert=',
    'sslmode=verify-ca&sslrootcert=ca.pem&sslrootcert=system',
    'sslmode=prefer&sslnegotiation=direct',
    ...['disable', 'allow', 'prefer', 'require', 'verify-ca'].map((mode) => `sslmode=${mode}&sslrootcert=system`),
  ])
    for (const ca of [undefined, ''])
      assert.throws(() => parseDatabaseUrl(`postgres://db.example/db?${query}`, ca), /use sslmode=verify-full/, query)
})

test('parseDatabaseUrl keeps the password out of labels and errors', () => {
  assert.equal(parseDatabaseUrl('postgresql://u:se@cret@a:1,b:2/db?password=secret').label, 'a:1,b:2/db')
  for (const password of ['1?secret', 'x#secret'])
    assert.equal(parseDatabaseUrl(`postgres://user:${password}@db.example/db`).label, 'db.example/db')
  for (const url of [
    'mysql://user:secret@db.example/tenantry',
    'host=db.example password=secret',
    'postgres://user:secret/x@db.example/tenantry',
    'postgres://user:1/x?secret@db.example/tenantry',
    'postgres://db.example/tenantry?scram_client_key=secret',
    'postgres://user:secret',
    'postgres://user:secret@/tenantry',
    'postgres://user:secret@db.example/tenantry?sslmode=secret',
  ])
    assert.throws(
      () => parseDatabaseUrl(url),
      (error) => error instanceof DatabaseUrlError && !error.message.includes('secret'),
      url,
    )
})

test('parseDatabaseUrl pairs hosts, addresses and ports', () => {
  const list = (rest: string) =>
    parseDatabaseUrl(`postgres://${rest}`).servers.map(({ host, address, port }) => [host, address, port].join())
  assert.deepEqual(list('a:1,[::1],%2Frun:3/db'), ['a,,1', '::1,,', '/run,,3'])
  assert.deepEqual(list(':7/db?host=a,::1'), ['a,,7', '::1,,7'])
  assert.deepEqual(list('a,b/db?hostaddr=192.0.2.1,&port=1,2'), ['a,192.0.2.1,1', 'b,,2'])
  assert.throws(() => list('a,b/db?hostaddr=192.0.2.1'), /one entry for each server/)
})

test('parseDatabaseUrl names a parameter whose demand it cannot meet', () => {
  for (const parameter of ['gssencmode=require', 'requirepeer=postgres', 'service=a', 'sslcertmode=require'])
    assert.throws(
      () => parseDatabaseUrl(`postgres://db/db?${parameter}`),
      new RegExp(`${parameter.split('=')[0]}.* URL`),
    )
})
