/** Decides which test files run, in which processes and in which order. */

/**
 * - `quick`: all files but those of test/long.txt and test/full.txt
 * - `gate`: all files but those of test/full.txt
 * - `full`: the files of test/full.txt
 * - `seeded`: the files of the gate whose inputs depend on TENANTRY_SEED
 */
export const SCOPES = ['quick', 'gate', 'full', 'seeded', 'all'] as const
export type Scope = (typeof SCOPES)[number]

export interface TestFile {
  readonly path: string
  /** The shortest run that includes the file. */
  readonly tier: 'quick' | 'gate' | 'full'
  readonly isSeeded: boolean
  readonly needsRealTime: boolean
}

export interface TestProcess {
  /** The path of its file, or of the folder of its unit tests. */
  readonly name: string
  readonly files: readonly string[]
}

export interface Plan {
  /** The longest process is first, so that no core is idle at the end. */
  readonly concurrent: readonly TestProcess[]
  /** These run one at a time, after the others. */
  readonly alone: readonly TestProcess[]
}

const INCLUDES: Record<Scope, (file: TestFile) => boolean> = {
  quick: ({ tier }) => tier === 'quick',
  gate: ({ tier }) => tier !== 'full',
  full: ({ tier }) => tier === 'full',
  seeded: ({ tier, isSeeded }) => tier !== 'full' && isSeeded,
  all: () => true,
}

/** A new file may be long, so it starts early. */
const UNRECORDED_SECONDS = 30

/** @param seconds the recorded duration of each file */
export function planRun(files: readonly TestFile[], scope: Scope, seconds: ReadonlyMap<string, number>): Plan {
  const selected = files.filter(INCLUDES[scope])
  const sum = (one: TestProcess): number =>
    one.files.reduce((total, path) => total + (seconds.get(path) ?? UNRECORDED_SECONDS), 0)
  const shared = selected.filter(({ needsRealTime }) => !needsRealTime).map(({ path }) => path)
  return {
    concurrent: [...Map.groupBy(shared, getProcessName)]
      .map(([name, members]) => ({ name, files: members }))
      .sort((a, b) => sum(b) - sum(a)),
    alone: selected.filter(({ needsRealTime }) => needsRealTime).map(({ path }) => ({ name: path, files: [path] })),
  }
}

/** The unit tests of one folder of src share a process, because loading the product costs more than most of them. */
function getProcessName(path: string): string {
  return path.startsWith('src/') ? path.split('/', 2).join('/') : path
}
