# Builds the book with its playground, and publishes that of `main` to GitHub Pages.
# In the repository's settings, the source of Pages must be "GitHub Actions".
name: Book

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
      - run: rustup toolchain install --no-self-update
      - run: scripts/book --repository "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" --revision "$GITHUB_SHA"
      # The image has Chrome. The test replays an export with a program that has Raft alone.
      - run: scripts/playground-e2e --site target/book/playground
        env:
          SYNOD: cargo run --quiet --profile quick --package synod-cli --no-default-features --features synod-lab/raft --
      - uses: actions/upload-pages-artifact@v5
        with:
          path: target/book

  publish:
    if: github.event_name != 'pull_request' && github.ref == 'refs/heads/main'
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    steps:
      - id: deploy
        uses: actions/deploy-pages@v5
