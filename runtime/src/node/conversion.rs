//! Converts a log in which an earlier release has identified a user's fields and variants by position.
//!
//! Such a log would change its meaning with the user's types, so the first boot replaces it by a snapshot with names. Nothing shows
//! whether the types have already changed, so the old files are kept.
use std::{fs, io, path::Path};

use synod_runtime_driver::Parts;
use synod_runtime_log::Log;

use crate::{Error, backup::archive::log_files, warn};

const OLD_FILES_FOLDER: &str = "before-names";

/// Returns the length of the new snapshot, or `None` if the state cannot be encoded.
pub(super) fn convert(log: &mut Log, data: &Path, mut parts: Parts) -> Result<Option<u64>, Error> {
    let kept = data.join(OLD_FILES_FOLDER);
    keep_copy(data, &kept).map_err(Error::file(&kept))?;
    let written = log.begin_snapshot()?.write_in_parts(&mut parts);
    match &written {
        Ok(_) => tracing::info!(
            "the log is converted, and now identifies fields and variants by name. {} has the old files; delete it when the data is right",
            kept.display()
        ),
        Err(error) => warn(&format!(
            "the log is not converted, and still identifies fields and variants by position, so reorder none: {error}"
        )),
    }
    Ok(written.ok())
}

/// The copy gets its name when it is complete, so that a boot after a crash makes it again or leaves it alone.
fn keep_copy(data: &Path, kept: &Path) -> io::Result<()> {
    if kept.exists() {
        return Ok(());
    }
    let partial = kept.with_extension("new");
    fs::create_dir_all(&partial)?;
    for name in log_files(data)? {
        fs::copy(data.join(&name), partial.join(&name))?;
        fs::OpenOptions::new().write(true).open(partial.join(&name))?.sync_all()?;
    }
    if cfg!(unix) {
        fs::File::open(&partial)?.sync_all()?;
    }
    fs::rename(partial, kept)
}
