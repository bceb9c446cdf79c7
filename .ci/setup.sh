# Installs what every tier of checks needs, unless it is there, and creates the temporary folder $packed.
export CI=true
.ci/packages
node bin/run.js scripts/installed.ts
export PATH="$PWD/node_modules/.bin:$PATH"
node scripts/kubernetes.ts
node scripts/promtool.ts
packed=$(mktemp -d)
export packed
trap 'rm -rf "$packed"' EXIT
