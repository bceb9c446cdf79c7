#!/usr/bin/env bash
# Commands, flags, exit codes and output that commit c46d4b5 added. Never adapt this file to a change.
source "$(dirname "$0")/../checks.sh"

serve ready up --nodes 1 --kubernetes-dir "$work/programs"
mkdir content backups
echo '{apiVersion: v1, kind: Secret, metadata: {name: password}, stringData: {password: secret}}' >content/secret.yaml
exits 0 create tenantry/a --engine auto --init content --ttl 1d --set deletionProtection=true,weight=2 \
  --sleep-after 1h --sleep-wake-schedule '0 8 * * 1-5' --sleep-ignore-user 'robot*' --sleep-ignore-user-agent 'argocd*'
exits 0 create a --upgrade --set weight=null
exits 0 extend a 2d --from-now
exits 0 status tenantry/a -o json
json "it.status.engine.name === 'packed' && it.spec.weight === 1 && it.spec.sleep.ignoreClients.users[0] === 'robot*' &&
  it.spec.init.manifests[0].secretKeyRef.name.startsWith('a-init-')"
exits 1 delete a

exits 0 backup a -o backups/2026-01-02T03-04-05.000Z_state.backup
exits 0 restore backups --at 2026-01-03T00:00:00Z --as b --set weight=3 --skip-oversized
exits 0 status b -o json && json 'it.spec.weight === 3'
exits 0 orphans
exits 0 version -o json && json 'it.manager === it.tenantry'
exits 0 version --client -o json && json 'it.manager === undefined'
exits 0 create c --dry-run -o json --kubernetes-version v1.34 --accept-version v1.34 --sleep-after 1h --sleep-wake-on-traffic
json "it.spec.kubernetes.version === 'v1.34' && it.spec.sleep.wakeOnTraffic"
exits 0 down

# These commands need a database, a pod or further programs, so only their flags are pinned.
offers() {
  exits 0 help "$1"
  for flag in "${@:2}"; do prints " --$flag\b"; done
}
offers create skip-unsupported
offers fork accept-version
offers restore accept-version
offers import skip-unsupported
offers orphans delete timeout
offers manager kubernetes-dir
offers control-plane wait-for
