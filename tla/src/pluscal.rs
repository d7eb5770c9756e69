//! Warns that a PlusCal algorithm may have changed since its translation to TLA+, which is all that either engine reads.
use std::{fs, path::Path};

use crate::{TlaError, cfg, translate::imports};

/// Returns a warning for each algorithm in a module, or in one that it extends or instantiates. Only PlusCal's translator can tell
/// whether a translation is stale, so each one gets the warning.
pub(crate) fn warnings(root: &Path) -> Result<Vec<String>, TlaError> {
    let mut files = vec![root.to_owned()];
    let mut read = 0;
    let mut warnings = Vec::new();
    while let Some(file) = files.get(read).cloned() {
        read += 1;
        let text = fs::read(&file).map(|bytes| cfg::normalised_text(&bytes)).unwrap_or_default();
        for other in imports(&text).iter().map(|name| root.with_file_name(format!("{name}.tla"))) {
            if !files.contains(&other) {
                files.push(other);
            }
        }
        let begins =
            |rest: &str| rest.strip_prefix("fair").map_or(rest, str::trim_start).starts_with("algorithm");
        if !text.split("--").skip(1).any(begins) {
            continue;
        }
        let translate = format!(
            "`java -cp tla2tools.jar pcal.trans -nocfg {}`",
            synod_cli_shell::quote(&file.to_string_lossy())
        );
        // A module may keep an algorithm as a comment on a spec that was written by hand.
        if file == root
            && !["BEGIN TRANSLATION", "VARIABLE", "INSTANCE"].iter().any(|word| text.contains(word))
        {
            let why = format!("its PlusCal algorithm has no translation; run {translate}");
            return Err(TlaError::BadModule { path: file, why });
        }
        warnings.push(format!(
            "the TLA+ of {} was checked, and not the PlusCal algorithm; after each edit of that, run {translate}",
            file.display()
        ));
    }
    Ok(warnings)
}
