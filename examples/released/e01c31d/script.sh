#!/usr/bin/env bash
# Commands, flags, exit codes and output that commit e01c31d added. Never adapt this file to a change.
source "$(dirname "$0")/../checks.sh"

serve ready up --nodes 1 --egress-local-only --egress-allow 127.0.0.0/8 --store-limit 64Mi --memory-limit 2Gi
echo '{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}}' >content.yaml
exits 0 create a --upgrade --init content.yaml --ttl 72h --labels team=shop --timeout 2m \
  --sleep-after 1h --sleep-schedule '0 0 29 2 *' --sleep-time-zone Europe/Berlin
exits 0 create a --upgrade --weight 2 --dry-run=server -o json && json "it.spec.weight === 2 && it.spec.ttl === '72h'"
exits 0 extend a 24h
exits 0 rotate-credentials a --timeout 2m
exits 0 connect a --print --cluster-role view --service-account default/ci --token-expiration 1h && prints 'token:'
exits 0 fork tenantry/a b --paused --ttl 1h --labels preview=true --set weight=3 --timeout 2m && prints '^b$'
exits 0 list -A -l preview=true -o json && json "it.length === 1 && it[0].status.phase === 'Paused' && it[0].spec.weight === 3"
exits 0 describe a -o json
json "it.status.init.digest && it.status.credentialsVersion && it.status.nextSleep && it.status.expiry.time &&
  it.status.expiry.uptime.counter && it.status.expiry.uptime.seconds > 95 * 3600"

mkdir backups
exits 0 snapshot a --file backups/2026-01-02T03-04-05.000Z_state.backup --no-clobber
exits 0 restore backups --list && prints '2026-01-02T03-04-05.000Z_state.backup'
exits 0 restore backups --print
cmp out backups/* || fail 'restore --print changed the backup'

exits 0 connect a --print && cp out source
exits 0 import c --from-kubeconfig source --exclude-namespaces kube-public --exclude-resources cronjobs.batch --map-storage-class a=b --timeout 2m
exits 0 explain configmap/settings --cluster c
exits 0 delete -l team=shop --dry-run
exits 0 delete -l preview=true
exits 0 delete b --ignore-not-found
exits 0 list -o name && prints '(^|/)a$' && prints '(^|/)c$'
exits 0 down

echo 'sync: {toHost: {ingresses: {enabled: true}}}' >vcluster.yaml
exits 0 convert vcluster.yaml --name shop -n ci --skip-unsupported -o json
json "it.items.map((one) => one.kind).join() === 'VirtualClusterClass,VirtualCluster' && it.items[1].spec.className === 'shop'"
exits 0 create shop -f vcluster.yaml --class team --dry-run && prints 'className: team$'
exits 0 envtest -- sh -c 'test -x "$KUBEBUILDER_ASSETS/kube-apiserver" && test -x "$KUBEBUILDER_ASSETS/etcd"'
exits 0 install --dry-run --image example.com/tenantry:1 --set replicas=3,database.existingSecret=database
prints '^  replicas: 3$' && prints 'name: virtualclusterclasses.tenantry.dev$'

# These commands need a database or a pod, so only their flags are pinned.
offers() {
  exits 0 help "$1"
  for flag in "${@:2}"; do prints " --$flag\b"; done
}
offers migrate-store to data-dir database-url encryption-keys-file
offers manager database-url encryption-keys-file lease-duration backup-dir dns-port-range dns-pods-namespace control-plane-pods-namespace
offers dns kubeconfig namespace address probe-port shutdown-delay
offers control-plane state identity-dir address shutdown-delay
