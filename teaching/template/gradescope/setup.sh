#!/usr/bin/env bash
# Gradescope runs this once, with the network, when it builds the image. AUTOGRADER names another folder for a trial.
set -euo pipefail
root=${AUTOGRADER:-/autograder}
# shellcheck source=common.sh
. "$root/source/common.sh"

if ! command -v cc || ! command -v curl || ! command -v python3; then
    apt-get update
    DEBIAN_FRONTEND=noninteractive apt-get install --yes build-essential ca-certificates curl python3
fi
if ! command -v rustup; then
    curl --proto '=https' --silent --show-error --fail https://sh.rustup.rs |
        sh -s -- -y --no-modify-path --profile minimal --default-toolchain "$RUSTUP_TOOLCHAIN"
fi
INSTALL_GO

cargo build --manifest-path "$root/source/Cargo.toml" --target-dir "$root/build/grader"

# Grading an example builds the lab into the image, and shows that the image can grade.
code=0
grade "$root/source/EXAMPLE" || code=$?
[ "$code" = "EXPECTED" ]
