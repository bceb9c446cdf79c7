#!/usr/bin/env bash
# Signs and publishes a built release. The release workflow runs it, with GH_TOKEN and an OIDC identity. A second run
# skips the steps that cannot be repeated.
#
# Usage: scripts/release/publish.sh DIR
set -euo pipefail
dir=$(cd "${1:?usage: scripts/release/publish.sh DIR}" && pwd)
image=$(<"$dir/image.txt")
tagged=${image%@*}
version=${tagged##*:}
repository=${tagged%:*}
prerelease=
[[ $version != *-* ]] || prerelease=next

"$(dirname "$0")/push.sh" "$dir"
chart=$repository/charts/tenantry
chart_digest=$(skopeo inspect --raw "docker://$chart:$version" | sha256sum)
cosign sign --yes "$repository@${image#*@}" "$chart@sha256:${chart_digest%% *}"
cosign sign-blob --yes --bundle "$dir/SHA256SUMS.sigstore.json" "$dir/SHA256SUMS"

if ! gh release view "v$version" >/dev/null 2>&1; then
  gh release create "v$version" "$dir"/* --verify-tag ${prerelease:+--prerelease} --title "Tenantry $version" \
    --notes "The [changelog](https://github.com/$GH_REPO/blob/v$version/CHANGELOG.md) has the changes and the upgrade steps. Image: \`$image\`"
fi
if [[ -z $(npm view "tenantry@$version" version 2>/dev/null) ]]; then
  npm publish "$dir/tenantry-$version.tgz" --provenance --access public --tag "${prerelease:-latest}"
fi

if [[ -n ${HOMEBREW_TAP-} && -z $prerelease ]]; then
  export GH_TOKEN=$HOMEBREW_TAP_TOKEN
  formula=repos/$HOMEBREW_TAP/contents/Formula/tenantry.rb
  # A new tap has no formula to replace.
  previous=$(gh api "$formula" --jq .sha 2>/dev/null) || previous=
  gh api --silent --method PUT "$formula" -f message="tenantry $version" -f content="$(base64 -w0 "$dir/tenantry.rb")" \
    ${previous:+-f sha="$previous"}
fi
