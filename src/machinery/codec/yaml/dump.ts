/** Formats YAML for people and for other programs, such as kubectl and Helm. */
import { DUMP_SCHEMA, NOT_RESOLVED, dump, intYaml11Tag, type DumpOptions, type ScalarTagDefinition } from 'js-yaml'

/** go-yaml reads these as integers, although YAML does not: a sign after `0b`, a capital prefix, underscores after `0o`. */
const GO_INTEGER = /^[-+]?0(?:b[-+]?[01_]+|x[\da-f_]+|o[0-7_]+)$/i

const integerTag = DUMP_SCHEMA.tags.find(({ tagName }) => tagName === intYaml11Tag.tagName) as ScalarTagDefinition

/** js-yaml quotes a string if a tag resolves it, and does not use the value. */
const schema = DUMP_SCHEMA.withTags({
  ...integerTag,
  resolve(source, ...rest) {
    const value = integerTag.resolve(source, ...rest)
    return value === NOT_RESOLVED && GO_INTEGER.test(source) ? 0 : value
  },
})

/** Like `dump` of js-yaml, but every string is also a string for the parser of Kubernetes. */
export const dumpYaml = (value: unknown, options: Omit<DumpOptions, 'schema'> = {}): string =>
  dump(value, { ...options, schema })
