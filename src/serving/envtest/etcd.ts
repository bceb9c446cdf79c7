/**
 * The program that envtest starts as etcd. It passes envtest's health check and names its data directory, where the API
 * server keeps its store. The data therefore lives as long as that of etcd would.
 */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { resolve } from 'node:path'
import { CliError, exitCodes } from '../../operations/errors.ts'

const DATA_DIR_PATH = '/tenantry/data-dir'

/** Serves until `ended` resolves. The other flags of etcd tune a database that does not exist here. @throws CliError */
export async function serveEtcd(args: readonly string[], ended: Promise<void>): Promise<void> {
  const readFlag = (name: string): string => {
    const flag = args.findLast((arg) => arg.startsWith(`--${name}=`))
    if (flag === undefined) throw new CliError(`etcd: --${name}=VALUE is required`, exitCodes.usage)
    return flag.slice(flag.indexOf('=') + 1)
  }
  const { hostname, port } = new URL(readFlag('listen-client-urls'))
  const bodies = new Map([
    ['/health', '{"health":"true"}'],
    [DATA_DIR_PATH, resolve(readFlag('data-dir'))],
  ])
  const server = createServer(({ url = '' }, response) => {
    response.writeHead(bodies.has(url) ? 200 : 404).end(bodies.get(url) ?? 'Tenantry does not serve the API of etcd')
  })
  await once(server.listen(Number(port), hostname.replace(/^\[|\]$/g, '')), 'listening')
  await ended
  server.close().closeAllConnections()
}

/** @throws CliError if the server at the URL is not the one above */
export async function fetchDataDir(url: string): Promise<string> {
  const response = await fetch(`${url.replace(/\/$/, '')}${DATA_DIR_PATH}`).catch(() => undefined)
  if (response?.ok === true) return response.text()
  throw new CliError(
    `kube-apiserver: --etcd-servers: ${url} is not the etcd of "tenantry envtest"`,
    exitCodes.usage,
    'Take both programs from the folder that "tenantry envtest" prints.',
  )
}
