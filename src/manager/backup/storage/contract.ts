/** A directory of backup files: in a bucket, or on a volume. */

/**
 * Guarantees:
 * 1. A file appears in `list` only when it is complete and durable.
 * 2. `list` returns the files directly in the directory, and none for a directory that does not exist.
 */
export interface BackupDirectory {
  /** Returns the URL or the path of a file, as `tenantry restore` accepts it. */
  locate(name: string): string
  list(): Promise<string[]>
  /** Returns the names of the directories directly in this one. */
  listDirectories(): Promise<string[]>
  /** Returns a directory in this one. */
  open(name: string): BackupDirectory
  /** Stores the content of a local file. */
  write(name: string, source: string): Promise<void>
  read(name: string): Promise<AsyncIterable<Uint8Array>>
  /** Accepts a file that does not exist. */
  remove(name: string): Promise<void>
}
