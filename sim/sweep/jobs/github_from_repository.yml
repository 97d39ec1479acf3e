      # If Ballast's repository is private, share its actions under Settings, Actions, Access.
      - uses: @action@
        with:
          # If this variable has the path or URL of a release archive, nothing is built.
          archive: ${{ vars.BALLAST_ARCHIVE }}
