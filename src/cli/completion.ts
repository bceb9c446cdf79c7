/** Generates shell completion scripts from the table of commands. The scripts list virtual clusters on demand. */
import { listAliases } from './aliases.ts'
import { listVisibleOptions, type Command, type Option } from './command.ts'

export const SHELLS = ['bash', 'zsh', 'fish'] as const
export type Shell = (typeof SHELLS)[number]

const LIST_NAMES_COMMAND = 'tenantry list --output name 2>/dev/null'
/** Whether the option's value is a path. */
const isPath = ({ value }: Option): boolean => value === 'FILE' || value === 'DIR'

/** Returns a copy of the command for each of its names, with aliases of options added and hidden options removed. */
function expandAliases(command: Command): Command[] {
  const options = listVisibleOptions(command).flatMap(([name, option]): [string, Option][] => {
    const { short: _, aliases: also = [], ...long } = option
    return [[name, option], ...also.map((alias): [string, Option] => [alias, long])]
  })
  return [command.name, ...listAliases(command.name)].map((name) => ({
    ...command,
    name,
    options: Object.fromEntries(options),
  }))
}

export function buildCompletionScript(shell: Shell, definitions: readonly Command[]): string {
  const commands = definitions.flatMap(expandAliases)
  return shell === 'fish'
    ? buildFishScript(commands)
    : shell === 'bash'
      ? buildBashScript(commands)
      : `${ZSH_PREAMBLE}${buildBashScript(commands)}`
}

/** Lets zsh use the bash completion script. */
const ZSH_PREAMBLE = `(( $+functions[compdef] )) || { autoload -U +X compinit && compinit }
autoload -U +X bashcompinit && bashcompinit
`

function buildBashScript(commands: readonly Command[]): string {
  const values = commands.flatMap(({ name, options }) =>
    Object.entries(options)
      .filter(([, option]) => option.type === 'string')
      .map(([option, { choices, short, ...rest }]) => {
        const typed = [`--${option}`, ...(short === undefined ? [] : [`-${short}`])]
        const words =
          choices === undefined ? (isPath(rest as Option) ? 'files=1' : 'none=1') : `words='${choices.join(' ')}'`
        return `    ${typed.map((one) => `'${name} ${one}'`).join('|')}) ${words} ;;`
      }),
  )
  const options = commands.map(
    ({ name, options: all }) =>
      `      ${name}) words='${Object.keys(all)
        .map((one) => `--${one}`)
        .join(' ')}' ;;`,
  )
  const named = commands.filter(({ completesClusterNames: names }) => names === true).map(({ name }) => name)
  return `_tenantry() {
  local current="\${COMP_WORDS[COMP_CWORD]}" before="\${COMP_WORDS[COMP_CWORD-1]}" command="\${COMP_WORDS[1]}"
  local words='' files='' none=''
  COMPREPLY=()
  if [ "$COMP_CWORD" -eq 1 ]; then
    COMPREPLY=($(compgen -W '${commands.map(({ name }) => name).join(' ')} help' -- "$current"))
    return
  fi
  case "$command $before" in
${values.join('\n')}
  esac
  if [ -n "$none" ]; then return; fi
  if [ -n "$files" ]; then
    COMPREPLY=($(compgen -f -- "$current"))
    return
  fi
  if [ -z "$words" ]; then
    case "$current" in
    -*)
      case "$command" in
${options.join('\n')}
      esac
      ;;
    *)
      case "$command" in
      ${named.join('|')}) words="$(${LIST_NAMES_COMMAND})" ;;
      esac
      ;;
    esac
  fi
  COMPREPLY=($(compgen -W "$words" -- "$current"))
}
complete -F _tenantry tenantry
`
}

function buildFishScript(commands: readonly Command[]): string {
  const quoted = (text: string): string => `'${text.replaceAll('\\', '\\\\').replaceAll("'", "\\'")}'`
  const lines = commands.flatMap(({ name, summary, options, completesClusterNames: names }) => {
    const prefix = `complete -c tenantry -n '__fish_seen_subcommand_from ${name}'`
    return [
      `complete -c tenantry -n __fish_use_subcommand -a ${name} -d ${quoted(summary)}`,
      ...(names === true ? [`${prefix} -a '(${LIST_NAMES_COMMAND})'`] : []),
      ...Object.entries(options).map(([option, { type, choices, short, description, ...rest }]) =>
        [
          `${prefix} -l ${option}`,
          ...(short === undefined ? [] : [`-s ${short}`]),
          ...(type === 'boolean' ? [] : [isPath(rest as Option) ? '-r -F' : '-x']),
          ...(choices === undefined ? [] : [`-a '${choices.join(' ')}'`]),
          `-d ${quoted(description)}`,
        ].join(' '),
      ),
    ]
  })
  return `complete -c tenantry -f\n${lines.join('\n')}\n`
}
