/** The reader of the files that `convert`, `create -f` and `import -f` take, and its options. */
import { isObject } from '../../machinery/json-value.ts'
import { CliError, exitCodes } from '../../operations/errors.ts'
import { findEmbeddedValues, findLegacyKeys, type EmbeddedValues } from '../../operations/vcluster/formats.ts'
import type { Command, Input } from '../command.ts'
import { printMessage } from '../output.ts'
import { describeFile, readDocuments } from '../user-file.ts'

export const valuesFileOptions: Command['options'] = {
  'skip-unsupported': {
    type: 'boolean',
    description: 'report unsupported keys of a vcluster.yaml and leave them out, instead of failing',
  },
}

/**
 * Returns the documents of a file, or only the values of a vcluster if a GitOps object or a parent chart contains them.
 * @throws CliError for the format before vcluster 0.20, and for values that would be incomplete
 */
export function readValuesFile(file: string, input: Input): unknown[] {
  const documents = readDocuments(file)
  let embedded: EmbeddedValues | undefined
  try {
    embedded = findEmbeddedValues(documents)
  } catch (error) {
    throw new CliError(`cannot read ${describeFile(file)}: ${(error as Error).message}`, exitCodes.usage)
  }
  if (embedded !== undefined) reportEmbeddedValues(file, embedded, input)
  const result = embedded === undefined ? documents : [embedded.values]
  const legacyKeys = result.flatMap((one) => (isObject(one) && !('kind' in one) ? findLegacyKeys(one) : []))
  if (legacyKeys.length === 0) return result
  throw new CliError(
    `${describeFile(file)} has the format of vcluster before 0.20, with the keys ${legacyKeys.join(', ')}`,
    exitCodes.failed,
    'Convert the values with "vcluster convert config --distro DISTRO -f FILE" of vcluster 0.20 to 0.30, and pass the result.',
  )
}

function reportEmbeddedValues(file: string, { values, location, unreadFields }: EmbeddedValues, input: Input): void {
  printMessage(`${describeFile(file)}: reading only ${location}`)
  if (unreadFields.length === 0) return
  const problem = `${describeFile(file)} has further settings in ${unreadFields.join(' and ')}, which are not read`
  if (input.options['skip-unsupported'] === true && Object.keys(values).length > 0) printMessage(`warning: ${problem}`)
  else
    throw new CliError(
      problem,
      exitCodes.failed,
      'Pass the output of "helm get values RELEASE -o yaml", or a file that has all values and no post-renderers.',
    )
}
