# Calls the project's scripts, which install what they need. This workflow has passed actionlint, but it has not run on GitHub.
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
  readme:
    name: The README's two commands
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
          generate-run-shell: false
      - run: sudo sh packaging/install-toolchain.sh gcc cmake python
      - run: sh packaging/quickstart.sh --check
      - run: sh tests/run.sh

  gate:
    name: The whole gate
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The gate needs Debian 12 for its linters, and creates namespaces, mounts and cgroups.
    container:
      image: debian:12
      options: --privileged --init
    steps:
      # Without Git, the checkout has no history, which the upgrade tests and the linters need.
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      # The image has no machine id, and the gate counts the skip of the agent's test of it as a failure.
      - run: tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
          generate-run-shell: false
      - run: sh packaging/install-toolchain.sh
      - run: sh .ci/run
