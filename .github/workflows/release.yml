# Publishes a release for a tag such as v0.5.0: the packages with their checksums, and the guide on
# GitHub Pages. ../CONTRIBUTING.md says what the repository needs for that.
name: release
on:
  push:
    tags: ['v*']
permissions:
  contents: read
defaults:
  run:
    shell: bash
jobs:
  build:
    runs-on: ubuntu-latest
    container: debian:12
    timeout-minutes: 60
    steps:
      # Without Git, the checkout is a plain copy, and `sweep --emit github` knows no repository.
      - name: Install Git
        run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v7
      - name: The tag must match the version and the change log
        run: |
          version=$(sed -n 's/^project(ballast VERSION \([^ ]*\) .*/\1/p' CMakeLists.txt)
          if [[ $GITHUB_REF_NAME != "v$version" ]]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but CMakeLists.txt says $version."
            exit 1
          fi
          # The notes are shown outside the repository, so their links must be absolute.
          tree=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME
          folder=$tree/scenarios/guide/reference
          sed -n "/^## $version\$/,/^## /{/^## /!p}" scenarios/guide/reference/changelog.md |
            sed -E "s|\]\(#|](changelog.md#|g; s|\]\(([^):]+)\)|]($folder/\1)|g" >notes.md
          if [[ ! -s notes.md ]]; then
            echo "::error::scenarios/guide/reference/changelog.md has no section $version."
            exit 1
          fi
      - uses: ./.github/actions/toolchain
      - name: Build, and test the packages
        run: |
          scripts/setup --test --plot --release
          scripts/ballast --version
          ctest --test-dir build/release --output-on-failure -R '/(fingerprints.sh|release.py)$'
          build/release/ballast sweep scenarios/guide/first.json --emit github |
            grep -F "uses: $GITHUB_REPOSITORY/"
      - name: Pack
        run: |
          cpack --config build/release/CPackConfig.cmake -B build/packages
          cd build/packages
          sha256sum -- *.tar.gz *.deb >SHA256SUMS
          mkdir ../published
          mv -- *.tar.gz *.deb SHA256SUMS ../../notes.md ../published
      - name: Write the site
        run: mkdocs build -f scripts/site/mkdocs.yml
      - uses: actions/upload-artifact@v7
        with:
          name: packages
          path: build/published
      - uses: actions/upload-pages-artifact@v5
        with:
          path: build/site
  publish:
    needs: build
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: packages
      - env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum --check SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file notes.md \
            --title "Ballast ${GITHUB_REF_NAME#v}" ./*.tar.gz ./*.deb SHA256SUMS
  pages:
    needs: publish
    runs-on: ubuntu-latest
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployed.outputs.page_url }}
    steps:
      - uses: actions/deploy-pages@v5
        id: deployed
