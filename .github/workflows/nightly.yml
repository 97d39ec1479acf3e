# Runs every step of scripts/nightly. Together they exceed the six hours that GitHub allows a job,
# so each step is a job of its own. A step that is skipped fails its job.
name: nightly
on:
  schedule:
    - cron: '17 1 * * *'
  workflow_dispatch:
permissions:
  contents: read
defaults:
  run:
    shell: bash
jobs:
  plan:
    runs-on: ubuntu-latest
    outputs:
      steps: ${{ steps.list.outputs.steps }}
    steps:
      - uses: actions/checkout@v4
      # A step with a weight fills its budget. For any other step, the budget is only a limit.
      - id: list
        run: |
          steps=$(scripts/nightly --list | jq -Rnc '[inputs |
            {name: split(" ")[0], budget: (if test(", weight [0-9]") then "1h" else "4h" end)}]')
          echo "steps=$steps" >>"$GITHUB_OUTPUT"
  step:
    name: ${{ matrix.step.name }}
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        step: ${{ fromJSON(needs.plan.outputs.steps) }}
    runs-on: ubuntu-latest
    container:
      image: debian:12
      # The test of Slurm needs a network namespace, and clang's sanitizers need the sysctl below.
      options: --init --privileged
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/actions/compiler-cache
        with:
          name: debian-12
      - name: Randomise no more address bits than the sanitizers of clang 14 can bear
        run: echo 28 >/proc/sys/vm/mmap_rnd_bits
      - if: contains(fromJSON('["conda", "collector", "long"]'), matrix.step.name)
        uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: scripts/nightly --for ${{ matrix.step.budget }} ${{ matrix.step.name }}
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: nightly-${{ matrix.step.name }}
          path: results/nightly
