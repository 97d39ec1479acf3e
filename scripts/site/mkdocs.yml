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
  - Start: [install.md, 1-replay.md, 2-sweep-in-ci.md, 3-curves.md, servers.md,
      what-results-prove.md]
  - Common questions: [lose-a-region.md, choose-a-policy.md, safe-retries.md, services.md,
      rolling-restart.md, rolling-upgrade.md, choose-timeouts.md, three-or-five.md,
      figure-for-a-paper.md]
  - Describe your system: [scenario-file.md, zones.md, faults.md, checks.md, consensus.md]
  - Find bugs: [sweeps.md, failures.md, page.md]
  - Test your own code: [other-languages.md, your-own-raft.md, cpp.md]
  - Plan for load: [curves.md, balancing.md, proxies.md, load-effects.md, inference.md]
  - Build a platform: [detection.md, replication.md, sharding.md, locks.md, recovery.md]
  - Operate it: [monitoring.md, tracing.md, diagnosis.md, platform.md]
  - Take results elsewhere: [results.md, exports.md]
  - Reference: [glossary.md, reference/commands.md, reference/keys.md, reference/algorithms.md,
      reference/faults.md, reference/checks.md, reference/metrics.md, reference/policies.md,
      changelog.md]
