# Builds the files of a release, tries each archive on its own system, and attaches the files to a draft.
# docs/development/RELEASING.md says how a release is made.
name: Release

on:
  push:
    tags: ['v[0-9]*']

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    # Linked here, the native program needs only glibc 2.34, and runs on every x86-64 processor. scripts/release checks both.
    container: debian:12
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends build-essential ca-certificates curl git libicu72 xz-utils
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 10.0.x
      - uses: azure/setup-helm@v4
      - run: >-
          scripts/release --tag "$GITHUB_REF_NAME" --repository "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
          --latest-runtime artifacts/release
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: artifacts/release
          compression-level: 0
          if-no-files-found: error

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

  # Only this job may write to the repository, and it runs no code of the build.
  draft:
    needs: start
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - run: sha256sum --check SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "Keva ${GITHUB_REF_NAME#v}" --notes '' ./*
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
