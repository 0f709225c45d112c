name: Tests

on: [push, pull_request]

permissions: {}

concurrency:
  group: tests-${{ github.ref }}
  cancel-in-progress: true

jobs:
  linux:
    name: ${{ matrix.stage }}
    strategy:
      fail-fast: false
      matrix:
        stage: [lint, readme, thorough, portable, go, browser]
    runs-on: ubuntu-24.04
    timeout-minutes: 120 # ends a job that hangs; over three times the longest stage on two cores
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          fetch-depth: 0    # the test of a rolling upgrade runs an earlier release
      - uses: actions/setup-python@v6
        with:
          python-version: "3.11" # the oldest
      - uses: actions/setup-go@v6
        with:
          go-version: stable
          cache: false # the project has no go.sum
      - uses: mamba-org/setup-micromamba@v3 # for the linters, and a newer Python
        with:
          init-shell: none
          generate-run-shell: false
          post-cleanup: none
      - run: .ci/run ${{ matrix.stage }}

  portable:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: "3.13"
      - run: .ci/portable
        shell: bash
