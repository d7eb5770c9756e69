//! Names each option of `synod spec` that the rest of the command line leaves without an effect.
//!
//! None of them could change the verdict, so the command gets a warning and still runs.

use super::SpecArgs;

/// `has_file` says whether the command names a `.tla` file, and not one of Synod's folders.
pub(super) fn warn(args: &SpecArgs, has_file: bool) {
    let has_traces = args.traces.is_some();
    // With `--counterexample`, the traces come from an ordinary check.
    let only_writes = has_traces && !args.counterexample;
    let is_tlc = args.engine.as_deref() == Some("tlc");

    let options = [
        ("--up-to", args.up_to.is_some() && has_file, "a .tla file is checked with one cfg"),
        ("--up-to", args.up_to.is_some() && !has_file && !args.cfg.is_empty(), "--cfg names the models"),
        (
            "--memory",
            args.memory.is_some() && is_tlc,
            "TLC's limit is Java's, such as JAVA_TOOL_OPTIONS=-Xmx4g",
        ),
        ("--jobs", args.jobs.is_some_and(|jobs| jobs > 1) && is_tlc && has_file, "TLC runs with one worker"),
        (
            "--jobs",
            args.jobs.is_some_and(|jobs| jobs > 1) && (only_writes || args.simulate),
            "walks use one thread",
        ),
        ("--no-deadlock", args.no_deadlock && only_writes, "--traces checks no property"),
        ("--only", !args.only.is_empty() && !args.mutate, "it belongs to --mutate"),
        ("--action", !args.action.is_empty() && !has_traces, "it belongs to --traces"),
    ];

    for (option, is_unused, why) in options {
        if is_unused {
            eprintln!("warning: {option} has no effect here: {why}");
        }
    }
}
