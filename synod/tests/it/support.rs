//! Helpers of the quick and the slow tests.

/// A test of this name, with an empty folder for its failures.
pub(crate) fn test(name: &str) -> synod_lab::testing::Test {
    let folder = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("kept").join(name);
    // The folder exists only if an earlier run has left it.
    let _ = std::fs::remove_dir_all(&folder);
    synod_lab::testing::Test::new(name, folder)
}

#[track_caller]
pub(crate) fn assert_says(report: &str, parts: &[&str]) {
    for part in parts {
        assert!(report.contains(part), "{part:?} is not in\n{report}");
    }
}
