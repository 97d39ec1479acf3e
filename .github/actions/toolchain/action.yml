name: toolchain
description: Gives a container of Debian micromamba, GCC 16, CMake 4.4 and Node.js 26.
runs:
  using: composite
  steps:
    - shell: bash
      run: |
        apt-get update -q
        apt-get install -y -q --no-install-recommends ca-certificates libc6-dev
    - uses: mamba-org/setup-micromamba@v3
      with:
        micromamba-binary-path: /usr/local/bin/micromamba
        init-shell: none
    - shell: bash
      run: |
        .github/actions/sweep/toolchain /opt/toolchain
        echo /opt/toolchain/bin >>"$GITHUB_PATH"
