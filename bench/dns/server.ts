/** Runs a DNS server and its API server in one process, as the manager does, and prints the DNS port. */
import { createZoneCluster } from '../../src/dns/fixture.ts'
import { NameServers } from '../../src/dns/name-servers.ts'
import { fill } from './cluster.ts'

const cluster = await createZoneCluster()
await fill(cluster.open())
const all = new NameServers({
  resolvers: [],
  rate: Infinity,
  log: { warn: (text) => process.stderr.write(`${text}\n`) },
})
const server = all.add({ id: 'a', open: cluster.open })
process.stdout.write(`${await server.listen()}\n`)
process.stdin.on('end', () => process.exit()).resume()
