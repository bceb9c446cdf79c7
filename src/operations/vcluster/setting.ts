/** A value in a vcluster.yaml. Reading it records what became of it, so that a key that nothing reads is noticed. */
import { isObject } from '../../machinery/json-value.ts'
import type { StringMap } from '../../machinery/object.ts'

export type Outcome = 'mapped' | 'unnecessary' | 'unsupported'
export type Path = readonly (string | number)[]

/** What became of a key and everything below it. */
export interface Verdict {
  readonly path: Path
  readonly outcome: Outcome
  /** The equivalent, the reason, or what to use instead. */
  readonly text: string
}

/** The known keys of a structure that is copied as it is. `true` stands for any value, and `[shape]` for a list. */
export type Shape = true | readonly [Shape] | { readonly [key: string]: Shape }

export const LABEL_SELECTOR: Shape = {
  matchLabels: true,
  matchExpressions: [{ key: true, operator: true, values: true }],
}

export function formatPath(path: Path): string {
  const steps = path.map((step) =>
    typeof step === 'string' && /^[\w-]+$/.test(step) ? `.${step}` : `[${JSON.stringify(step)}]`,
  )
  return steps.join('').replace(/^\./, '')
}

export const startsWith = (path: Path, prefix: Path): boolean => prefix.every((step, index) => path[index] === step)

/** Whether a value sets nothing, or turns its feature off. */
export function isOff(value: unknown): boolean {
  if (Array.isArray(value)) return value.length === 0
  if (isObject(value)) return value['enabled'] === false || Object.values(value).every(isOff)
  return !value || value === 'false' || value === 'auto'
}

/** What all settings of one file share. */
export interface Ledger {
  readonly file: unknown
  /** By formatted path. */
  readonly verdicts: Map<string, Verdict>
  /** The paths that a converter has looked up, whether or not the file has them. */
  readonly known: Map<string, Path>
}

/** A reader returns undefined for an absent value, and for a value of the wrong type, which it rejects. */
export class Setting {
  readonly path: Path
  /** Using the value directly records nothing. Null is absent, as in Helm. */
  readonly value: unknown
  readonly #ledger: Ledger
  readonly #equivalent: string

  /** @param equivalent the text for the values that are read through this setting */
  constructor(ledger: Ledger, equivalent: string, path: Path = []) {
    let value = ledger.file
    for (const step of path)
      value =
        typeof value === 'object' && value !== null && Object.hasOwn(value, step) ? Reflect.get(value, step) : null
    this.path = path
    this.value = value ?? undefined
    this.#ledger = ledger
    this.#equivalent = equivalent
  }

  get root(): Setting {
    return new Setting(this.#ledger, this.#equivalent)
  }

  /** The last step of the path. */
  get name(): string {
    return String(this.path.at(-1))
  }

  /** Whether the value, or its key `enabled`, is true. Records nothing. */
  get isOn(): boolean {
    const value = isObject(this.value) ? this.value['enabled'] : this.value
    return value === true || value === 'true'
  }

  /** @param keys separated by dots */
  at(keys: string): Setting {
    const path = [...this.path, ...keys.split('.')]
    this.#ledger.known.set(formatPath(path), path)
    return new Setting(this.#ledger, this.#equivalent, path)
  }

  /** The items of a list or the values of a mapping. */
  children(): Setting[] {
    const { value } = this
    const steps = Array.isArray(value) ? [...value.keys()] : Object.keys(isObject(value) ? value : {})
    return steps.map((step) => new Setting(this.#ledger, this.#equivalent, [...this.path, step]))
  }

  items(): Setting[] {
    return this.#listChildren(Array.isArray(this.value), 'a list')
  }

  entries(): Setting[] {
    return this.#listChildren(isObject(this.value), 'a mapping')
  }

  /** An empty string is absent. */
  text(): string | undefined {
    return this.#read<string>(typeof this.value === 'string', 'a string') || undefined
  }

  /** 0 is absent. */
  integer(): number | undefined {
    return this.#read<number>(Number.isInteger(this.value), 'an integer') || undefined
  }

  /** `auto` is absent. */
  flag(): boolean | undefined {
    const value = this.#read([true, false, 'true', 'false', 'auto'].includes(this.value as string), 'true or false')
    return value === undefined || value === 'auto' ? undefined : this.isOn
  }

  /** An empty list is absent. */
  texts(): string[] | undefined {
    const texts = this.items().flatMap((item) => item.text() ?? [])
    return texts.length === 0 ? undefined : texts
  }

  /** An empty mapping is absent. */
  textMap(): StringMap | undefined {
    const isValid = isObject(this.value) && Object.values(this.value).every((one) => typeof one === 'string')
    const map = this.#read<StringMap>(isValid, 'a mapping of strings; put numbers and booleans in quotes')
    return isOff(Object.keys(map ?? {})) ? undefined : map
  }

  /** Returns the value with the keys that the shape has. Other keys stay unread, and so are rejected. */
  copy(shape: Shape): unknown {
    if (shape === true || this.value === undefined) return this.#read(true, '')
    if (Array.isArray(shape)) return this.items().map((item) => item.copy(shape[0]))
    if (this.entries().length === 0) return {}
    const fields = Object.entries(shape).map(([key, inner]): [string, unknown] => [key, this.at(key).copy(inner)])
    return Object.fromEntries(fields.filter(([, value]) => value !== undefined))
  }

  /** Reads the key `enabled`, whose default is false. The rest of a disabled section is unnecessary. */
  readEnabled(): boolean {
    if (this.at('enabled').flag() === true) return true
    if (isObject(this.value)) this.ignore('it is not enabled')
    return false
  }

  ignore(reason: string): void {
    if (this.value !== undefined) this.#record('unnecessary', reason)
  }

  reject(advice: string): void {
    this.#record('unsupported', advice)
  }

  /** Rejects the value unless it sets nothing. */
  rejectIfSet(advice: string): void {
    if (isOff(this.value)) this.ignore('it is empty or turned off')
    else this.reject(advice)
  }

  #listChildren(isValid: boolean, expected: string): Setting[] {
    const children = isValid ? this.children() : []
    if (!isValid) this.#read(false, expected)
    else if (children.length === 0) this.ignore('it is empty or turned off')
    for (const { path } of children) if (typeof path.at(-1) === 'number') this.#ledger.known.set(formatPath(path), path)
    return children
  }

  #read<T>(isValid: boolean, expected: string): T | undefined {
    if (this.value === undefined) return undefined
    this.#record(isValid ? 'mapped' : 'unsupported', isValid ? this.#equivalent : `it must be ${expected}`)
    return isValid ? (this.value as T) : undefined
  }

  /** The first rejection of a key is final. */
  #record(outcome: Outcome, text: string): void {
    const key = formatPath(this.path)
    if (this.#ledger.verdicts.get(key)?.outcome !== 'unsupported')
      this.#ledger.verdicts.set(key, { path: this.path, outcome, text })
  }
}
