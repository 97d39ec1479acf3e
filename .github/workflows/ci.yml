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
      - uses: actions/checkout@v4
      - uses: ./.github/actions/compiler-cache
        with:
          name: debian-${{ matrix.debian }}
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs-debian-${{ matrix.debian }}
          path: build/test-logs
