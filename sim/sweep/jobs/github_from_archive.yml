      # Commit Ballast's release archive as ballast.tar.gz, or name its path or URL with
      #   gh variable set BALLAST_ARCHIVE
      - name: Take the action from the archive
        env:
          ARCHIVE: ${{ vars.BALLAST_ARCHIVE || 'ballast.tar.gz' }}
        run: |
          mkdir -p .ballast
          if [[ $ARCHIVE == *://* ]]; then
            curl -fsSL --retry 3 -o .ballast/ballast.tar.gz "$ARCHIVE"
          elif ! cp "$ARCHIVE" .ballast/ballast.tar.gz; then
            echo '::error::Commit ballast.tar.gz, or set the repository variable BALLAST_ARCHIVE.'
            exit 1
          fi
          tar -xzf .ballast/ballast.tar.gz -C .ballast --strip-components 3 \
            --wildcards '*/share/ballast/action'
      - uses: ./.ballast/action
        with:
          archive: .ballast/ballast.tar.gz
