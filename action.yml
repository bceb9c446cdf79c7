name: Set up Tenantry
description: Installs the tenantry command from a release, verifies its checksum, and can start an embedded host cluster.
branding:
  icon: layers
  color: blue

inputs:
  version:
    description: The version to install, or latest. The default is the version that this action is from.
    default: ''
  repository:
    description: OWNER/NAME of the repository with the releases. Only a checked-out copy of this action needs it.
    default: ''
  up:
    description: Whether to run "tenantry up --detach". Later tenantry commands of the job then use that host.
    default: 'false'

runs:
  using: composite
  steps:
    - name: Install Tenantry
      shell: bash
      env:
        TENANTRY_VERSION: ${{ inputs.version }}
        TENANTRY_REPOSITORY: ${{ inputs.repository || github.action_repository }}
        UP: ${{ inputs.up }}
      run: |
        if [[ $UP != true && $UP != false ]]; then
          echo "the input \"up\" is \"$UP\", it must be true or false" >&2
          exit 1
        fi
        own=$(sed -n 's/^  "version": "\(.*\)",$/\1/p' "$GITHUB_ACTION_PATH/package.json")
        export TENANTRY_VERSION=${TENANTRY_VERSION:-$own} TENANTRY_PREFIX=$RUNNER_TEMP/tenantry
        export PATH=$TENANTRY_PREFIX/bin:$PATH
        /bin/sh "$GITHUB_ACTION_PATH/install.sh"
        echo "$TENANTRY_PREFIX/bin" >> "$GITHUB_PATH"
        if [[ $UP == true ]]; then tenantry up --detach; fi
