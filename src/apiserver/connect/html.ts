/** Rewrites URLs in proxied HTML. Tags without URLs are passed through unchanged. */
import { pipeline, type Readable } from 'node:stream'
import { createDeflateRaw, createGunzip, createGzip, createInflateRaw } from 'node:zlib'

/** Attributes that hold one URL: the tags of HTML 4 and 5 that upstream's proxy rewrites. */
const ATTRIBUTES: Readonly<Record<string, readonly string[]>> = {
  a: ['href'],
  applet: ['codebase'],
  area: ['href'],
  audio: ['src'],
  base: ['href'],
  blockquote: ['cite'],
  body: ['background'],
  button: ['formaction'],
  command: ['icon'],
  del: ['cite'],
  embed: ['src'],
  form: ['action'],
  frame: ['longdesc', 'src'],
  head: ['profile'],
  html: ['manifest'],
  iframe: ['longdesc', 'src'],
  img: ['longdesc', 'src', 'usemap'],
  input: ['src', 'usemap', 'formaction'],
  ins: ['cite'],
  link: ['href'],
  object: ['classid', 'codebase', 'data', 'usemap'],
  q: ['cite'],
  script: ['src'],
  source: ['src'],
  video: ['poster', 'src'],
}

/** The content of these elements is not markup. */
const RAW = new Set(['script', 'style', 'textarea', 'title', 'xmp', 'iframe', 'noembed', 'noframes', 'noscript'])
/** Maximum buffered length of a tag in characters. A longer tag is passed through unchanged. */
const LONGEST = 8192
/** Rewritten links are longer, so a chunk is rewritten in slices of this length. */
const SLICE_BYTES = 4096
// The lookahead fixes the end of the name. Without it, an unfinished tag is scanned again for each shorter name.
const TAG = /^<([A-Za-z][^\s/>]*)(?=[\s/>])((?:[^>"']|"[^"]*"|'[^']*')*)>/
// The value is optional, so that no character is scanned twice.
const ATTRIBUTE = /([^\s=/>"']+)(?:(\s*=\s*)("[^"]*"|'[^']*'|[^\s>"']+))?/g

/** Passes each URL to `rewrite`. The input arrives in chunks of any size. */
export class HtmlRewriter {
  readonly #rewrite: (reference: string) => string
  #waiting = ''
  /** The terminator of the comment or raw element that is being skipped. */
  #until: string | undefined

  constructor(rewrite: (reference: string) => string) {
    this.#rewrite = rewrite
  }

  push(piece: string): string {
    const text = this.#waiting + piece
    let lower: string | undefined
    let out = ''
    let at = 0
    for (;;) {
      if (this.#until !== undefined) {
        lower ??= text.toLowerCase()
        const end = lower.indexOf(this.#until, at)
        const next = end < 0 ? Math.max(at, text.length - this.#until.length + 1) : end
        out += text.slice(at, next)
        at = next
        if (end < 0) break
        this.#until = undefined
        continue
      }
      const open = text.indexOf('<', at)
      if (open < 0) {
        out += text.slice(at)
        at = text.length
        break
      }
      out += text.slice(at, open)
      at = open
      if (text.startsWith('<!--', at)) {
        out += '<!--'
        at += 4
        this.#until = '-->'
        continue
      }
      const window = text.slice(at, at + LONGEST)
      const tag = TAG.exec(window)
      if (tag !== null) {
        out += this.#tag(tag)
        at += tag[0].length
        continue
      }
      const startsTag = /^<(?:$|!-?$|[A-Za-z])/.test(window)
      if (startsTag && window.length < LONGEST) break
      const passed = startsTag ? window : '<'
      out += passed
      at += passed.length
    }
    this.#waiting = text.slice(at)
    return out
  }

  end(): string {
    return this.#waiting
  }

  #tag([whole, name = '', attributes = '']: RegExpExecArray): string {
    const tag = name.toLowerCase()
    if (RAW.has(tag) && !attributes.endsWith('/')) this.#until = `</${tag}`
    const wanted = Object.hasOwn(ATTRIBUTES, tag) ? ATTRIBUTES[tag]! : undefined
    if (wanted === undefined) return whole
    const rewritten = attributes.replaceAll(ATTRIBUTE, (all, key: string, equals = '', given?: string) => {
      if (given === undefined || !wanted.includes(key.toLowerCase())) return all
      const quoted = given.startsWith('"') || given.startsWith("'")
      const value = unescape(quoted ? given.slice(1, -1) : given)
      const now = this.#rewrite(value)
      return now === value ? all : `${key}${equals}"${escape(now)}"`
    })
    return `<${name}${rewritten}>`
  }
}

const NAMED: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" }

const unescape = (text: string): string =>
  text.replaceAll(/&(?:#([0-9]{1,7})|(amp|lt|gt|quot|apos));/g, (all, code: string | undefined, name = '') => {
    if (code === undefined) return NAMED[name] ?? all
    return Number(code) < 128 ? String.fromCharCode(Number(code)) : all
  })

const escape = (text: string): string =>
  text.replaceAll(/[&<>"]/g, (c) => (c === '&' ? '&amp;' : c === '<' ? '&lt;' : c === '>' ? '&gt;' : '&#34;'))

/**
 * Returns the body with rewritten references in its original encoding, or undefined for an unsupported encoding.
 * @param encoding the Content-Encoding
 */
export function rewrittenBody(
  body: Readable,
  encoding: string | undefined,
  rewrite: (reference: string) => string,
): AsyncIterable<unknown> | undefined {
  // Decodes one character per byte, so that untouched content is preserved in any charset.
  async function* rewritten(source: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
    const rewriter = new HtmlRewriter(rewrite)
    for await (const piece of source)
      for (let at = 0; at < piece.length; at += SLICE_BYTES)
        yield Buffer.from(rewriter.push(piece.toString('latin1', at, at + SLICE_BYTES)), 'latin1')
    yield Buffer.from(rewriter.end(), 'latin1')
  }
  // Failures reach the reader of the result.
  const notify = (): void => undefined
  if (encoding === undefined || encoding === '') return rewritten(body)
  if (encoding === 'gzip') return pipeline(body, createGunzip(), rewritten, createGzip(), notify)
  if (encoding === 'deflate') return pipeline(body, createInflateRaw(), rewritten, createDeflateRaw(), notify)
  return undefined
}
