name: test

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  linux:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the tests of upgrades build earlier commits
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - uses: astral-sh/setup-uv@v7
      - uses: mamba-org/setup-micromamba@v3
      # As root, which installing packages and starting Slurm need.
      - run: sudo --preserve-env env "PATH=$PATH" make ci

  other:
    strategy:
      fail-fast: false
      matrix:
        include:
          - {os: macos-15, target: test-portable}
          - {os: windows-2025, target: test-windows}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
      - name: Set up make
        if: runner.os == 'Windows'
        run: choco install make --no-progress
      - run: make run ${{ matrix.target }}
