/** An idle dedicated cluster of a replica. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { eventually } from '../support/eventually.ts'
import { PostgresServer, skipWithoutPostgres } from '../support/postgres.ts'
import { fastForward, injectClock } from '../support/process-clock.ts'
import { findChildByTitle } from '../support/process-title.ts'
import { ReplicaSet } from '../support/replicas.ts'
import { send } from '../support/sleep.ts'

const MAPS = '/api/v1/namespaces/default/configmaps'
const [FIRST, SECOND] = ['127.0.0.2', '127.0.0.3']

test(
  'a request through another replica starts the process of an idle dedicated cluster',
  { skip: skipWithoutPostgres() },
  async () => {
    await using server = await PostgresServer.start()
    await using set = await ReplicaSet.create(server, '--lease-duration 600')
    injectClock(set.cli)
    const other = await set.start(2)
    const holder = await set.start(3)
    const replicas = [other.child, holder.child]
    await fastForward(replicas, set.balanced(2))
    const name = await set.findName(SECOND, 'idle')
    await set.host.create(name, { spec: { engine: 'dedicated' } })
    await set.host.phase(name, 'Running')
    const admin = parseKubeconfig(await set.readKubeconfig(name, FIRST))
    assert.equal((await send(admin, MAPS, { metadata: { name: 'kept' } })).code, 201)

    const hasProcess = () => findChildByTitle(`tenantry cluster tenantry/${name}`, holder.child.pid) !== undefined
    assert.equal(hasProcess(), true)
    await fastForward(
      replicas,
      eventually('the process has ended', () => !hasProcess()),
    )
    assert.equal((await send(admin, `${MAPS}/kept`)).code, 200)
    assert.equal(hasProcess(), true)
  },
)
