//! Small trees, and folders for them.
use std::{fs, path::PathBuf};

use synod_storage::{Folder, Options, Scan, Tree};
use synod_storage_crash::SimFolder;

/// With these options, a few hundred bytes fill several levels.
pub(crate) fn tiny() -> Options {
    Options { memtable_bytes: 100, table_bytes: 100, block_bytes: 40, size_ratio: 3, ..Options::default() }
}

/// Opens a tree in a folder in memory.
pub(crate) fn simulated(options: Options) -> (SimFolder, Tree) {
    let folder = SimFolder::default();
    (folder.clone(), Tree::open_in(folder, options).expect("the folder is empty"))
}

/// Returns the path of a folder that does not exist yet.
pub(crate) fn scratch(name: &str) -> PathBuf {
    let path = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join("storage").join(name);
    let _ = fs::remove_dir_all(&path);
    path
}

/// Shows a scan as `a=1 b=2`.
pub(crate) fn format_scan(scan: Scan<'_>) -> String {
    let pairs = scan.map(|pair| pair.expect("the scan works"));
    pairs
        .map(|(key, value)| format!("{}={}", key.escape_ascii(), value.escape_ascii()))
        .collect::<Vec<_>>()
        .join(" ")
}

pub(crate) fn bytes_of(folder: &dyn Folder, name: &str) -> Vec<u8> {
    folder.open(name).expect("the file opens").read(0..usize::MAX).expect("the file can be read").into_owned()
}
