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
        os: [ubuntu-24.04, macos-26, windows-2025]
        include:
          # The program for Linux needs a glibc as new as that of its builder. Debian 12 has an older one than the runner.
          - os: ubuntu-24.04
            container: python:3.15-bookworm
    runs-on: ${{ matrix.os }}
    container: ${{ matrix.container || '' }}
    timeout-minutes: 120
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # The container lacks rustup, and the checkout belongs to the runner's user. The tests need a browser.
      - if: matrix.container
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends chromium fonts-dejavu-core
          curl --proto '=https' --silent --show-error --fail https://sh.rustup.rs | sh -s -- -y --default-toolchain none
          echo "$HOME/.cargo/bin" >> "$GITHUB_PATH"
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - if: ${{ !matrix.container }}
        uses: actions/setup-python@v7
      - run: rustup toolchain install --no-self-update
      - run: python scripts/release
      - run: python scripts/release-e2e
      - uses: actions/upload-artifact@v7
        with:
          name: synod-${{ runner.os }}-${{ runner.arch }}
          path: target/dist/
          if-no-files-found: error
