//! An operator's mistakes with the data folder of one node. The node must refuse each of them, or come to no harm.
//!
//! The right folder is back at the end of each, so to the algorithm a mistake is only a crash.
use std::{
    fs, io,
    path::Path,
    time::{Duration, Instant},
};

use synod_protocol::NodeId;
use tokio::time::sleep;

use super::{Fault, Report};
use crate::{Config, Error, Local, client::Connections, next_disk, node::is_known_to_all};

/// A node has this long to end, or to be met by its peers.
const PATIENCE: Duration = Duration::from_secs(30);
const POLL: Duration = Duration::from_millis(50);
/// The exit codes of a node that is refused, and of one whose disk fails.
const REFUSED: i32 = 2;
const FAILED: i32 = 10;

pub(super) struct Operator<'a> {
    pub(super) config: &'a Config,
    pub(super) local: &'a mut Local,
    pub(super) connections: &'a Connections,
    pub(super) report: &'a mut Report,
    pub(super) id: NodeId,
}

impl Operator<'_> {
    /// Makes the mistake in a cluster without other faults, and says what it was. `None`: the cluster was not ready for it.
    pub(super) async fn err(&mut self, fault: Fault) -> Result<Option<String>, Error> {
        let (id, config) = (self.id, self.config);
        let data = &*config.nodes[id.0 as usize - 1].data;
        let (right, copy, failed) =
            (data.with_extension("right"), data.with_extension("copy"), Error::file(data));
        if config.nodes.len() == 1 || !self.is_met().await {
            return Ok(None);
        }
        let what = match fault {
            Fault::LostFolder => {
                fs::rename(data, &right).map_err(&failed)?;
                self.must_end(FAILED, "without its data folder").await;
                "an empty data folder"
            }
            Fault::OldCopy => {
                self.kill();
                copy_folder(data, &copy).map_err(&failed)?;
                self.local.restart(id)?;
                if !self.is_met().await {
                    return fs::remove_dir_all(&copy).map(|()| None).map_err(failed);
                }
                self.kill();
                fs::rename(data, &right).and_then(|()| fs::rename(&copy, data)).map_err(&failed)?;
                "an old copy of its data folder"
            }
            _ => return self.replace_sound_disk().await,
        };
        self.local.restart(id)?;
        self.must_end(REFUSED, &format!("with {what}")).await;
        fs::remove_dir_all(data).and_then(|()| fs::rename(&right, data)).map_err(failed)?;
        Ok(Some(format!("{id} was started with {what}")))
    }

    /// The node may refuse the option. If it starts, it must have kept its folder.
    async fn replace_sound_disk(&mut self) -> Result<Option<String>, Error> {
        let (id, disk, began) = (self.id, next_disk(self.config, self.id), Instant::now());
        if self.records().await.unwrap_or(0) == 0 {
            return Ok(None);
        }
        self.kill();
        self.local.restart_with(id, Some(disk))?;
        while self.local.end_of(id).is_none() && self.records().await.is_none() && began.elapsed() < PATIENCE
        {
            sleep(POLL).await;
        }
        if next_disk(self.config, id) != disk {
            self.report.missing.push(format!("{id} has set a sound data folder aside"));
        }
        Ok(Some(format!("{id} was started with --replaced-disk and a sound data folder")))
    }

    /// `None`: the node does not answer.
    async fn records(&self) -> Option<u64> {
        self.connections
            .statuses()
            .await
            .swap_remove(self.id.0 as usize - 1)
            .ok()
            .map(|status| status.records)
    }

    /// Waits until all peers have noted the node's present boot. One that has not would take the wrong folder, and refuse the right one.
    async fn is_met(&self) -> bool {
        let began = Instant::now();
        while began.elapsed() < PATIENCE {
            let are_up = self.connections.statuses().await.iter().all(Result::is_ok);
            if are_up && is_known_to_all(self.config, self.id) {
                return true;
            }
            sleep(POLL).await;
        }
        false
    }

    fn kill(&mut self) {
        self.report.kills += 1;
        self.local.kill(&[self.id]);
    }

    async fn must_end(&mut self, code: i32, how: &str) {
        let (id, began) = (self.id, Instant::now());
        let complaint = loop {
            match self.local.end_of(id) {
                Some(status) if status.code() == Some(code) => return,
                Some(status) => break format!("{id} ended {how} ({status}): {}", self.local.last_words(id)),
                None if began.elapsed() > PATIENCE => break format!("{id} goes on {how}"),
                None => sleep(POLL).await,
            }
        };
        self.local.kill(&[id]);
        self.report.missing.push(complaint);
    }
}

fn copy_folder(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir(to)?;
    fs::read_dir(from)?.try_for_each(|entry| {
        let entry = entry?;
        fs::copy(entry.path(), to.join(entry.file_name())).map(drop)
    })
}
