//! The operator's mistakes that the torture test makes, such as starting a node with a wrong data folder. The
//! cluster must refuse each of them, or come to no harm.
//!
//! To the algorithm a mistake is only a crash, because the right folder is back at its end. The exception is
//! a lost disk, whose node rejoins before the next fault.
use std::{
    fs, io,
    path::Path,
    time::{Duration, Instant},
};

use serde_json::Value as Json;
use synod_protocol::NodeId;
use tokio::time::sleep;

use super::{Fault, RECOVERY_TIMEOUT, Report, added_nodes::add_nodes};
use crate::{
    CallError, Config, Error, Launch, Local, Operation,
    client::Connections,
    markers::OTHER_CLUSTER,
    next_disk,
    node::is_known_to_all,
    proto::{Session, StatusResponse},
};

/// A node has this long to exit, or to be admitted by its peers.
pub(super) const TIMEOUT: Duration = Duration::from_secs(30);
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The exit codes of a node that is refused, and of one whose disk fails.
pub(super) const EXIT_REFUSED: i32 = 2;
pub(super) const EXIT_FAILED: i32 = 10;

/// Acts on the node `id`, and adds each wrong reaction to `report.missing`, which fails the test.
pub(super) struct FaultInjector<'a> {
    pub(super) config: &'a Config,
    /// The command with which nodes are started.
    pub(super) launch: &'a Launch,
    /// The nodes' processes.
    pub(super) local: &'a mut Local,
    pub(super) connections: &'a Connections,
    pub(super) report: &'a mut Report,
    pub(super) id: NodeId,
    /// Prints a line of the progress.
    pub(super) log: &'a mut dyn FnMut(&str),
}

