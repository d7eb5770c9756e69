//! Faults of one node's machine in the torture test, which runs real processes: a hung or full disk, a wrong
//! clock, a blocked stderr, and too few file descriptors.
//!
//! A node under test simulates a fault of its disk or clock while its data folder has a file named after the
//! fault, such as `full-disk`. The test fails if the node does not react as expected.
use std::{
    fs,
    io::{self, Write},
    net::TcpStream,
    thread,
    time::{Duration, Instant},
};

use nix::sys::signal::Signal;
use synod_runtime_log::FULL_DISK_REMEDY;
use tokio::time::sleep;

use super::{
    Fault,
    mistakes::{EXIT_FAILED, FaultInjector, POLL_INTERVAL, TIMEOUT},
};
use crate::{Error, markers::DISK_HANGS};

/// The node has this long to notice a hung disk, which it does after five seconds.
const DETECTION_TIMEOUT: Duration = Duration::from_secs(9);

impl FaultInjector<'_> {
    /// Injects the fault into a cluster without other faults, and describes it. Returns `None` if the cluster
    /// was not ready. The node may be down afterwards.
    pub(super) async fn break_machine(&mut self, fault: Fault) -> Result<Option<String>, Error> {
        let id = self.id;
        let member = &self.config.nodes[self.id.0 as usize - 1];
        let trigger_file = member.data.join(fault.name());
        let file_error = Error::file(&member.data);

        // The cluster is ready when all nodes answer, and every peer has recorded this node's latest start.
        if !self.wait_until_peers_know_boot().await {
            return Ok(None);
        }
        if fault != Fault::HungDisk {
            self.kill();
        }
        fs::write(&trigger_file, "").map_err(&file_error)?;

        let mut has_happened = true;
        let description = match fault {
            Fault::HungDisk => {
                has_happened = self.check_hung_disk().await;
                "noticed that its disk hung, and was stopped"
            }
            Fault::FullDisk => {
                self.local.restart(id)?;
                self.must_exit(EXIT_FAILED, "with a full disk").await;
                // The last error in the node's log must tell the operator what to do about a full disk.
                let last_error = self.local.last_error(id);
                if !last_error.contains(FULL_DISK_REMEDY) {
                    self.report.missing.push(format!("{id} misreads a full disk: {last_error}"));
                }
                "was started with a full disk"
            }
            Fault::FullStderr => {
                let (_unread, mut pipe) = io::pipe().map_err(&file_error)?;
                let stderr = pipe.try_clone().map_err(&file_error)?;
                thread::spawn(move || pipe.write_all(&vec![b'.'; 2 << 20]));
                // The node's stderr is the full pipe, which nobody reads.
                let (replaced_disk, max_files) = (None, None);
                self.local.restart_constrained(id, replaced_disk, max_files, Some(stderr.into()))?;
                self.must_keep_answering("with a full stderr").await;
                "was started with a full stderr"
            }
            Fault::FewFiles => {
                let max_files = 200 + 4 * self.config.nodes.len();
                let (replaced_disk, stderr) = (None, None);
                self.local.restart_constrained(id, replaced_disk, Some(max_files), stderr)?;
                self.wait_until_peers_know_boot().await;
                let address = member.address.clone();
                let leak = move || {
                    (0..max_files + 50).filter_map(|_| TcpStream::connect(&address).ok()).collect::<Vec<_>>()
                };
                let _leaked = tokio::task::spawn_blocking(leak).await;
                self.must_keep_answering("with more connections than it may open files").await;
                "got more connections than it may open files"
            }
            // The remaining machine fault is `Fault::WrongClock`.
            _ => {
                self.local.restart(id)?;
                self.must_keep_answering("with a wrong clock").await;
                "was started with its clock a day ahead"
            }
        };

        // The caller restarts the node, without the fault.
        if fault != Fault::HungDisk && self.local.pid(id).is_some() {
            self.kill();
        }
        if fs::remove_file(&trigger_file).is_err() {
            // Under another name the file triggers nothing, so the run still gets its verdict.
            fs::rename(&trigger_file, trigger_file.with_extension("discarded")).map_err(file_error)?;
        }
        Ok(has_happened.then(|| format!("{id} {description}")))
    }

    /// Expects the node to report its hung disk, and then to exit on SIGTERM. A node that writes nothing
    /// cannot notice, and is excused. Returns whether the node noticed.
    async fn check_hung_disk(&mut self) -> bool {
        let began = Instant::now();
        while began.elapsed() < DETECTION_TIMEOUT {
            if self.status().await.is_some_and(|it| it.not_ready_because.contains(DISK_HANGS)) {
                self.local.signal(self.id, Signal::SIGTERM);
                self.must_exit(EXIT_FAILED, "after SIGTERM, with a hung disk").await;
                return true;
            }
            sleep(POLL_INTERVAL).await;
        }
        // A voter of a replicated log writes whenever a client does, so it must have noticed. A node that
        // gives no status fails too.
        if self.status().await.is_none_or(|it| it.voters.contains(&it.id) && it.commit_index.is_some()) {
            self.report.missing.push(format!("{} does not report its hung disk", self.id));
        }
        false
    }

    /// The node must answer, and must still do so two seconds later.
    async fn must_keep_answering(&mut self, circumstances: &str) {
        let began = Instant::now();
        let mut answers = 0;
        while answers < 2 && began.elapsed() < TIMEOUT {
            answers += u32::from(self.status().await.is_some());
            sleep(if answers == 1 { Duration::from_secs(2) } else { POLL_INTERVAL }).await;
        }
        if answers < 2 {
            self.report.missing.push(format!("{} does not answer {circumstances}", self.id));
        }
    }
}
