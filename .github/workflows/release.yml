# Publishes the release of a tag. .github/RELEASING.md describes the procedure and the settings.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}

jobs:
  upgrades:
    uses: ./.github/workflows/upgrades.yml

  release:
    needs: upgrades
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: write # to create the release
      packages: write # to push to GitHub's container registry
    env:
      REGISTRY: ${{ vars.REGISTRY }}
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # cmd/release clones the checkout, with its tags
          persist-credentials: false
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
          cache: false # a release is built from the source alone
      - name: Install the tool that downloads the image's packages
        run: sudo apt-get update -qq && sudo apt-get install -y -qq --no-install-recommends mmdebstrap debian-archive-keyring
      - name: Log in to the registry
        if: env.REGISTRY != ''
        env:
          REGISTRY_USER: ${{ vars.REGISTRY_USER || github.actor }}
          REGISTRY_PASSWORD: ${{ vars.REGISTRY_USER == '' && github.token || secrets.REGISTRY_PASSWORD }}
        run: printenv REGISTRY_PASSWORD | docker login "${REGISTRY%%/*}" --username "$REGISTRY_USER" --password-stdin
      - name: Build the files, and push the image and the chart
        run: go run -C cmd/release . -tag "$GITHUB_REF_NAME" -registry "$REGISTRY"
      - name: Verify the checksums
        working-directory: dist
        run: sha256sum --check --strict SHA256SUMS
      - name: Publish the files
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          manual=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/cmd/troupe/manual
          notes="See the [changelog]($manual/changelog.md) and [installation]($manual/install.md)."
          if [ -n "$REGISTRY" ]; then
            notes+=" The image is \`$REGISTRY/troupe:${GITHUB_REF_NAME#v}\`, and the chart is \`oci://$REGISTRY/charts/troupe\`."
          fi
          prerelease=false
          if [[ $GITHUB_REF_NAME == *-* ]]; then prerelease=true; fi
          gh release create "$GITHUB_REF_NAME" dist/* --repo "$GITHUB_REPOSITORY" --verify-tag --prerelease="$prerelease" \
            --title "Troupe ${GITHUB_REF_NAME#v}" --notes "$notes"
