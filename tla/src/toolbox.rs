//! Reads what the TLA+ Toolbox keeps outside of a saved model, such as `Spec.toolbox/Model_1/MC.cfg`.
use std::path::{Path, PathBuf};

use crate::{cfg, module::texts_from};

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

/// Returns a warning for each module of a saved model that differs from the original, which the user edits.
pub(crate) fn outdated_copies(root: &Path) -> Vec<String> {
    let Some((toolbox, _)) = saved_model(root) else { return Vec::new() };
    let mut warnings = Vec::new();
    for (copy, text) in texts_from(root).into_iter().skip(1) {
        let original = toolbox.with_file_name(copy.file_name().unwrap_or_default());
        // The Toolbox notes each save below the end of the module.
        let body = |text: &str| text.split("\n====").next().unwrap_or_default().to_owned();
        if !text.is_empty() && cfg::read_text(&original).is_ok_and(|edited| body(&edited) != body(&text)) {
            warnings.push(format!(
                "the model's copy {} was checked, and {} differs from it; to check that, copy it into the model",
                copy.display(),
                original.display()
            ));
        }
    }
    warnings
}
