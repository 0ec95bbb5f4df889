name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      # .ci/run installs packages of Debian 12.
      image: node:26-bookworm
      # The system tests create network namespaces and mounts, and need an init that reaps orphaned processes.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          # The tests of upgrades take the earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      # Git refuses a repository that belongs to another user.
      - run: chown -R root:root .
      - run: .ci/run
        env:
          HOME: /root

  portable:
    strategy:
      fail-fast: false
      matrix:
        runner: [windows-2025, macos-15, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: npm ci
      - run: npm run build:program
      # `npm run test:portable` would use the checkout's own Node instead of the one above.
      - run: node --test test/platforms/portable.test.ts
