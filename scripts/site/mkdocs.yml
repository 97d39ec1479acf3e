# The guide as a web site: mkdocs build -f scripts/site/mkdocs.yml, or serve for a preview.
site_name: Ballast
docs_dir: ../../scenarios/guide
site_dir: ../../build/site
use_directory_urls: false
strict: true
hooks: [fences.py]
theme:
  name: material
  font: false
  palette:
    - { media: "(prefers-color-scheme: light)", scheme: default }
    - { media: "(prefers-color-scheme: dark)", scheme: slate }
markdown_extensions:
  - toc: { permalink: true }
nav:
  - README.md
  - Tutorials:
      - tutorials/1-replay.md
      - tutorials/2-sweep-in-ci.md
      - tutorials/3-curves.md
      - tutorials/servers.md
      - tutorials/your-own-raft.md
  - How to:
      - how-to/install.md
      - how-to/lose-a-region.md
      - how-to/choose-a-policy.md
      - how-to/choose-timeouts.md
      - how-to/three-or-five.md
      - how-to/safe-retries.md
      - how-to/services.md
      - how-to/rolling-restart.md
      - how-to/rolling-upgrade.md
      - how-to/what-to-buy.md
      - how-to/other-languages.md
      - how-to/cpp.md
      - how-to/threads.md
      - how-to/maelstrom.md
      - how-to/own-policy.md
      - how-to/proxies.md
      - how-to/check-a-history.md
      - how-to/ci.md
      - how-to/failures.md
      - how-to/page.md
      - how-to/figure-for-a-paper.md
      - how-to/exports.md
  - Explanation:
      - explanation/scenario-file.md
      - explanation/faults.md
      - explanation/checks.md
      - explanation/sweeps.md
      - explanation/curves.md
      - explanation/what-results-prove.md
      - explanation/consensus.md
      - explanation/zones.md
      - explanation/balancing.md
      - explanation/load-effects.md
      - explanation/inference.md
      - explanation/detection.md
      - explanation/replication.md
      - explanation/sharding.md
      - explanation/locks.md
      - explanation/recovery.md
      - explanation/monitoring.md
      - explanation/tracing.md
      - explanation/diagnosis.md
      - explanation/platform.md
  - Reference:
      - reference/glossary.md
      - reference/commands.md
      - reference/keys.md
      - reference/algorithms.md
      - reference/faults.md
      - reference/checks.md
      - reference/metrics.md
      - reference/policies.md
      - reference/scenario-rules.md
      - reference/fault-rules.md
      - reference/check-rules.md
      - reference/sweep-rules.md
      - reference/curve-rules.md
      - reference/host.md
      - reference/protocol.md
      - reference/results.md
      - reference/known-limits.md
      - reference/changelog.md
      - reference/stability.md
