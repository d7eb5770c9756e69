//! Migrates a node's write-ahead log from the encoding of an earlier release to the current one, at the first
//! boot after an upgrade.
//!
//! The old encoding identifies fields and enum variants by position, so reordering them in a user's state
//! machine would silently change the stored data. The migration replaces the log by a snapshot that
//! identifies them by name. The node cannot tell whether the types were reordered already, so it keeps a copy
//! of the old files.
use std::{fs, io, path::Path};

use synod_runtime_driver::Parts;
use synod_runtime_log::Log;

use crate::{Error, backup::archive::log_files};

const OLD_FILES_FOLDER: &str = "before-names";

/// Backs up the log, and replaces it by a snapshot of `encoded_state`. Returns the length of the snapshot.
pub(super) fn convert(log: &mut Log, data_folder: &Path, mut encoded_state: Parts) -> Result<u64, Error> {
    let backup_folder = data_folder.join(OLD_FILES_FOLDER);
    back_up_log_files(data_folder, &backup_folder).map_err(Error::file(&backup_folder))?;
    // A node that went on would let the next version of the program reorder the types, and misread its log.
    let bytes = log.begin_snapshot()?.write_in_parts(&mut encoded_state).map_err(|error| {
        Error::Machine(format!(
            "the log cannot be converted, and is left as it was: {error}. Repair that, and start the node with the same types"
        ))
    })?;
    tracing::info!(
        "the log is converted, and now identifies fields and variants by name. {} has the old files; delete it when the data is right",
        backup_folder.display()
    );
    Ok(bytes)
}

/// Copies the files, unless an earlier boot has done so. The folder is renamed last, so a crash cannot leave
/// an incomplete backup.
fn back_up_log_files(data_folder: &Path, backup_folder: &Path) -> io::Result<()> {
    if backup_folder.exists() {
        return Ok(());
    }
    let temp_folder = backup_folder.with_extension("new");
    fs::create_dir_all(&temp_folder)?;
    for name in log_files(data_folder)? {
        fs::copy(data_folder.join(&name), temp_folder.join(&name))?;
        fs::OpenOptions::new().write(true).open(temp_folder.join(&name))?.sync_all()?;
    }
    if cfg!(unix) {
        fs::File::open(&temp_folder)?.sync_all()?;
    }
    fs::rename(temp_folder, backup_folder)
}
