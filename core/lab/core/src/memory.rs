//! Keeps a search within the memory that the system gives this process, so that it ends with a verdict.
use std::{
    fs,
    path::Path,
    sync::atomic::{AtomicBool, Ordering},
};

/// A search may use one part in this many of the available memory. A hash table that grows holds its old and
/// its new allocation at once, and some searches count only their tables.
const SHARE: u64 = 3;

/// Returns this many GiB, or a third of the tightest limit of the process, its container and the machine if
/// that is less. Only Linux has the files with these limits.
pub fn default_limit(gib: u64) -> usize {
    let tightest = tightest(|path| fs::read_to_string(path).unwrap_or_default());
    let limit = tightest.map_or(u64::MAX, |bytes| bytes / SHARE).min(gib << 30);
    usize::try_from(limit).unwrap_or(usize::MAX)
}

/// Watches the resident memory of the process during a model check, whose states hold users' types of unknown
/// size.
#[derive(Debug)]
pub struct MemoryLimit {
    limit: usize,
    threshold: usize,
    was_reached: AtomicBool,
}

impl MemoryLimit {
    /// Starts watching, with this limit in bytes or with the default one.
    pub fn new(limit: Option<usize>) -> Self {
        let limit = limit.unwrap_or_else(|| default_limit(8));
        // The allocator may have kept what an earlier test freed, so a search that reuses that memory must
        // not stop at once.
        let threshold = limit.max(resident_bytes() + limit / 16);
        MemoryLimit { limit, threshold, was_reached: AtomicBool::new(false) }
    }

    /// Returns whether the search may continue.
    pub fn has_room(&self) -> bool {
        if resident_bytes() > self.threshold {
            self.was_reached.store(true, Ordering::Relaxed);
        }
        !self.was_reached.load(Ordering::Relaxed)
    }

    /// Names the limit, if the search has reached it.
    pub fn reached(&self) -> Option<String> {
        let size = bytesize::ByteSize(self.limit as u64);
        self.was_reached.load(Ordering::Relaxed).then(|| format!("the memory limit of {size}"))
    }
}

/// Returns the resident memory of this process, or 0 if the system does not tell.
#[doc(hidden)]
pub fn resident_bytes() -> usize {
    memory_stats::memory_stats().map_or(0, |usage| usage.physical_mem)
}

fn tightest(read: impl Fn(&Path) -> String) -> Option<u64> {
    // A limit that is not set is a word, such as `unlimited` or `max`.
    let number = |file: &Path, label: &str| -> Option<u64> {
        read(file).lines().find_map(|line| line.strip_prefix(label))?.split_whitespace().next()?.parse().ok()
    };
    // The limits on address space and data size also count what the allocator and the stacks have reserved,
    // and may count the code. So 256 MiB are set aside, but at least an eighth of the limit is kept.
    let for_the_heap = |limit: u64| limit.saturating_sub(256 << 20).max(limit / 8);
    let mut limits = vec![
        number("/proc/self/limits".as_ref(), "Max address space").map(for_the_heap),
        number("/proc/self/limits".as_ref(), "Max data size").map(for_the_heap),
        number("/proc/meminfo".as_ref(), "MemTotal:").map(|kib| kib << 10),
    ];

    for line in read("/proc/self/cgroup".as_ref()).lines() {
        let (root, group, file) = match line.splitn(3, ':').collect::<Vec<_>>()[..] {
            [_, "", group] => ("/sys/fs/cgroup", group, "memory.max"),
            [_, "memory", group] => ("/sys/fs/cgroup/memory", group, "memory.limit_in_bytes"),
            _ => continue,
        };
        // The limits of a group's ancestors apply too, and a container may see its own group as the root.
        let groups = Path::new(group.trim_start_matches('/')).ancestors();
        limits.extend(groups.map(|group| number(&Path::new(root).join(group).join(file), "")));
    }
    limits.into_iter().flatten().min()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(files: &[(&str, &str)], expected: Option<u64>) {
        let read =
            |path: &Path| files.iter().filter(|(name, _)| path == *name).map(|(_, text)| *text).collect();
        assert_eq!(tightest(read), expected);
    }

    #[test]
    fn the_tightest_limit_counts() {
        let machine = ("/proc/meminfo", "MemTotal:   8 kB\nMemFree: 1 kB");
        check(&[], None);
        check(&[machine], Some(8192));
        let process = "Max data size  unlimited  unlimited  bytes\nMax address space  7200  8000  bytes";
        check(&[machine, ("/proc/self/limits", process)], Some(900));
        let own = ("/sys/fs/cgroup/a/b/memory.max", "max");
        let parent = ("/sys/fs/cgroup/a/memory.max", "700\n");
        check(&[machine, ("/proc/self/cgroup", "0::/a/b"), own, parent], Some(700));
        let root = ("/sys/fs/cgroup/memory/memory.limit_in_bytes", "600");
        check(&[machine, ("/proc/self/cgroup", "3:cpu:/x\n2:memory:/docker/1"), root], Some(600));
    }
}
