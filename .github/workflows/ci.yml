# All checks live in .ci/run, so that they are the same here and on a developer's machine.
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
  ci:
    # The image has rustup, a C compiler, Git and Java, which .ci/run needs.
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
      - uses: actions/setup-go@v7
        with:
          go-version-file: core/lab/maelstrom/go/go.mod
      - run: .ci/run
