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
      - uses: actions/checkout@v7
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
      # The test of Slurm needs a network namespace.
      options: --init --privileged
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/compiler-cache
        with:
          name: debian-12
      - run: scripts/nightly --for ${{ matrix.step.budget }} ${{ matrix.step.name }}
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: nightly-${{ matrix.step.name }}
          path: results/nightly
