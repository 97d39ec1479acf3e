# A short sweep for each pull request. Save as .github/workflows/pull_request.yml.
#
# The sweep first replays the fixed failures in tests/corpus. Its seeds never change, so only a
# change of the code turns it red. For new seeds each night, add --shards N to `--emit github`.
name: pull request
on: [pull_request, push]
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
    # The job also runs on the default branch, because all pull requests share that branch's cache.
    if: github.event_name != 'push' || github.ref_name == github.event.repository.default_branch
    runs-on: ubuntu-latest
    container: buildpack-deps:bookworm
    steps:
      - uses: actions/checkout@v7
@install_programs@
@use_action@
          simulator: ${{ env.SIMULATOR }}
          allow-programs: @has_programs@
          arguments: >-
            @arguments@
