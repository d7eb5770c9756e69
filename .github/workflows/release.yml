# Builds and tests the wheel and the archive of each system, and keeps them as artifacts of the run. It publishes nothing.
name: Release

on:
  push:
    tags: ["**"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  release:
    strategy:
      fail-fast: false
      matrix:
        # The program for Linux needs a glibc as new as that of its builder, so the images are the older ones.
        os: [ubuntu-22.04, macos-15, windows-2022]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 120
    defaults:
      run:
        shell: bash
    steps:
      # Some sources are links, and the program includes text files as they are.
      - run: |
          git config --global core.symlinks true
          git config --global core.autocrlf false
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-python@v5
        with:
          python-version: "3.11"
      - run: rustup toolchain install --no-self-update
      - run: python scripts/release
      - run: python scripts/release-e2e
      - uses: actions/upload-artifact@v4
        with:
          name: synod-${{ runner.os }}-${{ runner.arch }}
          path: target/dist/
          if-no-files-found: error
