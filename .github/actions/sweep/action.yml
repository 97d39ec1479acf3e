name: Ballast sweep
description: Installs Ballast, runs a sweep, and publishes its JUnit file whatever the verdict.
inputs:
  arguments:
    description: >-
      The arguments of `ballast sweep`, quoted as for Bash, without --out. If there are none, the
      action only installs Ballast.
  archive:
    description: >-
      The path or URL of a release archive. Without one, the action builds the version of Ballast
      that it belongs to, and caches the build. Pull requests share only the caches of their base
      branch and the default branch, so let the workflow run on that branch too.
  simulator:
    description: The name that your CMakeLists.txt gives to ballast_add_simulator(), if any.
    default: ballast
  allow-programs:
    description: Whether the scenarios may start the programs that they name.
    default: 'false'
  name:
    description: >-
      The results go to results/NAME. They are published as the artifacts NAME-junit and, after a
      failure, NAME. Each sweep of a workflow needs a name of its own.
    default: sweep
runs:
  using: composite
  steps:
    - name: Install the archive
      if: inputs.archive != ''
      shell: bash
      env:
        ARCHIVE: ${{ inputs.archive }}
      run: |
        rm -rf .ballast/installed
        mkdir -p .ballast/installed
        if [[ $ARCHIVE == *://* ]]; then
          curl --fail --silent --show-error --location --retry 3 -o .ballast/archive "$ARCHIVE"
          ARCHIVE=.ballast/archive
        fi
        tar -xzf "$ARCHIVE" -C .ballast/installed --strip-components 1

    # The key depends on the sources, because a branch or a tag can move.
    - name: Identify the sources
      id: sources
      if: inputs.archive == ''
      shell: bash
      run: |
        cd "$GITHUB_ACTION_PATH/../../.."
        digest=$(find CMakeLists.txt CMakePresets.json sim algorithms scenarios scripts -type f \
          -exec sha256sum {} + | LC_ALL=C sort | sha256sum)
        . /etc/os-release
        echo "key=ballast-$ID-$VERSION_ID-$(uname -m)-${digest%% *}" >>"$GITHUB_OUTPUT"
    - uses: actions/cache/restore@v6
      id: cache
      if: inputs.archive == ''
      with:
        path: .ballast/installed
        key: ${{ steps.sources.outputs.key }}
    - name: Check the compiler and CMake
      id: tools
      if: >-
        inputs.simulator != 'ballast' ||
        (inputs.archive == '' && steps.cache.outputs.cache-hit != 'true')
      shell: bash
      run: '"$GITHUB_ACTION_PATH/toolchain" --check || echo old=true >>"$GITHUB_OUTPUT"'
    - uses: mamba-org/setup-micromamba@v3
      if: steps.tools.outputs.old == 'true'
      with:
        init-shell: none
    - name: Install a compiler and CMake
      if: steps.tools.outputs.old == 'true'
      shell: bash
      run: |
        "$GITHUB_ACTION_PATH/toolchain" "$RUNNER_TEMP/toolchain"
        echo "$RUNNER_TEMP/toolchain/bin" >>"$GITHUB_PATH"
    - name: Build Ballast
      if: inputs.archive == '' && steps.cache.outputs.cache-hit != 'true'
      shell: bash
      run: |
        "$GITHUB_ACTION_PATH/../../../scripts/ballast" --version
        cmake --install "$GITHUB_ACTION_PATH/../../../build/release" --prefix .ballast/installed
    # Saving now keeps the build even if the sweep fails.
    - uses: actions/cache/save@v6
      if: inputs.archive == '' && steps.cache.outputs.cache-hit != 'true'
      with:
        path: .ballast/installed
        key: ${{ steps.sources.outputs.key }}

    - name: Build your simulator
      if: inputs.simulator != 'ballast'
      shell: bash
      env:
        SIMULATOR: ${{ inputs.simulator }}
      run: |
        cmake -S . -B .ballast/build -DCMAKE_BUILD_TYPE=Release \
          -DCMAKE_PREFIX_PATH="$PWD/.ballast/installed" \
          -DCMAKE_RUNTIME_OUTPUT_DIRECTORY="$PWD/.ballast/installed/bin"
        cmake --build .ballast/build --target "$SIMULATOR" --parallel "$(nproc)"
    - name: Put Ballast on the PATH
      shell: bash
      run: echo "$PWD/.ballast/installed/bin" >>"$GITHUB_PATH"

    - name: Sweep
      if: inputs.arguments != ''
      shell: bash
      env:
        SIMULATOR: ${{ inputs.simulator }}
        ARGUMENTS: ${{ inputs.arguments }}
        ALLOW_PROGRAMS: ${{ inputs.allow-programs }}
        RESULTS: results/${{ inputs.name }}
      run: |
        eval "arguments=($ARGUMENTS)"
        [[ $ALLOW_PROGRAMS != true ]] || arguments+=(--allow-programs)
        "$SIMULATOR" sweep "${arguments[@]}" --out "$RESULTS"
    - name: Report a sweep that could not start
      if: always() && inputs.arguments != ''
      shell: bash
      env:
        RESULTS: results/${{ inputs.name }}
      run: |
        mkdir -p "$RESULTS"
        [[ -e $RESULTS/junit.xml ]] || cat >"$RESULTS/junit.xml" <<'END'
        <testsuites><testsuite name="ballast" tests="1" errors="1"><testcase name="sweep">
        <error message="The sweep gave no verdict. The log of the job says why."/>
        </testcase></testsuite></testsuites>
        END
    - uses: actions/upload-artifact@v7
      if: always() && inputs.arguments != ''
      with:
        name: ${{ inputs.name }}-junit
        path: results/${{ inputs.name }}/junit.xml
    - uses: actions/upload-artifact@v7
      if: failure() && inputs.arguments != ''
      with:
        name: ${{ inputs.name }}
        path: results/${{ inputs.name }}
