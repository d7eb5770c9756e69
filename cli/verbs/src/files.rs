//! Writes the files of a run: all of them or none.
use std::{
    fs::{self, File},
    io::{self, BufWriter, Write},
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard, PoisonError, Weak},
};

use anyhow::{Context, Result};

use crate::exit::Exit;

/// A folder that is being filled. Its files get their names only when all of them are complete. If the folder
/// is dropped before that, they are removed.
#[derive(Debug)]
pub(crate) struct Folder {
    path: PathBuf,
    unfinished: Arc<Mutex<Unfinished>>,
}

#[derive(Debug)]
struct Unfinished {
    /// The folders that had to be made, the outermost first.
    made: Vec<PathBuf>,
    /// The temporary path of each file, and its final path.
    partial: Vec<(PathBuf, PathBuf)>,
}

/// All folders that are being filled. [`abandon`] empties them.
static OPEN: Mutex<Vec<Weak<Mutex<Unfinished>>>> = Mutex::new(Vec::new());

/// Removes all unfinished files, and ends the program with the exit code of Ctrl-C.
pub(crate) fn abandon() -> ! {
    abandon_with(Exit::Interrupted)
}

/// Removes all unfinished files, and ends the program.
pub(crate) fn abandon_with(exit: Exit) -> ! {
    for unfinished in lock(&OPEN).iter().filter_map(Weak::upgrade) {
        let mut unfinished = lock(&unfinished);
        unfinished.clear();
        // The lock is never released, so that no other thread writes another file.
        std::mem::forget(unfinished);
    }
    std::process::exit(exit as i32)
}

/// Takes a lock even if a thread panicked with it: the lists behind it are valid at any time.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Folder {
    /// Makes the folder, and tries to write to it, so that an error comes before a long run and not after it.
    pub(crate) fn open(path: &Path) -> Result<Folder> {
        let mut made: Vec<PathBuf> =
            path.ancestors().take_while(|folder| !folder.exists()).map(Path::to_path_buf).collect();
        made.retain(|folder| !folder.as_os_str().is_empty());
        made.reverse();
        let unfinished = Arc::new(Mutex::new(Unfinished { made, partial: Vec::new() }));
        lock(&OPEN).push(Arc::downgrade(&unfinished));
        let folder = Folder { path: path.to_path_buf(), unfinished };
        // If this fails, dropping `folder` removes what was made.
        folder.try_out().with_context(|| {
            format!("--out {}: the folder cannot be written to; name another", path.display())
        })?;
        Ok(folder)
    }

    fn try_out(&self) -> io::Result<()> {
        let _unfinished = lock(&self.unfinished);
        fs::create_dir_all(&self.path)?;
        let probe = self.path.join(".synod.partial");
        File::create(&probe)?;
        // A probe that stays does no harm, and another shard of the same sweep may have removed it already.
        let _ = fs::remove_file(&probe);
        Ok(())
    }

    /// Writes one file, under a temporary name.
    pub(crate) fn write(
        &mut self,
        name: &str,
        write: impl FnOnce(BufWriter<File>) -> Result<()>,
    ) -> Result<()> {
        let path = self.path.join(name);
        let partial = self.path.join(format!("{name}.partial"));
        let context = || format!("writing {}", path.display());
        let file = {
            let mut unfinished = lock(&self.unfinished);
            unfinished.partial.push((partial.clone(), path.clone()));
            File::create(&partial).with_context(context)?
        };
        write(BufWriter::with_capacity(1 << 20, file)).with_context(context)
    }

    /// Writes these texts, each under its name, and finishes the folder.
    pub(crate) fn finish_with(mut self, files: &[(String, String)]) -> Result<Vec<PathBuf>> {
        for (name, text) in files {
            self.write(name, |mut file| {
                file.write_all(text.as_bytes())?;
                Ok(file.flush()?)
            })?;
        }
        self.finish()
    }

    /// Gives all files their final names, and returns their paths.
    pub(crate) fn finish(self) -> Result<Vec<PathBuf>> {
        let mut unfinished = lock(&self.unfinished);
        for (partial, path) in &unfinished.partial {
            fs::rename(partial, path).with_context(|| format!("writing {}", path.display()))?;
        }
        unfinished.made.clear();
        Ok(unfinished.partial.drain(..).map(|(_, path)| path).collect())
    }
}

impl Unfinished {
    fn clear(&mut self) {
        // Errors are ignored: a file may not have been made yet, and a drop can report nothing.
        for (partial, _) in self.partial.drain(..) {
            let _ = fs::remove_file(partial);
        }
        for folder in self.made.drain(..).rev() {
            let _ = fs::remove_dir(folder);
        }
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        lock(&self.unfinished).clear();
    }
}
