# Builds the files, the image and the site of a release, and tries each program on its own system. Publishes them when the owner approves.
# docs/development/RELEASING.md says how a release is made.
name: Release

on:
  push:
    tags: ['v[0-9]*']
  # A run by hand is a trial. It ends before the job 'draft'.
  workflow_dispatch:

permissions:
  contents: read

env:
  REPOSITORY_URL: ${{ github.server_url }}/${{ github.repository }}
  SDK: scripts/lib/release-tools/global.json

jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    # Linked here, the native program needs only glibc 2.34. scripts/release checks that.
    container: debian:12
    outputs:
      registry: ${{ steps.names.outputs.registry }}
      version: ${{ steps.names.outputs.version }}
    steps:
      # A registry's names are in lower case.
      - id: names
        run: printf '%s\n' "registry=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}" "version=${GITHUB_REF_NAME#v}" >>"$GITHUB_OUTPUT"
        shell: bash
      - run: apt-get update && apt-get install -y --no-install-recommends build-essential ca-certificates curl git jq libicu72 xz-utils
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: ${{ env.SDK }}
      - uses: azure/setup-helm@v5
      - run: scripts/release ${TAG:+--tag "$TAG"} --repository "$REPOSITORY_URL" --image "$REGISTRY/keva" artifacts/release
        env:
          TAG: ${{ github.event_name == 'push' && github.ref_name || '' }}
          REGISTRY: ${{ steps.names.outputs.registry }}
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: artifacts/release
          compression-level: 0
          if-no-files-found: error

  image:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    outputs:
      digest: ${{ steps.image.outputs.digest }}
    steps:
      - run: sudo apt-get update && sudo apt-get install -y --no-install-recommends buildah qemu-user-static skopeo
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: downloads
      - id: image
        run: |
          sudo scripts/release-image --repository "$REPOSITORY_URL" downloads image
          echo "digest=sha256:$(sha256sum <image/manifest.json | cut -c1-64)" >>"$GITHUB_OUTPUT"
      - uses: actions/upload-artifact@v7
        with:
          name: image
          path: image
          compression-level: 0
          if-no-files-found: error

  site:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: ${{ env.SDK }}
        env:
          # Beside the runner's own SDKs, the latest one would be chosen.
          DOTNET_INSTALL_DIR: ${{ runner.temp }}/dotnet
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: scripts/site --repository "$REPOSITORY_URL" --ref "$GITHUB_REF_NAME"
        env:
          RestoreLockedMode: 'true'
      - uses: actions/upload-pages-artifact@v5
        with:
          path: artifacts/site
          # By default, the site would be gone after one day, but the owner has 30 days to approve.
          retention-days: 35

  start-image:
    needs: image
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 15
    steps:
      - run: sudo apt-get update && sudo apt-get install -y --no-install-recommends skopeo
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: image
          path: image
      - run: skopeo copy dir:image docker-archive:image.tar:keva:trial && docker load --input image.tar
      - run: scripts/lib/try-image docker keva:trial

  start:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        include:
          - { archive: linux-x64.tar.gz, runner: ubuntu-latest }
          - { archive: linux-arm64.tar.gz, runner: ubuntu-24.04-arm }
          - { archive: linux-musl-x64.tar.gz, runner: ubuntu-latest, container: 'alpine:3' }
          - { archive: osx-arm64.tar.gz, runner: macos-latest }
          - { archive: win-x64.zip, runner: windows-latest }
    runs-on: ${{ matrix.runner }}
    container: ${{ matrix.container }}
    timeout-minutes: 15
    steps:
      - if: matrix.container
        run: apk add bash libstdc++
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: downloads
      - name: Try keva dev, the client commands, a killed leader and a restore
        run: bash scripts/lib/try-archive downloads/keva-*-${{ matrix.archive }}
        shell: bash

  # The owner writes the notes into this draft before approving.
  draft:
    if: github.event_name == 'push'
    needs: [site, start, start-image]
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - run: sha256sum --check SHA256SUMS
      - name: Refuse a second release of this tag
        run: |
          if gh release view "$GITHUB_REF_NAME"; then
            echo "This tag has a release already. If it is an incomplete draft, delete the draft, and run this job again." >&2
            exit 1
          fi
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "Keva ${GITHUB_REF_NAME#v}" --notes '' ./*

  # Nothing is public before this job. It compiles nothing, and runs no program of the build.
  publish:
    needs: [build, image, draft]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: release
    permissions:
      actions: read # for the environment's rules
      attestations: write
      contents: read
      id-token: write # for the attestations, and for nuget.org
      packages: write
    env:
      REGISTRY: ${{ needs.build.outputs.registry }}
      SBOM: downloads/keva-${{ needs.build.outputs.version }}.cdx.json
    steps:
      # GitHub creates a missing environment by itself, without any protection.
      - name: Refuse to publish unless the environment asks for an approval
        run: gh api "repos/$GITHUB_REPOSITORY/environments/release" | jq --exit-status 'any(.protection_rules[]; .reviewers)'
        shell: bash
        env:
          GH_TOKEN: ${{ github.token }}
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: ${{ env.SDK }}
      - uses: azure/setup-helm@v5
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: downloads
      - uses: actions/download-artifact@v8
        with:
          name: image
          path: image
      - name: Attest the origin of all files
        uses: actions/attest@v4
        with:
          subject-checksums: downloads/SHA256SUMS
      - name: Attest the SBOM of the programs
        uses: actions/attest@v4
        with:
          subject-path: |
            downloads/*64.tar.gz
            downloads/*64.zip
          sbom-path: ${{ env.SBOM }}
      - name: Attest the origin of the image
        uses: actions/attest@v4
        with:
          subject-name: ${{ env.REGISTRY }}/keva
          subject-digest: ${{ needs.image.outputs.digest }}
      - name: Attest the SBOM of the image
        uses: actions/attest@v4
        with:
          subject-name: ${{ env.REGISTRY }}/keva
          subject-digest: ${{ needs.image.outputs.digest }}
          sbom-path: ${{ env.SBOM }}
      - id: nuget
        uses: NuGet/login@v1
        with:
          user: ${{ vars.NUGET_USER }}
      - name: Push the image, the chart and the packages
        run: |
          skopeo login --username "$GITHUB_ACTOR" --password-stdin ghcr.io <<<"$TOKEN"
          helm registry login --username "$GITHUB_ACTOR" --password-stdin ghcr.io <<<"$TOKEN"
          scripts/release-push --image "$REGISTRY/keva" --charts "$REGISTRY/charts" --nuget https://api.nuget.org/v3/index.json \
            downloads image
        env:
          NUGET_API_KEY: ${{ steps.nuget.outputs.NUGET_API_KEY }}
          REGISTRY_AUTH_FILE: ${{ runner.temp }}/login.json
          TOKEN: ${{ github.token }}

  announce:
    needs: publish
    runs-on: ubuntu-latest
    timeout-minutes: 5
    permissions:
      contents: write
    steps:
      - run: gh release edit "$GITHUB_REF_NAME" --draft=false
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}

  pages:
    needs: publish
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment:
      name: github-pages
      url: ${{ steps.pages.outputs.page_url }}
    permissions:
      id-token: write
      pages: write
    steps:
      - id: pages
        uses: actions/deploy-pages@v5
