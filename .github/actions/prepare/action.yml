name: Prepare for the tests
description: Installs the programs that the checks in .ci expect, and restores the built Kubernetes programs.

runs:
  using: composite
  steps:
    - uses: actions/setup-node@48b55a011bda9f5d6aeb4c2d9c7362e8dae4041e # v6.4.0
      with:
        node-version: 24
    - uses: actions/setup-go@4a3601121dd01d1626a1e23e37211e3254c1c06c # v6.4.0
      with:
        go-version-file: tools/kubernetes/go.mod
        cache: false
    - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: |
          ~/.cache/tenantry/kubernetes
          ~/.cache/tenantry/programs
        key: programs-${{ runner.arch }}-${{ hashFiles('tools/*/go.sum', 'tools/**/*.go', 'scripts/kubernetes.ts', 'scripts/kubernetes/*') }}
    - name: Install micromamba
      shell: bash
      run: |
        "$CONDA/bin/conda" create --yes --quiet --prefix "$RUNNER_TEMP/mamba" --override-channels --channel conda-forge micromamba
        sudo ln -s "$RUNNER_TEMP/mamba/bin/micromamba" /usr/local/bin/micromamba
