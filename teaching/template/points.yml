# Shows the points of each part in the summary of the run. Lost points do not fail the run, because a failed run saves no cache.
# A student can edit this file, so take final grades with `synod lab grade`.
name: Points

on: [push, workflow_dispatch]

permissions:
  contents: read

jobs:
  points:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
SETUP
      - name: Test the labs
        run: |
          failed=0
          points() {
            code=0
            (cd "$1" && "$2" lab status) > "$RUNNER_TEMP/status" 2>&1 || code=$?
            # The code 1 means that points were lost. A higher one means that the lab could not be tested.
            [ "$code" -le 1 ] || failed=1
            printf '## %s\n\n~~~text\n%s\n~~~\n\n' "$1" "$(head -n 200 "$RUNNER_TEMP/status")" | tee -a "$GITHUB_STEP_SUMMARY"
          }
LABS
          exit "$failed"
