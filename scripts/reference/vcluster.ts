/** Builds the page on the keys of a vcluster.yaml from the table that the converter uses. */
import { TABLE } from '../../src/operations/vcluster/table.ts'

const INTRODUCTION = `# Keys of vcluster.yaml

\`tenantry create -f\`, \`import -f\` and \`convert\` report what becomes of each key of a file. [Migrate from vcluster](../guides/migrate-from-vcluster.md) shows the commands.

| Outcome | Meaning |
|---|---|
| mapped | The key becomes a field of the [VirtualCluster](virtualcluster.md) or a [host rule](host-rules.md). |
| unnecessary | Tenantry needs no such setting. |
| unsupported | The command fails, unless the value is empty, turns the feature off, or is what Tenantry does anyway. |

A row covers everything below its keys that no other row names. An unknown key is rejected, unless it is inside an unnecessary or disabled section, which is
reported as a whole.
`

const findSection = (key: string): string => /^sync\.\w+|^\w+/.exec(key)![0]

export function buildVclusterPage(): string {
  const sections = [...new Set(TABLE.flatMap(({ keys }) => keys.map(findSection)))].toSorted()
  const tables = sections.map((section) => {
    const lines = TABLE.flatMap(({ keys, outcome, text }) => {
      const own = keys.filter((key) => findSection(key) === section)
      const names = own.map((key) => `\`${key === section ? key : key.slice(section.length + 1)}\``)
      return own.length === 0 ? [] : [`| ${names.join(', ')} | ${outcome} | ${text} |`]
    })
    return { section, lines, isSingle: lines.length === 1 && lines[0]!.startsWith(`| \`${section}\` |`) }
  })
  const format = (title: string, lines: readonly string[]): string =>
    `## ${title}\n\n| Key | Outcome | Equivalent, reason or alternative |\n|---|---|---|\n${lines.join('\n')}\n`
  return [
    INTRODUCTION,
    ...tables.filter(({ isSingle }) => !isSingle).map(({ section, lines }) => format(`\`${section}\``, lines)),
    format(
      'Other top-level keys',
      tables.filter(({ isSingle }) => isSingle).flatMap(({ lines }) => lines),
    ),
  ].join('\n')
}
