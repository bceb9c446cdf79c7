# Assertions for the scripts of the released commits. `tenantry` is on PATH; everything is written to a temporary folder.
set -euo pipefail
work=$(mktemp -d)
cd "$work"
export XDG_DATA_HOME=$work/data XDG_STATE_HOME=$work/state KUBECONFIG=$work/config
trap 'for job in $(jobs -p); do kill "$job" 2>/dev/null || true; done; wait; rm -rf "$work"' EXIT

fail() { echo "FAILED: $*" >&2; cat out err >&2 || true; exit 1; }

# exits CODE WORD …: runs tenantry with the words; its standard output is in the file out.
exits() {
  local code=0
  tenantry "${@:2}" >out 2>err || code=$?
  [ "$code" = "$1" ] || fail "tenantry ${*:2} exited with $code instead of $1"
}

# prints PATTERN: standard output of the last command has a matching line.
prints() { grep -qE "$1" out || fail "no line matches $1"; }

# json EXPRESSION: the JavaScript expression holds for `it`, the JSON output of the last command.
json() { node -e "const it = JSON.parse(fs.readFileSync('out')); assert.ok($1)" || fail "$1"; }

# serve PATTERN WORD …: starts a command that keeps running, waits for a matching line, and sets pid.
serve() {
  local log
  log=$(mktemp "$work/log-XXXX")
  tenantry "${@:2}" >"$log" 2>"$log.err" &
  pid=$!
  local deadline=$((SECONDS + 120))
  until grep -qE "$1" "$log"; do
    kill -0 "$pid" && [ $SECONDS -lt $deadline ] || fail "tenantry ${*:2} did not print $1: $(cat "$log" "$log.err")"
    sleep 0.1
  done
}

# stop PID: the command exits with 0 on SIGTERM.
stop() { kill "$1" && wait "$1" || fail "process $1 did not exit with 0"; }
