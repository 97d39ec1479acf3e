# Runs the gate on the current and the previous release of Debian.
name: ci
on: [push, pull_request]
permissions:
  contents: read
jobs:
  gate:
    strategy:
      fail-fast: false
      matrix:
        debian: [12, 13]
    runs-on: ubuntu-latest
    container:
      image: debian:${{ matrix.debian }}
      options: --init
    timeout-minutes: 90
    steps:
      # The linters need the history to tell new files from old ones. Without Git, the checkout is
      # a plain copy. The workspace belongs to another user than the container's.
      - name: Install Git
        run: |
          apt-get update && apt-get install -y --no-install-recommends ca-certificates git
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: ./.github/actions/compiler-cache
        with:
          name: debian-${{ matrix.debian }}
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs-debian-${{ matrix.debian }}
          path: build/test-logs
