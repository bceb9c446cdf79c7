// npm test              the quick tests: all but the files in test/long.txt and test/full.txt
// npm test, CI=true     the gate: all but the files in test/full.txt
// npm run test:all      every test
// npm test -- FILE …    the given files, with every test listed
import { spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { ensureInstalled, environment, fail, handOver, node, root } from './bootstrap.js'

ensureInstalled()
process.chdir(root)
const given = process.argv.slice(2)
const everything = given[0] === '--all'
const all = everything || (given.length === 0 && process.env['CI'] === 'true')
// Tests wait for about a third of their time, so three of them fill two cores.
const options = ['--test', '--test-concurrency=3']
if (given.length === 0 || all) {
  const binary = node()
  const run = (...words) => spawnSync(binary, words, { stdio: 'inherit', env: environment(binary) }).status
  // Building kubectl takes minutes. Without it, some tests report that they are skipped.
  if (all) run('scripts/kubernetes.ts', 'kubectl')
  // Read by test/support/kubernetes.ts.
  else process.env['TENANTRY_TESTS'] = 'quick'
  if (run('scripts/tested.ts') !== 0) fail('the program cannot be built; see the output above.')
  // Read by test/support/tenantry.ts.
  process.env['TENANTRY_PROGRAM'] = join(root, '.tests/program/bin/tenantry.js')
  for (const name of ['imports.js', 'limit.js'])
    options.push(`--import=${pathToFileURL(join(root, 'test/run', name)).href}`)
  await handOver(undefined, groupByProcess(selectFiles()), [...options, '--test-reporter=./test/run/reporter.ts'])
} else await handOver(undefined, given, options)

function selectFiles() {
  const found = ['src', 'test'].flatMap((folder) =>
    readdirSync(folder, { recursive: true })
      .filter((name) => name.endsWith('.test.ts'))
      .map((name) => `${folder}/${name.replaceAll('\\', '/')}`),
  )
  const lists = everything ? [] : all ? ['test/full.txt'] : ['test/long.txt', 'test/full.txt']
  const omitted = new Set(lists.flatMap((list) => readList(list, found)))
  if (omitted.size > 0)
    process.stdout.write(`${omitted.size} files in ${lists.join(' and ')} are left to "npm run test:all"\n`)
  return found.filter((name) => !omitted.has(name))
}

function readList(list, found) {
  const lines = readFileSync(list, 'utf8').split('\n')
  const names = lines.map((line) => line.replace(/#.*/, '').trim()).filter((name) => name !== '')
  for (const name of names) if (!found.includes(name)) fail(`${list} names ${name}, which does not exist.`)
  return names
}

/** The unit tests of one folder of src share a process, because loading the product costs more than most of them. */
function groupByProcess(files) {
  const groups = new Map()
  for (const file of files) {
    const [top, folder] = file.split('/')
    const group = top === 'src' ? `src/${folder}` : file
    groups.set(group, [...(groups.get(group) ?? []), file])
  }
  return [...groups].map(([group, members]) => {
    if (group === members[0]) return group
    // `test/run/progress.ts` recognises the groups by this path.
    const file = `.tests/${group}.${members.length}.mjs`
    const urls = members.map((name) => [name, pathToFileURL(join(root, name)).href])
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(
      file,
      `import { suite } from 'node:test'
for (const [name, url] of ${JSON.stringify(urls)}) suite(name, async () => void (await import(url)))
`,
    )
    return file
  })
}
