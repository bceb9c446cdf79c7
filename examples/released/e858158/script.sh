#!/usr/bin/env bash
# Commands, flags, exit codes and output that commit e858158 added. Never adapt this file to a change.
source "$(dirname "$0")/../checks.sh"

echo 'ingressClasses: [public]' >rules.yaml
serve ready up --nodes 1 --port 0 --local-calls --rules rules.yaml --isolation '{quota: {pods: 50}}'
printf 'weight: 3\nisolation: {quota: {pods: 5}}\n' >values.yaml
exits 0 create a -f values.yaml --set nodeView=all --timeout 2m && prints '^a$'
exits 0 status a -o json && json "it.status.isolation.quota.pods === '5' && it.spec.weight === 3 && it.spec.nodeView === 'all'"
exits 0 ls -o yaml && prints 'name: a$'
exits 0 top -o json
exits 0 explain configmap/kube-root-ca.crt -n default --cluster a -o json && json "Array.isArray(it.holds) && Array.isArray(it.told)"
exits 0 backup a -o a.backup
exits 0 restore a.backup --as copy
exits 0 pause a
exits 0 list -o json && json "it.map((one) => one.name + ' ' + one.status.phase).join() === 'a Paused,copy Running'"
exits 0 resume a
exits 0 connect a
exits 0 disconnect a
exits 0 rm copy
exits 0 down
exits 0 install --dry-run --image example.com/tenantry:1 --set nodeServices.enabled=true --set rights.install=true
prints '^kind: CustomResourceDefinition$' && prints '^kind: DaemonSet$'
