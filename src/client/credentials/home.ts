import { homedir } from 'node:os'

/** Returns the user's home directory, or '/' for a container user that has no HOME and no passwd entry. */
export function homeDirectory(env: Readonly<Record<string, string | undefined>> = process.env): string {
  if (env['HOME']) return env['HOME']
  try {
    return homedir()
  } catch {
    return '/'
  }
}
