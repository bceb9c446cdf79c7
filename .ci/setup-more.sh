# Installs what .ci/full and .ci/long need in addition to the gate's programs, and builds the program that tests run.
source .ci/setup.sh
node scripts/older-kubernetes.ts
node scripts/prometheus.ts
node scripts/nginx.ts
node scripts/traefik.ts
node scripts/seaweedfs.ts
node scripts/tested.ts
export TENANTRY_PROGRAM="$PWD/.tests/program/bin/tenantry.js"
