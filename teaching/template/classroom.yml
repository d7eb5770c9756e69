# Reports the points of each part. A student can edit this file, so take final grades with `synod lab grade`.
name: Autograding Tests

on: [push, repository_dispatch, workflow_dispatch]

permissions:
  checks: write
  actions: read
  contents: read

jobs:
  # GitHub Classroom looks for a job of this name.
  run-autograding-tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    if: github.actor != 'github-classroom[bot]'
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
