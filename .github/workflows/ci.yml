name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      image: debian:12
      # Some tests mount a small file system and fill it, or create network namespaces. Others expect that ended processes are reaped.
      options: --privileged --init --volume /dev:/dev
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates curl git libatomic1 libicu72
      - uses: actions/checkout@v7
        with:
          # The tests build the previous release from the history.
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-dotnet@v6
        with:
          # The tests must see the runtime that a release will contain.
          global-json-file: scripts/lib/release-tools/global.json
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: azure/setup-helm@v5
      - run: bash .ci/run

  # The quick tests, with the latest SDK. When a system has passed for the first time, set its 'optional' to false.
  other-systems:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { runner: windows-latest, optional: true }
          - { runner: macos-latest, optional: true }
    runs-on: ${{ matrix.runner }}
    continue-on-error: ${{ matrix.optional }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
      # A job that runs out of time is cancelled, and that would fail the workflow. A step that runs out of time only fails.
      - run: dotnet test
        timeout-minutes: 50
