//! Reads what the TLA+ Toolbox keeps outside of a saved model, such as `Spec.toolbox/Model_1/MC.cfg`.
//!
//! The setting for deadlocks is in the `.launch` file beside the model's folder. Synod does not generate the
//! folder from that file, and reads no cfg inside a module.
use std::path::{Path, PathBuf};

use crate::{TlaError, cfg, module::texts_from, translate::layout};

pub(crate) const NEEDS_FOLDER: &str = "a model of the Toolbox needs the folder that the Toolbox generates from \
    its .launch file, so run it there once, and then check SPEC.toolbox/MODEL/MC.tla";

pub(crate) fn is_launch_file(file: &Path) -> bool {
    file.extension().is_some_and(|end| end == "launch")
}

pub(crate) fn is_saved(file: &Path) -> bool {
    saved_model(file).is_some()
}

/// Returns the folder `Spec.toolbox` and the model's name, if a file belongs to a saved model.
fn saved_model(file: &Path) -> Option<(PathBuf, String)> {
    let file = std::path::absolute(file).ok()?;
    let model = file.parent()?;
    let toolbox = model.parent()?;
    let name = model.file_name()?.to_string_lossy().into_owned();
    (toolbox.extension()? == "toolbox").then(|| (toolbox.to_owned(), name))
}

/// Returns whether the box "Deadlock" of the model is ticked. The Toolbox passes that to TLC as a flag.
pub(crate) fn checks_deadlock(cfg: &Path) -> Option<bool> {
    let (toolbox, model) = saved_model(cfg)?;
    let spec = toolbox.file_stem()?.to_string_lossy();
    let settings = cfg::read_text(&toolbox.join(format!("{spec}___{model}.launch"))).ok()?;
    let line = settings.lines().find(|line| line.contains("\"modelCorrectnessCheckDeadlock\""))?;
    Some(!line.contains("value=\"false\""))
}

/// Fails if a module of a saved model differs from the original, which the user edits.
pub(crate) fn check_copies(root: &Path) -> Result<(), TlaError> {
    let Some((toolbox, _)) = saved_model(root) else { return Ok(()) };
    // The Toolbox notes each save below the end of the module.
    let body = |text: &str| layout(text.split("\n====").next().unwrap_or_default());

    for (copy, text) in texts_from(root).into_iter().skip(1) {
        let original = toolbox.with_file_name(copy.file_name().unwrap_or_default());
        if !text.is_empty() && cfg::read_text(&original).is_ok_and(|edited| body(&edited) != body(&text)) {
            let why = format!("{} differs from this copy of it; copy it into the model", original.display());
            return Err(TlaError::Inconclusive { path: copy, why });
        }
    }
    Ok(())
}
