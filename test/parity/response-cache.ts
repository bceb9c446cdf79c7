/** Caches kube-apiserver's responses outside the source tree, so that repeated parity runs need not start it. */
import { createHash } from 'node:crypto'
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'
import { KUBERNETES_VERSION } from '../support/kubernetes.ts'
import type { CaseResponse, Case, Fixture } from './case.ts'

/** Keyed by a digest of the request and of the normalization. */
export class ResponseCache {
  readonly #file = join(
    process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'),
    'tenantry',
    'parity',
    `${KUBERNETES_VERSION}.jsonl`,
  )
  readonly #known = new Map<string, CaseResponse[]>()
  readonly #normaliserSource = readFileSync(join(import.meta.dirname, 'normalise.ts'), 'utf8')
  readonly #fixtures = new Map<string, Fixture>()
  #changed = false

  constructor(fixtures: readonly Fixture[]) {
    for (const fixture of fixtures) this.#fixtures.set(fixture.name, fixture)
  }

  read(): void {
    let text: string
    try {
      text = readFileSync(this.#file, 'utf8')
    } catch {
      return
    }
    for (const line of text.split('\n')) {
      if (line === '') continue
      const [key, responses] = JSON.parse(line) as [string, CaseResponse[]]
      this.#known.set(key, responses)
    }
  }

  get(testCase: Case): CaseResponse[] | undefined {
    return this.#known.get(this.#key(testCase))
  }

  set(testCase: Case, responses: CaseResponse[]): void {
    this.#known.set(this.#key(testCase), responses)
    this.#changed = true
  }

  write(): void {
    if (!this.#changed) return
    // Entries from other runs are kept.
    const own = [...this.#known]
    this.read()
    for (const [key, responses] of own) this.#known.set(key, responses)
    mkdirSync(dirname(this.#file), { recursive: true })
    const partial = `${this.#file}.${process.pid}`
    writeFileSync(partial, [...this.#known].map((entry) => `${JSON.stringify(entry)}\n`).join(''))
    renameSync(partial, this.#file)
  }

  #key(testCase: Case): string {
    const fixture = testCase.fixture === undefined ? undefined : this.#fixtures.get(testCase.fixture)
    return createHash('sha1')
      .update(JSON.stringify([this.#normaliserSource, fixture, testCase.id, testCase.steps]))
      .digest('base64url')
  }
}
