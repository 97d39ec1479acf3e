# A short sweep for each pull request. Save as .github/workflows/pull_request.yml.
#
# Pin Ballast with two repository variables (a copy of Ballast's own repository needs neither):
#   gh variable set BALLAST_REPOSITORY --body OWNER/ballast
#   gh variable set BALLAST_REF --body COMMIT_OR_TAG
#
# The sweep first replays the fixed failures in tests/corpus. Its seeds never change, so only a
# change of the code turns it red. For new seeds each night, add --shards N to `--emit github`.
name: pull request
on: pull_request
permissions:
  contents: read
defaults:
  run:
    shell: bash
env:
  # "ballast", or the name that your CMakeLists.txt gives to ballast_add_simulator().
  SIMULATOR: '@simulator@'
jobs:
  sweep:
    runs-on: ubuntu-latest
    container: buildpack-deps:bookworm
    steps:
      - uses: actions/checkout@v4
      - uses: actions/checkout@v4
        id: pinned
        with:
          repository: ${{ vars.BALLAST_REPOSITORY || github.repository }}
          ref: ${{ vars.BALLAST_REF || github.sha }}
          path: .ballast/source
      - uses: actions/cache@v4
        with:
          path: .ballast/installed
          key: ballast-${{ runner.arch }}-${{ steps.pinned.outputs.commit }}
      # If a scenario names a "program" that must be compiled, compile it here too.
      - name: Build
        run: |
          .ballast/source/scripts/setup
          if [[ ! -e .ballast/installed ]]; then
            .ballast/source/scripts/ballast --version
            cmake --install .ballast/source/build/release --prefix .ballast/installed
          fi
          if [[ $SIMULATOR != ballast ]]; then
            cmake -S . -B .ballast/build -G Ninja -DCMAKE_BUILD_TYPE=Release \
              -DCMAKE_PREFIX_PATH="$PWD/.ballast/installed" \
              -DCMAKE_RUNTIME_OUTPUT_DIRECTORY="$PWD/.ballast/bin"
            cmake --build .ballast/build --target "$SIMULATOR"
          fi
      - name: Sweep
        run: |
          PATH=$PWD/.ballast/bin:$PWD/.ballast/installed/bin:$PATH
          @consent@"$SIMULATOR" sweep @arguments@ --out results/pull_request
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: sweep
          path: results/pull_request
