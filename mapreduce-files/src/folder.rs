//! The folder for the output.
//!
//! Everything is written to the subfolder `.tasks`. When all parts are complete, they are renamed in quick
//! succession, `_SUCCESS` is written, and `.tasks` is deleted. So `.tasks` without `_SUCCESS` marks an
//! incomplete output, even if the job was killed. `_SUCCESS` stays if the job asks for it, or if `.tasks`
//! cannot be deleted.
use std::{
    ffi::OsString,
    fs::{self, File, TryLockError},
    io::{self, ErrorKind},
    path::{Path, PathBuf},
    thread,
    time::Duration,
};

use crate::error::Error;

/// The folder for temporary files.
const SCRATCH: &str = ".tasks";
const LOCK: &str = "lock";
/// The empty file with which Hadoop marks a complete output.
const SUCCESS: &str = "_SUCCESS";

/// Says whether a folder is the output of a job that still runs, or was killed.
pub(crate) fn is_unfinished(folder: &Path) -> bool {
    folder.join(SCRATCH).join(LOCK).exists() && !folder.join(SUCCESS).exists()
}

/// Returns the path of a part of the output.
pub fn part_of(out: &Path, part: u32) -> PathBuf {
    out.join(format!("part-{part:05}"))
}

/// Returns the folder of a job's temporary files. It outlasts a finished job only if it could not be deleted.
#[doc(hidden)]
pub fn scratch_of(out: &Path) -> PathBuf {
    out.join(SCRATCH)
}

pub(crate) struct OutputFolder {
    out: PathBuf,
    /// Whether the job created the folder.
    is_new: bool,
    /// The files that have their final names so far.
    named: Vec<PathBuf>,
    /// Whether the job asks for `_SUCCESS`.
    marks_success: bool,
    /// This lock shows other processes that the job is still running.
    lock: Option<File>,
}

/// # Errors
/// Fails if the folder has anything but the leftovers of a killed job, or if that job's workers still run.
pub(crate) fn check(out: &Path) -> Result<(), Error> {
    // The folder is listed afterwards, because another job may finish during the wait.
    wait_until_unlocked(out)?;

    let entries = match fs::read_dir(out) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        entries => entries.map_err(Error::file(out))?,
    };
    let names: Result<Vec<_>, _> = entries.map(|entry| entry.map(|entry| entry.file_name())).collect();
    let names = names.map_err(Error::file(out))?;
    if names.is_empty() {
        return Ok(());
    }
    let is_part = |name: &str| {
        let number = name.strip_prefix("part-").map(|name| name.strip_suffix(".gz").unwrap_or(name));
        number.is_some_and(|number| number.len() >= 5 && number.bytes().all(|digit| digit.is_ascii_digit()))
    };
    let is_left = |name: &OsString| name == SCRATCH || name.to_str().is_some_and(is_part);
    if !names.iter().any(|name| name == SCRATCH) || !names.iter().all(is_left) {
        return Err(Error::Usage(format!("{}: the folder for the output is not empty", out.display())));
    }
    Ok(())
}

/// The wait is short, because a worker exits as soon as it notices that its coordinator has exited.
fn wait_until_unlocked(out: &Path) -> Result<(), Error> {
    let lock = scratch_of(out).join(LOCK);
    for _ in 0..100 {
        match File::open(&lock).map(|lock| lock.try_lock()) {
            Ok(Err(TryLockError::WouldBlock)) => thread::sleep(Duration::from_millis(20)),
            _ => return Ok(()),
        }
    }
    Err(Error::Usage(format!("{}: another job writes its output there", out.display())))
}

/// Takes a shared lock that marks the scratch folder as in use while the file is open.
pub(crate) fn hold(scratch: &Path) -> Option<File> {
    locked(File::open(scratch.join(LOCK)))
}

fn locked(file: io::Result<File>) -> Option<File> {
    let file = file.ok()?;
    // Some file systems have no locks.
    let _ = file.lock_shared();
    Some(file)
}

impl OutputFolder {
    /// Creates the folder if [`check`] accepts it, and deletes the leftovers of a killed job.
    pub(crate) fn create(out: &Path) -> Result<OutputFolder, Error> {
        // Another job may have begun here, or even finished, while this one listed its input.
        check(out)?;

        let is_new = !out.exists();
        let mut folder =
            OutputFolder { out: out.to_owned(), is_new, named: Vec::new(), marks_success: false, lock: None };
        let scratch = folder.scratch();
        if scratch.exists() {
            for entry in fs::read_dir(out).map_err(Error::file(out))? {
                let path = entry.map_err(Error::file(out))?.path();
                if path != scratch {
                    fs::remove_file(&path).map_err(Error::file(&path))?;
                }
            }
            // The scratch folder is deleted last, because it marks the other files as leftovers.
            fs::remove_dir_all(&scratch).map_err(Error::file(&scratch))?;
        }

        // `create_dir` fails if the folder exists, so only one of two concurrent jobs can claim it.
        fs::create_dir_all(out).map_err(Error::file(&scratch))?;
        fs::create_dir(&scratch).map_err(Error::file(&scratch))?;
        // The file is locked before it is renamed, so that no other job finds it unlocked.
        let unnamed = scratch.join("unnamed");
        folder.lock = locked(File::create(&unnamed));
        fs::rename(&unnamed, scratch.join(LOCK)).map_err(Error::file(&unnamed))?;
        Ok(folder)
    }

