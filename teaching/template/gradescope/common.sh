# setup.sh and run_autograder both read this file, after they have set `root`.
# shellcheck shell=bash disable=SC2154
export HOME=${HOME:-~}
export PATH="$HOME/.cargo/bin:/usr/local/go/bin:$PATH"
export RUSTUP_TOOLCHAIN=RUST_VERSION

# Prints the results of a submission. The exit code is 0 for all points, 1 for fewer, and higher if nothing was graded.
grade() (
    if [ -f "$root/source/secret" ]; then
        SYNOD_SECRET=$(cat "$root/source/secret")
        export SYNOD_SECRET
    fi
    # A container sees all cores of its host, and each thread needs memory.
    CARGO_BUILD_JOBS=${CARGO_BUILD_JOBS:-2} "$root/build/grader/debug/synod" lab grade "$1" ARGUMENTS \
        --plan "$root/source/plan.toml" \
        --format gradescope --jobs 2 --path "$root/source/given/labs" --build-dir "$root/build/labs"
)
