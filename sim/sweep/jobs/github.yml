# A nightly sweep in @count@ shards. Save as .github/workflows/sweep.yml.
#
# Each sweep first replays the corpus of earlier failures. To add one, download the artifact
# "sweep", fix the bug, and run `ballast replay failures/ID --fixed --keep tests/corpus`.
name: sweep
on:
  schedule:
    - cron: '23 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
defaults:
  run:
    shell: bash
env:
  # "ballast", or the name that your CMakeLists.txt gives to ballast_add_simulator().
  SIMULATOR: '@simulator@'
jobs:
  # All jobs share one build, because the merge rejects parts of two builds.
  build:
    runs-on: ubuntu-latest
    container: buildpack-deps:bookworm
    steps:
      - uses: actions/checkout@v7
@use_action@
          simulator: ${{ env.SIMULATOR }}
      - run: cp "$(command -v "$SIMULATOR")" ballast-simulator
      - uses: actions/upload-artifact@v7
        with:
          name: simulator
          path: ballast-simulator
  shard:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        shard: [@shards@]
    runs-on: ubuntu-latest
    container: buildpack-deps:bookworm
    steps:
      - uses: actions/checkout@v7
@install_programs@
      - uses: actions/download-artifact@v8
        with:
          name: simulator
      - name: Sweep seeds that no earlier night has seen
        run: |
          chmod +x ballast-simulator
          offset=$(((GITHUB_RUN_NUMBER - 1) * @seed_span@))
          @consent@./ballast-simulator sweep @nightly_arguments@ \
            --shard ${{ matrix.shard }}/@count@ --out .ballast/part
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}  # an unfinished shard may have found failures too
        with:
          name: part-${{ matrix.shard }}
          path: .ballast/part
          include-hidden-files: true
  merge:
    needs: [build, shard]
    if: ${{ !cancelled() && needs.build.result == 'success' }}
    runs-on: ubuntu-latest
    container: buildpack-deps:bookworm
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          name: simulator
      - uses: actions/download-artifact@v8
        with:
          pattern: part-*
          path: .ballast/parts
      - name: Judge all shards together
        run: |
          chmod +x ballast-simulator
          ./ballast-simulator merge .ballast/parts --out results/nightly
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: sweep
          path: results/nightly
