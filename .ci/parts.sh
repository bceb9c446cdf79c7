# Named parts, for .ci/run, .ci/full and .ci/long. A failed part does not stop the others.
names=()
declare -A commands
results=()
failures=()

# part NAME COMMAND
part() {
  if [[ -n ${commands[$1]-} ]]; then
    echo "$0 defines the part \"$1\" twice; rename one" >&2
    exit 2
  fi
  names+=("$1")
  commands[$1]=$2
}

# Handles --list, or sets `selected` to the parts that the arguments name. Without arguments, it selects all parts.
select_parts() {
  local name
  if [[ ${1-} == --list ]]; then
    for name in "${names[@]}"; do printf '%-22s %s\n' "$name" "${commands[$name]}"; done
    exit
  fi
  for name; do
    if [[ -z $name || -z ${commands[$name]-} ]]; then
      echo "$0 has no part \"$name\"; see \"$0 --list\"" >&2
      exit 2
    fi
  done
  if (($# > 0)); then selected=("$@"); else selected=("${names[@]}"); fi
}

# Runs commands in parallel, then prints the output of each.
together() {
  local logs pids=() status=0 command i
  logs=$(mktemp -d)
  for command; do
    bash -o pipefail -c "$command" >"$logs/${#pids[@]}" 2>&1 &
    pids+=($!)
  done
  for i in "${!pids[@]}"; do
    wait "${pids[$i]}" || { status=1 && echo "FAILED: ${*:i+1:1}" >>"$logs/$i"; }
    cat "$logs/$i"
  done
  rm -rf "$logs"
  return "$status"
}
export -f together

# Runs one part, and sets `result` to "passed" or "FAILED".
run_part() {
  local started=$SECONDS
  printf '\n== %s: %s\n' "$1" "${commands[$1]}"
  result=passed
  bash -o pipefail -c "${commands[$1]}" || { result=FAILED && failures+=("$1"); }
  results+=("$1: $result in $((SECONDS - started)) s")
  if [[ ${TENANTRY_RECORD-} == true && $result == passed ]]; then record_duration "$1" $((SECONDS - started)); fi
}

# Replaces the line of one part in .ci/durations.txt: record_duration NAME SECONDS
record_duration() {
  local key="${0##*/} $1" others
  others=$(grep -sv "^$key " .ci/durations.txt || true)
  printf '%s\n' "$others" "$key $2" | sed '/^$/d' | LC_ALL=C sort -o .ci/durations.txt
}

# Prints the hash of the working tree, uncommitted changes included. The files that a run writes do not count.
hash_tree() (
  folder=$(mktemp -d)
  trap 'rm -rf "$folder"' EXIT
  export GIT_INDEX_FILE=$folder/index
  git add --all -- . ':!*/durations.txt' ':!bench/figures.json' ':!docs/reference/benchmarks.md'
  git write-tree
)

# Runs the selected parts, except those that have passed on this tree. resume_parts FOLDER keeps that record in FOLDER.
resume_parts() {
  local tree name open=()
  tree=$(hash_tree)
  mkdir -p "$1/$tree"
  for name in "${selected[@]}"; do
    if [[ -e $1/$tree/$name ]]; then
      results+=("$(<"$1/$tree/$name"), in an earlier run")
      continue
    fi
    run_part "$name"
    if [[ $(hash_tree) != "$tree" ]]; then
      results+=("the working tree changed during $name, so its result does not count; run $0 again")
      failures+=("$name")
      return
    fi
    if [[ $result == passed ]]; then echo "${results[-1]}${TENANTRY_SEED:+ with seed $TENANTRY_SEED}" >"$1/$tree/$name"; fi
  done
  for name in "${names[@]}"; do [[ -e $1/$tree/$name ]] || open+=("$name"); done
  results+=("parts that have not passed on tree $tree: ${open[*]:-none}")
}

# Prints all results, and exits with 1 if a part has failed.
report() {
  printf '%s\n' '' "${results[@]}"
  if ((${#failures[@]} > 0)); then
    echo "FAILED: ${failures[*]}"
    exit 1
  fi
}
