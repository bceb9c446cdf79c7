#!/usr/bin/env bash
# Commands, flags, exit codes and output that commit 2f898dd offered. Never adapt this file to a change.
source "$(dirname "$0")/../checks.sh"

exits 0 version -o json && json "it.tenantry && it.kubernetes && it.node"
exits 2 no-such-command
exits 2 create

serve ready up --data-dir up --nodes 2 --store memory --port 0 --allow-calls 127.0.0.0/8 --deny-calls 10.0.0.0/8
up=$pid
exits 0 create a --data-dir up --timeout 120 && prints '^a$'
exits 1 create a --data-dir up
exits 2 create b --data-dir up --weight 0
exits 0 create b --data-dir up -n ci --placement single --node-view all --weight 5 --engine dedicated --timeout 120 -o json
json "it.name === 'b' && it.namespace === 'ci' && it.uid && it.created && it.spec.engine === 'dedicated' && it.status.endpoint"
exits 0 list --data-dir up && prints '^NAME +NAMESPACE +PHASE +ENDPOINT ' && prints '^a +tenantry +Running +https:'
exits 0 list -n ci --kubeconfig up/host.kubeconfig -o json && json "it.length === 1 && it[0].name === 'b'"
exits 0 status a --data-dir up -o json && json "it.onHost.pods === 0 && it.status.conditions.some((c) => c.type === 'Ready' && c.status === 'True')"
exits 3 status absent --data-dir up
exits 0 connect a --data-dir up --print && prints 'client-key-data'
exits 7 connect a --data-dir up -- sh -c 'grep -q server: "$KUBECONFIG" && exit 7'
exits 0 connect a --data-dir up --context mine
grep -q '^current-context: mine$' config || fail 'connect did not select the context'
exits 0 delete a --data-dir up
exits 0 delete b -n ci --data-dir up --no-wait
stop $up

echo placeholder >kubeconfig
serve '^cluster is ready: https://' cluster --store memory --nodes 0 --name mine --controllers all --bootstrap-signer --write-kubeconfig kubeconfig
cluster=$pid
serve joining nodes --kubeconfig kubeconfig --nodes 1
nodes=$pid
serve ready manager --kubeconfig kubeconfig --data-dir manager --store memory
manager=$pid
exits 0 create c --kubeconfig kubeconfig --no-wait
stop $manager
stop $nodes
stop $cluster
