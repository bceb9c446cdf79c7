/** Backup files below a prefix of an S3 bucket. */
import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import type { BackupDirectory } from './contract.ts'
import { readText, S3Client, S3Error, type S3ClientOptions } from './s3-client.ts'

/** A page has at most 1,000 keys. */
const MAX_PAGE_BYTES = 2 << 20
const MAX_PAGES = 20

const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" }

function readElements(xml: string, name: string): string[] {
  return [...xml.matchAll(new RegExp(`<${name}>([^<]*)</${name}>`, 'g'))].map(([, text]) =>
    text!.replaceAll(/&(\w+);/g, (entity, key: string) => (Object.hasOwn(ENTITIES, key) ? ENTITIES[key]! : entity)),
  )
}

export class S3Directory implements BackupDirectory {
  readonly #client: S3Client
  readonly #options: S3ClientOptions
  /** Empty, or ends with a slash. */
  readonly #prefix: string

  constructor(options: S3ClientOptions, path: string) {
    this.#client = new S3Client(options)
    this.#options = options
    this.#prefix = path
      .split('/')
      .flatMap((segment) => (segment === '' ? [] : [`${segment}/`]))
      .join('')
  }

  locate(name: string): string {
    return `s3://${this.#options.bucket}/${this.#prefix}${name}`
  }

  list(): Promise<string[]> {
    return this.#list('Key', /^([^/]+)$/)
  }

  listDirectories(): Promise<string[]> {
    return this.#list('Prefix', /^([^/]+)\/$/)
  }

  open(name: string): BackupDirectory {
    return new S3Directory(this.#options, this.#prefix + name)
  }

  /** @param pattern captures the name in what follows this directory's prefix */
  async #list(element: 'Key' | 'Prefix', pattern: RegExp): Promise<string[]> {
    const prefix = this.#prefix
    let names: string[] = []
    let token: string | undefined
    for (let page = 0; page < MAX_PAGES; page++) {
      const query = { 'list-type': '2', delimiter: '/', prefix, ...(token && { 'continuation-token': token }) }
      const xml = await readText(await this.#client.send({ method: 'GET', key: '', query }), MAX_PAGE_BYTES)
      if (!xml.includes('<ListBucketResult')) throw new Error('the endpoint did not return an S3 listing')
      const keys = readElements(xml, element).filter((key) => key.startsWith(prefix))
      names = names.concat(keys.flatMap((key) => pattern.exec(key.slice(prefix.length))?.[1] ?? []))
      token = readElements(xml, 'NextContinuationToken')[0]
      if (!token) return names
    }
    throw new Error(`${this.locate('')} has too many files to list`)
  }

  async write(name: string, source: string): Promise<void> {
    const hash = createHash('sha256')
    const md5 = createHash('md5')
    let sizeBytes = 0
    for await (const chunk of createReadStream(source) as AsyncIterable<Buffer>) {
      hash.update(chunk)
      md5.update(chunk)
      sizeBytes += chunk.length
    }
    const body = {
      sizeBytes,
      sha256: hash.digest('hex'),
      md5: md5.digest('base64'),
      open: () => createReadStream(source),
    }
    const response = await this.#client.send({ method: 'PUT', key: this.#prefix + name, body })
    response.destroy()
    // Some web servers answer every request with 200.
    if (response.headers.etag === undefined) throw new Error('the endpoint did not confirm the upload with an ETag')
  }

  read(name: string): Promise<AsyncIterable<Uint8Array>> {
    return this.#client.send({ method: 'GET', key: this.#prefix + name })
  }

  async remove(name: string): Promise<void> {
    try {
      const response = await this.#client.send({ method: 'DELETE', key: this.#prefix + name })
      response.destroy()
    } catch (error) {
      if (!(error instanceof S3Error) || error.status !== 404) throw error
    }
  }
}
