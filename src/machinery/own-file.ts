/**
 * Returns the URL of one of the program's own files. The sources are in nested folders and the published program is a
 * few bundles in `dist`, so a relative path would differ between the two.
 * @param from the caller's `import.meta.url`
 * @param name the path under `src` or `dist`, without extension, such as `cli/main`
 */
export function ownFile(from: string, name: string): URL {
  const folder = Math.max(from.lastIndexOf('/src/') + 5, from.lastIndexOf('/dist/') + 6)
  return new URL(`${from.slice(0, folder)}${name}${from.endsWith('.ts') ? '.ts' : '.js'}`)
}
