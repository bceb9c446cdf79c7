/** Metrics that report the server's version and feature gates. */
import type { VersionInfo } from '../http/contract.ts'
import { FEATURES } from './features.ts'
import { goFloat, formatHeader, formatLabels, type FamilyText } from './text.ts'

/** One gauge with fixed label sets. */
export function gaugeText(
  name: string,
  help: string,
  labels: readonly string[],
  samples: readonly (readonly [values: readonly string[], value: number])[],
): FamilyText {
  function* render(): Generator<string> {
    if (samples.length > 0) yield formatHeader(name, help, 'gauge')
    for (const [values, value] of samples) {
      const set = labels.length === 0 ? '' : `{${formatLabels(labels, values)}}`
      yield `${name}${set} ${goFloat(value)}\n`
    }
  }
  return [name, render()]
}

export function buildMetrics(info: VersionInfo): readonly FamilyText[] {
  const build = {
    build_date: info.buildDate,
    compiler: info.compiler,
    git_commit: info.gitCommit,
    git_tree_state: info.gitTreeState,
    git_version: info.gitVersion,
    go_version: info.goVersion,
    major: info.major,
    minor: info.minor,
    platform: info.platform,
  }
  const version = {
    binary: info.gitVersion.replace(/^v/, ''),
    component: 'kube',
    emulation: `${info.emulationMajor}.${info.emulationMinor}`,
    min_compat: `${info.minCompatibilityMajor}.${info.minCompatibilityMinor}`,
  }
  return [
    constant('kubernetes_build_info', '[BETA] The Kubernetes release that this API server implements.', build),
    gaugeText(
      'kubernetes_feature_enabled',
      '[BETA] Feature gates of the implemented Kubernetes release, and whether they are enabled.',
      ['name', 'stage'],
      FEATURES.map(({ name, stage, enabled }) => [[name, stage], enabled ? 1 : 0]),
    ),
    constant('version_info', '[ALPHA] The Kubernetes versions that this API server is compatible with.', version),
  ]
}

function constant(name: string, help: string, labels: Readonly<Record<string, string>>): FamilyText {
  return gaugeText(name, help, Object.keys(labels), [[Object.values(labels), 1]])
}
