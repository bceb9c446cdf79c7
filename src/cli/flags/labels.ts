/** The option `--labels`. */
import { isLabelValue, isQualifiedName } from '../../machinery/names.ts'
import { readStrings, type Input, type Option } from '../command.ts'
import { CliError, exitCodes } from '../../operations/errors.ts'

export const labelsOption: Option = {
  type: 'string',
  value: 'KEY=VALUE,…',
  description: 'labels of the VirtualCluster, for "tenantry list -l" and "tenantry delete -l"',
  multiple: true,
}

/** Returns `base` with the labels of the option, or undefined if there are none. @throws CliError */
export function readLabels(input: Input, base?: Readonly<Record<string, string>>): typeof base {
  const pairs = readStrings(input, 'labels').flatMap((list) => list.split(','))
  return pairs.length === 0 ? base : { ...base, ...Object.fromEntries(pairs.map(parseLabel)) }
}

function parseLabel(pair: string): [string, string] {
  const [, key, value = ''] = /^([^=]*)=([^]*)$/.exec(pair) ?? []
  const problem = key === undefined ? 'it must be KEY=VALUE' : [...isQualifiedName(key), ...isLabelValue(value)][0]
  if (problem !== undefined) throw new CliError(`--labels: "${pair}" is not a valid label: ${problem}`, exitCodes.usage)
  return [key!, value]
}
