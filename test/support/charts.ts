/** A small packaged chart. Its ConfigMap shows the value `greeting` and the revision of the release. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'

const TEMPLATE = `{{ if eq .Values.greeting "bad" }}{{ fail "the greeting is bad" }}{{ end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
data:
  greeting: {{ .Values.greeting | quote }}
  revision: {{ .Release.Revision | quote }}
`

export function packageChart(more: Readonly<Record<string, string>> = {}): Buffer {
  const files = {
    'Chart.yaml': 'apiVersion: v2\nname: hello\nversion: 1.0.0\n',
    'values.yaml': 'greeting: hello\n',
    'templates/greeting.yaml': TEMPLATE,
    ...more,
  }
  const dir = mkdtempSync(join(tmpdir(), 'tenantry-chart-'))
  try {
    for (const [name, text] of Object.entries(files)) {
      const path = join(dir, 'hello', name)
      mkdirSync(dirname(path), { recursive: true })
      writeFileSync(path, text)
    }
    return execFileSync('tar', ['-cz', '-C', dir, 'hello'], { maxBuffer: Infinity })
  } finally {
    rmSync(dir, { recursive: true })
  }
}
