/** A YAML syntax error. The message is go-yaml's, which upstream returns. */
export class YamlError extends Error {
  constructor(problem: string, line = 0) {
    super(line > 0 ? `line ${line}: ${problem}` : problem)
    this.name = 'YamlError'
  }
}
