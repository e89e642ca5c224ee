name: Release tests

on:
  schedule:
    - cron: '17 3 * * 1'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v4
        with:
          # Tests install from this repository.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 26
          cache: npm
      - uses: actions/setup-python@v5
        with:
          python-version-file: .python-version
      - uses: actions/setup-go@v5
        with:
          go-version-file: tools/temporal/go.mod
          cache-dependency-path: tools/temporal/go.sum
      - uses: mamba-org/setup-micromamba@v2
      - name: Install the system packages
        run: |
          sudo .ci/install nginx
          # Ubuntu's default keeps bubblewrap from creating its namespaces.
          sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: npm ci
      - run: .ci/with-postgresql npm run test:release
