#!/usr/bin/env bash
# Pushes the image and the chart of a built release to the registry in its image.txt. Needs skopeo and helm, logged in.
#
# Usage: scripts/release/push.sh DIR [ADDRESS]     ADDRESS is a registry without TLS that takes its place in tests
set -euo pipefail
dir=${1:?usage: scripts/release/push.sh DIR [ADDRESS]}
image=$(<"$dir/image.txt")
tagged=${image%@*}
version=${tagged##*:}
[[ -z ${2-} ]] || tagged=$2/${tagged#*/}

# The CLI and the chart contain the digest, so the push must fail rather than convert the image.
skopeo copy --all --preserve-digests ${2:+--dest-tls-verify=false} "oci-archive:$dir/tenantry_${version}_image.tar" "docker://$tagged"
helm push ${2:+--plain-http} "$dir/tenantry-chart-$version.tgz" "oci://${tagged%:*}/charts"