impl FaultInjector<'_> {
    /// Makes the mistake in a cluster without other faults, and says what it was. `None`: it did not happen.
    pub(super) async fn make_mistake(&mut self, fault: Fault) -> Result<Option<String>, Error> {
        let id = self.id;
        let config = self.config;
        let data_folder = &*config.nodes[id.0 as usize - 1].data;
        let original = data_folder.with_extension("right");
        let copy = data_folder.with_extension("copy");
        let file_error = Error::file(data_folder);

        if fault == Fault::OtherCluster {
            return self.call_from_other_cluster().await;
        }
        if config.nodes.len() == 1 || !self.wait_until_peers_know_boot().await {
            return Ok(None);
        }

        let what = match fault {
            Fault::LostFolder => {
                fs::rename(data_folder, &original).map_err(&file_error)?;
                self.must_exit(EXIT_FAILED, "without its data folder").await;
                "an empty data folder"
            }
            Fault::OldCopy => {
                self.kill();
                copy_folder(data_folder, &copy).map_err(&file_error)?;
                self.local.restart(id)?;
                if !self.wait_until_peers_know_boot().await {
                    return discard_folder(&copy).map(|()| None).map_err(file_error);
                }
                self.kill();
                fs::rename(data_folder, &original)
                    .and_then(|()| fs::rename(&copy, data_folder))
                    .map_err(&file_error)?;
                "an old copy of its data folder"
            }
            Fault::LostDisk => return self.lose_disk(data_folder, &original).await,
            // The remaining mistake is to declare an intact disk replaced.
            _ => return self.replace_sound_disk().await,
        };

        self.local.restart(id)?;
        self.must_exit(EXIT_REFUSED, &format!("with {what}")).await;
        discard_folder(data_folder).and_then(|()| fs::rename(&original, data_folder)).map_err(file_error)?;
        Ok(Some(format!("{id} was started with {what}")))
    }

    /// Restarts the node with `--replaced-disk` although its folder is intact. The node may refuse the
    /// option. If it starts, it must have kept its folder.
    async fn replace_sound_disk(&mut self) -> Result<Option<String>, Error> {
        let id = self.id;
        let disk = next_disk(self.config, self.id);
        let began = Instant::now();
        if self.status().await.is_none_or(|it| it.records == 0) {
            return Ok(None);
        }
        self.kill();
        self.local.restart_with_disk(id, Some(disk))?;
        while self.local.exit_status(id).is_none()
            && self.status().await.is_none()
            && began.elapsed() < TIMEOUT
        {
            sleep(POLL_INTERVAL).await;
        }
        // `next_disk` grows only if the node has really replaced its folder.
        if next_disk(self.config, id) != disk {
            self.report_failure(format!("{id} has set a sound data folder aside"));
        }
        Ok(Some(format!("{id} was started with --replaced-disk and a sound data folder")))
    }

    /// Restarts the node without its folder and with `--replaced-disk`, and expects it to rejoin.
    async fn lose_disk(&mut self, data_folder: &Path, original: &Path) -> Result<Option<String>, Error> {
        let id = self.id;
        // The other nodes need all the data, so none of them may still be joining.
        if !self.wait_until_caught_up().await {
            return Ok(None);
        }
        self.kill();
        let Some(disk) = self.start_replacement(data_folder, original).await? else {
            return Ok(None);
        };
        discard_folder(original).map_err(Error::file(original))?;
        self.must_rejoin().await;
        Ok(Some(format!("{id} lost its disk, and was started with --replaced-disk {disk}")))
    }

    /// Moves the folder of the stopped node aside, starts the node with `--replaced-disk`, and returns the
    /// number of the disk. The node gets the folder back if it refuses the option, as a chain's master does.
    pub(super) async fn start_replacement(
        &mut self,
        data_folder: &Path,
        aside: &Path,
    ) -> Result<Option<u64>, Error> {
        let disk = next_disk(self.config, self.id);
        let file_error = Error::file(data_folder);
        fs::rename(data_folder, aside).map_err(&file_error)?;
        self.local.restart_with_disk(self.id, Some(disk))?;
        let began = Instant::now();
        while self.status().await.is_none() && began.elapsed() < TIMEOUT {
            match self.local.exit_status(self.id) {
                Some(status) if status.code() == Some(EXIT_REFUSED) => {
                    let _ = discard_folder(data_folder);
                    (self.log)(&format!("{} refused --replaced-disk, and got the disk back", self.id));
                    return fs::rename(aside, data_folder).map(|()| None).map_err(file_error);
                }
                Some(_) => break,
                None => sleep(POLL_INTERVAL).await,
            }
        }
        Ok(Some(disk))
    }

    /// Fails the test unless the node catches up with its replaced disk.
    pub(super) async fn must_rejoin(&mut self) {
        // The first wait ends only after the node is admitted, because a new disk gets nothing before that.
        // The second wait covers what was committed in the meantime.
        if !(self.wait_until_caught_up().await && self.wait_until_caught_up().await) {
            let last_error = self.local.last_error(self.id);
            self.report_failure(format!("{} does not rejoin with a replaced disk: {last_error}", self.id));
        }
    }

    /// Waits until all nodes are up, all servers of a chain are in it, and all members of a log have
    /// committed what any had at first.
    pub(super) async fn wait_until_caught_up(&self) -> bool {
        let began = Instant::now();
        let mut target_index = None;
        while began.elapsed() < RECOVERY_TIMEOUT {
            let statuses: Result<Vec<_>, _> = self.connections.statuses().await.into_iter().collect();
            if let Ok(statuses) = statuses {
                target_index = target_index.or(statuses
                    .iter()
                    .filter_map(|it| it.commit_index)
                    .max()
                    .filter(|target_index| *target_index > 0));
                let has_caught_up = |it: &StatusResponse| {
                    !it.voters.contains(&it.id)
                        || it.commit_index.is_none()
                        || target_index.is_some() && it.commit_index >= target_index
                };
                if statuses.iter().all(has_caught_up) && is_chain_whole(&statuses) {
                    return true;
                }
            }
            sleep(POLL_INTERVAL).await;
        }
        false
    }

    /// Starts nodes that were only added to the config, and checks that they do not begin a second cluster.
    /// Every second time, they can reach the old nodes.
    pub(super) async fn add_nodes(
        &mut self,
        ports: Option<std::ops::Range<u16>>,
    ) -> Result<Option<String>, Error> {
        let reach_old_nodes = self.report.faults.get(&Fault::AddedNodes).is_some_and(|count| count % 2 == 1);
        let added = add_nodes(self.config, self.launch, reach_old_nodes, ports).await?;
        Ok(added.map(|(count, failures)| {
            self.report.missing.extend(failures);
            let reach = if reach_old_nodes { "reach" } else { "do not reach" };
            format!("{count} nodes that {reach} the old ones were added to the config, and started")
        }))
    }

    /// Calls with another cluster's config. Any request will do, because a node that even parses it has
    /// wrongly admitted the client.
    async fn call_from_other_cluster(&mut self) -> Result<Option<String>, Error> {
        let mut connections = Connections::new(&Config { name: "another".into(), ..self.config.clone() })?;
        if self.config.certs.is_some() {
            // A cluster that is down would refuse any client.
            if self.connections.statuses().await.iter().all(Result::is_err) {
                return Ok(None);
            }
            // The names in the certificates keep this client from even reaching a node.
            let is_reached = connections.statuses().await.iter().any(Result::is_ok);
            if is_reached {
                self.report.missing.push("a client of another cluster is served".to_owned());
            }
        } else {
            let session = Session { client: u32::MAX >> 1, number: 1 };
            let call = Operation::Call("stranger".into());
            match connections.call(session, &call, tokio::time::Instant::now() + TIMEOUT / 6).await {
                // The error has a node's address before its message.
                Err(CallError::Refused(why)) if why.contains(OTHER_CLUSTER) => {}
                Err(CallError::Unknown(_) | CallError::Unreachable(_)) => return Ok(None),
                _ => self.report_failure("a client of another cluster is served".into()),
            }
        }
        Ok(Some("a client called with the config of another cluster".into()))
    }

    /// Records a wrong reaction of the cluster, which fails the test.
    fn report_failure(&mut self, message: String) {
        self.report.missing.push(message);
    }

    /// Returns the status of the node, or `None` if it does not answer.
    pub(super) async fn status(&self) -> Option<StatusResponse> {
        self.connections.statuses().await.swap_remove(self.id.0 as usize - 1).ok()
    }

    /// Waits until all peers have noted the node's present boot. One that has not would take the wrong
    /// folder, and refuse the right one.
    pub(super) async fn wait_until_peers_know_boot(&self) -> bool {
        let began = Instant::now();
        while began.elapsed() < TIMEOUT {
            let are_up = self.connections.statuses().await.iter().all(Result::is_ok);
            if are_up && is_known_to_all(self.config, self.id) {
                return true;
            }
            sleep(POLL_INTERVAL).await;
        }
        false
    }

    pub(super) fn kill(&mut self) {
        self.report.kills += 1;
        self.local.kill(&[self.id]);
    }

    /// Waits for the node to exit with this code, and otherwise kills it and fails the test. `circumstances`
    /// completes the message, as in "without its data folder".
    pub(super) async fn must_exit(&mut self, code: i32, circumstances: &str) {
        let id = self.id;
        let began = Instant::now();
        let failure_message = loop {
            match self.local.exit_status(id) {
                Some(status) if status.code() == Some(code) => return,
                Some(status) => {
                    break format!("{id} ended {circumstances} ({status}): {}", self.local.last_error(id));
                }
                None if began.elapsed() > TIMEOUT => break format!("{id} goes on {circumstances}"),
                None => sleep(POLL_INTERVAL).await,
            }
        };
        self.local.kill(&[id]);
        self.report_failure(failure_message);
    }
}

