name: compiler cache
description: Configures the release build with ccache, and keeps its cache from one run to the next.
inputs:
  name:
    description: Jobs with the same name share a cache.
    required: true
runs:
  using: composite
  steps:
    - uses: ./.github/actions/toolchain
    - shell: bash
      run: |
        apt-get install -y -q --no-install-recommends ccache
        echo "CCACHE_DIR=$PWD/build/ccache" >>"$GITHUB_ENV"
        echo "CCACHE_MAXSIZE=1G" >>"$GITHUB_ENV"
        scripts/setup --test
        cmake --preset release -DBALLAST_CCACHE=ON
    - uses: actions/cache@v6
      with:
        path: build/ccache
        key: ccache-${{ inputs.name }}-${{ github.sha }}
        restore-keys: ccache-${{ inputs.name }}-
