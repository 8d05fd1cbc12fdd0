name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

env:
  TAG: ${{ github.ref_name }}

jobs:
  test:
    uses: ./.github/workflows/test.yml

  vulncheck:
    uses: ./.github/workflows/vulncheck.yml

  # The groups of .ci/release.txt. The job test runs CI's steps.
  slow:
    strategy:
      fail-fast: false
      matrix:
        group: [clients, python, cluster, platforms, code, statistics, references]
    runs-on: ubuntu-24.04
    timeout-minutes: 360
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
      - run: sudo --preserve-env env "PATH=$PATH" make test-release ONLY=${{ matrix.group }}

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          check-latest: true
          cache: false # nothing that another job has built goes into a release
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - uses: astral-sh/setup-uv@v7
        with:
          enable-cache: false
      - uses: mamba-org/setup-micromamba@v3
      - run: make release
        env:
          DREY_DISTRIBUTION: ${{ vars.DREY_DISTRIBUTION }}
      - uses: actions/upload-artifact@v7
        with:
          name: dist
          path: dist
          if-no-files-found: error

  # The only job that may write, so it builds nothing.
  draft:
    needs: [test, vulncheck, slow, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: dist
          path: dist
      - run: make draft-release
        env:
          GH_TOKEN: ${{ github.token }}
