//! Exports a trace as a TLA+ module, so that TLC can validate it without Synod.
use std::{fmt::Write, fs, path::Path};

use serde_json::Value as Json;

use super::{
    trace_spec::{TRACE, bad_spec},
    values::{Reader, value},
};
use crate::{Engine, Limit, SpecDir, TlaError, value::Value};

/// Writes the trace spec, the modules that it needs, and the trace as `Run.tla` and `Run.cfg` into a folder.
/// As in [`follow`](crate::follow()), `spec` is a name such as `raft/Raft`, whose trace spec is
/// `raft/RaftTrace.tla` in `specs`.
///
/// `java -cp tla2tools.jar tlc2.TLC -deadlock Run` accepts the trace by finding the invariant
/// `TraceNotAccepted` violated.
///
/// # Errors
/// The folder cannot be written, or the trace has a number that is too large for TLC.
pub fn export_for_tlc(
    specs: &SpecDir,
    spec: &str,
    constants: &[(&str, Json)],
    events: &[Json],
    folder: &Path,
) -> Result<(), TlaError> {
    let name = format!("{spec}Trace");
    let (algorithm, module) = name.rsplit_once('/').unwrap_or(("", &name));
    let source = specs.folder().join(algorithm);

    let to_tla_text = |value: Option<Value>| {
        let value = value.ok_or_else(|| bad_spec(&name, "a null in the trace".into()))?;
        if !all_integers_fit_i32(&value) {
            return Err(TlaError::LimitReached {
                engine: Engine::Tlc,
                cfg: format!("{name}.follow"),
                limit: Limit::Integers,
                // No state has been explored.
                distinct: 0,
            });
        }
        Ok(value.to_string())
    };

    // `value` converts JSON arrays to TLA+ sequences, whereas `Reader::constant` below converts them to sets.
    let lines = events.iter().map(|event| to_tla_text(value(event))).collect::<Result<Vec<_>, _>>()?;
    let mut run_module = format!(
        "---- MODULE Run ----\nEXTENDS {module}, Integers\n\nRecords == <<\n    {}\n>>\n\n",
        lines.join(",\n    ")
    );
    run_module += "\\* TLC evaluates a definition once, but the replacement of a constant at each use.\n";

    let mut cfg = read(&source.join(format!("{module}.follow.cfg")))? + "CONSTANTS\n";
    let constant_texts =
        constants.iter().map(|(name, json)| Ok((*name, to_tla_text(Reader::default().constant(json))?)));
    for assignment in [Ok((TRACE, "Records".to_owned()))].into_iter().chain(constant_texts) {
        let (constant, text): (&str, String) = assignment?;
        let _ = writeln!(run_module, "Recorded{constant} == {text}");
        let _ = writeln!(cfg, "    {constant} <- Recorded{constant}");
    }

    fs::create_dir_all(folder).map_err(|source| TlaError::Files { path: folder.to_owned(), source })?;
    write(&folder.join("Run.tla"), &(run_module + "====\n"))?;
    write(&folder.join("Run.cfg"), &cfg)?;
    copy_specs(&source, folder)
}

/// Copies the modules of a folder, except those for model checking (`MC*.tla`) and the examples.
fn copy_specs(from: &Path, to: &Path) -> Result<(), TlaError> {
    let files = fs::read_dir(from).map_err(|source| TlaError::Files { path: from.to_owned(), source })?;
    let names = files.flatten().filter_map(|file| file.file_name().into_string().ok());
    let is_spec =
        |name: &String| name.ends_with(".tla") && !name.starts_with("MC") && !name.ends_with("Example.tla");
    for name in names.filter(is_spec) {
        write(&to.join(&name), &read(&from.join(&name))?)?;
    }
    Ok(())
}

fn all_integers_fit_i32(value: &Value) -> bool {
    value.as_int().is_none_or(|it| i32::try_from(it).is_ok())
        && value.items().iter().all(all_integers_fit_i32)
}

fn read(path: &Path) -> Result<String, TlaError> {
    synod_cli_encoding::read(path).map_err(|source| TlaError::Files { path: path.to_owned(), source })
}

fn write(path: &Path, text: &str) -> Result<(), TlaError> {
    fs::write(path, text).map_err(|source| TlaError::Files { path: path.to_owned(), source })
}
