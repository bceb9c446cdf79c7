/** The options that `install` and `uninstall` share: the cluster, the namespace and the values. */
import { readBuildInfo } from '../build/info.ts'
import { parseImage, withReleasedImage } from '../install/image.ts'
import { OPTIONS, optionNames } from '../install/options.ts'
import { SetError, type Values } from '../install/set.ts'
import { buildOptionSchema, resolveOptions, mergeSources, OptionError, type Options } from '../install/values.ts'
import { isObject } from '../machinery/json-value.ts'
import { readString, readStrings, type Command, type Input } from './command.ts'
import { CliError, exitCodes } from '../operations/errors.ts'
import { describeFile, readSettings } from './user-file.ts'

export const clusterOptions: Command['options'] = {
  kubeconfig: {
    type: 'string',
    value: 'FILE',
    description: 'kubeconfig of the host cluster',
    default: 'the current kubeconfig',
  },
  context: { type: 'string', value: 'NAME', description: 'context of the kubeconfig', default: 'the current context' },
  namespace: {
    type: 'string',
    short: 'n',
    value: 'NAME',
    description: 'namespace of the installation',
    default: 'tenantry',
  },
}

export const valueOptions: Command['options'] = {
  image: {
    type: 'string',
    value: 'IMAGE',
    description: 'the image to run, with its tag or digest',
    default: 'the image of this release; a clone has none',
  },
  set: { type: 'string', value: 'KEY=VALUE,…', description: 'set a value, as with helm --set', multiple: true },
  'set-string': {
    type: 'string',
    value: 'KEY=VALUE,…',
    description: 'set a value as a string, as with helm --set-string',
    multiple: true,
  },
  values: { type: 'string', short: 'f', value: 'FILE', description: 'YAML file with values', multiple: true },
}

/** Every option with its default, for help. */
export const valueHelp: NonNullable<Command['extraHelp']> = [
  'Keys of --set and of values files',
  optionNames.map((name) => {
    const standard = OPTIONS[name].default
    const shown = typeof standard === 'string' ? standard : JSON.stringify(standard)
    return [name, `${OPTIONS[name].about}${/^(\{\}|\[\]|)$/.test(shown) ? '' : ` (default: ${shown})`}`]
  }),
]

/** @throws CliError if a value is invalid */
export function readInstallOptions(input: Input): Options {
  const image = readString(input, 'image')
  try {
    const given = mergeSources({
      files: readStrings(input, 'values').map(readValuesFile),
      set: readStrings(input, 'set'),
      setString: readStrings(input, 'set-string'),
      schema: buildOptionSchema(),
    })
    const all = image === undefined ? given : mergeSources({ files: [given, { image: { ...parseImage(image) } }] })
    return resolveOptions(withReleasedImage(all, readBuildInfo().image))
  } catch (error) {
    if (error instanceof OptionError || error instanceof SetError)
      throw new CliError(error.message, exitCodes.usage, 'Run "tenantry help install" to list all options.')
    throw error
  }
}

/** The values in a file, or on standard input for `-`. @throws CliError */
export function readValuesFile(file: string): Values {
  const values = readSettings(file)
  if (isObject(values)) return values as Values
  throw new CliError(
    `cannot read the options in ${describeFile(file)}: it is not a mapping of options`,
    exitCodes.usage,
  )
}
