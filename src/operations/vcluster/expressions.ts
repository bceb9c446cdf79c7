/** Translates the JavaScript expressions of vcluster's patches to CEL, as far as they only build strings. Nothing is evaluated. */

const STRING = String.raw`"[^"\\]*"|'[^'\\]*'`
const TERM = new RegExp(
  String.raw`\s*(?:(?<literal>${STRING})|\x60(?<template>[^\x60\\]*)\x60|value\.(?:slice|substring)\((?:(?<start>\d+)|(?<prefix>${STRING})\.length)\)|(?<variable>value|context\.vcluster\.name(?:space)?))\s*(?:\+(?!\s*$)|$)`,
  'y',
)

/** Returns undefined for anything but a constant, or a concatenation of strings, `value` and the cluster's name. */
export function translateExpression(javascript: string): string | undefined {
  if (/^\s*(true|false|0|-?[1-9]\d*)\s*$/.test(javascript)) return javascript.trim()
  const terms: (string | undefined)[] = []
  for (let at = 0; at < javascript.length;) {
    TERM.lastIndex = at
    const groups = TERM.exec(javascript)?.groups
    if (groups === undefined) return undefined
    at = TERM.lastIndex
    terms.push(...translateTerm(groups))
  }
  return terms.length === 0 || terms.includes(undefined) ? undefined : terms.join(' + ')
}

function translateTerm({
  literal,
  template,
  start,
  prefix,
  variable,
}: Partial<Record<string, string>>): (string | undefined)[] {
  if (literal !== undefined) return [JSON.stringify(literal.slice(1, -1))]
  if (variable !== undefined) return [variable.replace('context.vcluster', 'cluster')]
  if (template !== undefined)
    return template
      .split(/\$\{([^}]*)\}/)
      .map((part, index) => (index % 2 === 0 ? JSON.stringify(part) : translateExpression(part)))
  const length = start === undefined ? prefix!.length - 2 : Number(start)
  // CEL fails where JavaScript returns an empty string.
  return [`(size(value) > ${length} ? value.substring(${length}) : "")`]
}
