# The guide as a web site: mkdocs build -f scripts/site/mkdocs.yml, or serve for a preview.
site_name: Ballast
docs_dir: ../../scenarios/guide
site_dir: ../../build/site
use_directory_urls: false
strict: true
hooks: [contents.py, fences.py]
theme:
  name: material
  font: false
  palette:
    - { media: "(prefers-color-scheme: light)", scheme: default }
    - { media: "(prefers-color-scheme: dark)", scheme: slate }
markdown_extensions:
  - toc: { permalink: true }