/// Says whether all servers are in one chain. The only node outside is the master of `chain` or `craq`. Other
/// algorithms pass.
fn is_chain_whole(statuses: &[StatusResponse]) -> bool {
    let chain: Vec<_> = statuses.iter().filter_map(chain_view).collect();
    let masters = usize::from(chain.len() == statuses.len());
    chain.iter().all(|view| view["epoch"] == chain[0]["epoch"] && view["role"] != "joining")
        && chain.iter().filter(|view| view["role"] == "outside").count() <= masters
}

/// Returns the view of a chain's node, which alone has the field `handed_over`.
pub(super) fn chain_view(status: &StatusResponse) -> Option<Json> {
    let view: Json = serde_json::from_str(&status.view).ok()?;
    // An algorithm with several kinds of nodes wraps that view in `Link`.
    let view = view.get("Link").unwrap_or(&view);
    view.get("handed_over").map(|_| view.clone())
}

/// Frees a folder's name for the next fault. A folder that cannot be deleted is moved aside, so that the run
/// still gets its verdict.
pub(super) fn discard_folder(folder: &Path) -> io::Result<()> {
    if fs::remove_dir_all(folder).is_ok() {
        return Ok(());
    }

    let aside = |number: u32| folder.with_extension(format!("discarded-{number}"));
    let mut number = 1;
    while aside(number).exists() {
        number += 1;
    }
    fs::rename(folder, aside(number))
}

fn copy_folder(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        fs::copy(entry.path(), to.join(entry.file_name()))?;
    }
    Ok(())
}
