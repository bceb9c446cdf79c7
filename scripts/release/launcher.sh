#!/bin/sh
# Starts Tenantry on the Node of its archive. A symbolic link to this file works too, and PATH may be empty.
tenantry_file=$0
while :; do
  case $tenantry_file in */*) ;; *) tenantry_file=./$tenantry_file ;; esac
  [ -L "$tenantry_file" ] || break
  tenantry_link=$(command -p readlink "$tenantry_file") || exit
  case $tenantry_link in
    /*) tenantry_file=$tenantry_link ;;
    *) tenantry_file=${tenantry_file%/*}/$tenantry_link ;;
  esac
done
tenantry_root=$(CDPATH='' cd -P -- "${tenantry_file%/*}/.." && pwd) || exit
tenantry_node=$tenantry_root/libexec/node
if [ ! -e "$tenantry_node" ]; then
  echo "tenantry: $tenantry_node is missing; extract the whole archive again." >&2
  exit 1
fi

# Minimal systems lack libatomic. Only they get the archive's copy, because the user's commands inherit the variable.
if [ -d "$tenantry_root/lib/fallback" ] && ! "$tenantry_node" --version >/dev/null 2>&1; then
  export LD_LIBRARY_PATH="${LD_LIBRARY_PATH:+$LD_LIBRARY_PATH:}$tenantry_root/lib/fallback"
  if ! "$tenantry_node" --version >/dev/null; then
    echo "tenantry: $tenantry_node cannot start. It needs glibc 2.28 or later, libstdc++ and the architecture in the archive's name." >&2
    echo 'On Alpine and other systems with musl, use the npm package with Node 26.' >&2
    exit 1
  fi
fi
exec "$tenantry_node" "$tenantry_root/lib/node_modules/tenantry/bin/tenantry.js" "$@"