    pub(crate) fn scratch(&self) -> PathBuf {
        scratch_of(&self.out)
    }

    /// Renames the parts: "the reduce worker atomically renames its temporary output file to the final output
    /// file" (Dean and Ghemawat 2004, §3.3). Here this waits until all parts are there, so that no reader
    /// mistakes some of them for the whole.
    pub(crate) fn commit(
        &mut self,
        parts: impl Iterator<Item = PathBuf>,
        extension: &str,
        marks_success: bool,
    ) -> Result<(), Error> {
        for (number, from) in (0..).zip(parts) {
            let mut to = part_of(&self.out, number).into_os_string();
            to.push(extension);
            let to = PathBuf::from(to);
            fs::rename(&from, &to).map_err(Error::file(&to))?;
            self.named.push(to);
        }
        // An fsync of the folder makes the names durable. The success marker is written after it.
        self.sync()?;

        // A job that has not asked for the marker is complete without it.
        self.marks_success = marks_success;
        let marked = self.mark_success();
        if marks_success { marked } else { Ok(()) }
    }

    fn mark_success(&mut self) -> Result<(), Error> {
        let mark = self.out.join(SUCCESS);
        File::create(&mark).map_err(Error::file(&mark))?;
        self.named.push(mark);
        self.sync()
    }

    fn sync(&self) -> Result<(), Error> {
        // Windows cannot open a folder as a file.
        if cfg!(windows) {
            return Ok(());
        }
        File::open(&self.out).and_then(|folder| folder.sync_all()).map_err(Error::file(&self.out))
    }

    /// Deletes the scratch folder and, if the job has failed, its parts and the folder itself.
    ///
    /// Errors are ignored: a finished job keeps its output whatever is left beside it, and a failed job
    /// reports its first error.
    pub(crate) fn clean_up(mut self, has_finished: bool) {
        if !has_finished {
            // `_SUCCESS` goes first and the scratch folder last, so that what is left here never looks
            // complete.
            for file in self.named.iter().rev() {
                if fs::remove_file(file).is_err() {
                    return;
                }
            }
        }

        // On NFS and on some file systems of Windows, an open file stays in its folder when it is deleted.
        drop(self.lock.take());
        if fs::remove_dir_all(self.scratch()).is_err() {
            return;
        }

        if has_finished && !self.marks_success {
            let _ = fs::remove_file(self.out.join(SUCCESS));
        }
        if !has_finished && self.is_new {
            let _ = fs::remove_dir(&self.out);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the folder of a job whose one part has its final name.
    fn committed(out: &Path) -> OutputFolder {
        let mut folder = OutputFolder::create(out).expect("the folder is empty");
        let attempt = folder.scratch().join("attempt");
        fs::write(&attempt, "plum").expect("the scratch folder is there");
        folder.commit([attempt].into_iter(), "", false).expect("the part is there");
        folder
    }

    #[test]
    fn a_failed_job_stays_marked_as_incomplete_if_a_part_cannot_be_deleted() -> io::Result<()> {
        let out = tempfile::tempdir()?;
        let out = out.path();
        let folder = committed(out);

        fs::remove_file(part_of(out, 0))?;
        fs::create_dir(part_of(out, 0))?;
        folder.clean_up(false);

        assert!(scratch_of(out).exists() && !out.join(SUCCESS).exists());
        Ok(())
    }

    #[test]
    fn only_a_job_that_asks_for_the_marker_fails_without_it() -> io::Result<()> {
        let out = tempfile::tempdir()?;
        let mut folder = OutputFolder::create(out.path()).expect("the folder is empty");
        fs::create_dir(out.path().join(SUCCESS))?;

        assert!(folder.commit([].into_iter(), "", false).is_ok());
        assert!(folder.commit([].into_iter(), "", true).is_err());
        Ok(())
    }

    #[test]
    fn a_finished_job_keeps_its_output_if_its_temporary_files_cannot_be_deleted() -> io::Result<()> {
        let out = tempfile::tempdir()?;
        let out = out.path();
        let mut folder = committed(out);

        // With a file in place of the folder, `remove_dir_all` fails on every system, and also for root.
        folder.lock = None;
        fs::remove_dir_all(folder.scratch())?;
        fs::write(folder.scratch(), "")?;
        folder.clean_up(true);

        assert!(scratch_of(out).exists());
        assert_eq!(fs::read_to_string(part_of(out, 0))?, "plum");
        assert!(OutputFolder::create(out).is_err(), "the next job would delete the output as a killed job's");
        Ok(())
    }
}
