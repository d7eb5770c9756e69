//! Decides whether a node keeps its data folder, and which number a new disk gets.
//!
//! A node's first disk has the number 0, and each replacement a higher one, which shuts the earlier ones out.
//! So a folder is replaced only if the operator declares it lost with `--replaced-disk`, and it is indeed
//! empty, damaged or refused by a peer.
//!
//! At startup the node greets its peers. A peer refuses a folder if it knows the node with a different or
//! newer one. The node stores such a `Refusal` in the folder's `Meta`, so that it outlasts a restart.
//!
//! Only a member's refusal stops a node that has data. For an empty folder, Raft raises a disk number that is
//! too low.
use std::{fs, io, path::Path};

use synod_runtime_log::{Identity, LogError};

use super::{GreetingReply, Startup, profile_in};
use crate::{
    Error,
    backup::DiscardRecords,
    node::{
        meta::Meta,
        peer_table::{IDENTITY, identity, lost_folder_message, next_disk},
        profile::Refusal,
    },
    proto::Hello,
    tls::PING_TIMEOUT,
    warn,
};

#[derive(PartialEq)]
enum FolderCondition {
    /// The folder has records, all its checksums are right, and no peer that is up refuses it.
    Sound,
    Empty,
    /// The log is damaged, or a peer refuses the folder.
    Unusable,
}

impl Startup<'_> {
    /// Says whether the node enters a cluster of Raft later than its first members. A removed node may have
    /// had its id, so even its first disk is admitted like a replacement.
    pub(super) fn is_newcomer(&self) -> bool {
        // An algorithm either replicates changes of the first members in its log, or takes them from the
        // config.
        self.members.changes_are_in_log() && !self.members.ids.contains(&self.options.id)
    }

    /// Says whether the operator has passed `--replaced-disk`, with a number or without (`has_lost_disk`).
    pub(super) fn is_declared_lost(&self) -> bool {
        self.options.has_lost_disk || self.options.replaced_disk.is_some()
    }

    /// Returns the number for a new folder, unless it is a first disk.
    pub(super) fn disk_of_empty_folder(&self) -> Result<Option<u64>, Error> {
        // A folder with another node's identity is not empty. Opening its log reports that mistake.
        let is_empty = identity(self.data).is_none();
        if is_empty && (self.is_declared_lost() || self.is_newcomer()) { self.new_disk() } else { Ok(None) }
    }

    /// Returns a number that is higher than those of the node's earlier disks. Returns `None` if neither the
    /// operator nor a member says that those are out of use. Peers that know an earlier disk then refuse the
    /// node.
    fn new_disk(&self) -> Result<Option<u64>, Error> {
        let (id, config, given_disk) = (self.options.id, &self.options.config, self.options.replaced_disk);
        let has_fixed_members = !self.members.changes_are_in_log();
        if has_fixed_members && let Some(disk) = given_disk {
            return Ok(Some(disk));
        }

        let records = 0;
        // The probe claims the highest possible disk number. Its empty algorithm tells the peers that it
        // only asks for the numbers.
        let mut probe =
            self.greeting(Hello { disk: u32::MAX.into(), ..Hello::default() }, &Meta::default(), records);
        probe.hello.algorithm.clear();
        let answers = (self.greet)(&probe, PING_TIMEOUT)?;
        let profiles =
            Vec::from_iter(answers.iter().filter_map(|answer| Some((answer.0, profile_in(answer)?))));
        let last_disk = profiles.iter().filter_map(|(_, profile)| profile.your_last_disk).max();

        // A member's folder may only be unmounted, and a new disk would shut it out for good.
        let peer_expecting_folder =
            profiles.iter().find(|(_, it)| it.is_member && it.you_are_member && it.your_last_disk.is_some());
        if let Some((peer, _)) = peer_expecting_folder
            && !self.is_declared_lost()
        {
            return Err(Error::Refused(lost_folder_message(peer.0, id.0, last_disk.unwrap_or(0))));
        }
        if !self.is_declared_lost() && profiles.iter().all(|(_, it)| !it.is_member) {
            return Ok(None);
        }

        // Raft refuses a number that was used before. Other algorithms would take the new disk for that
        // earlier one.
        let silent_peer =
            config.nodes.iter().find(|peer| peer.id != id && profiles.iter().all(|(it, _)| *it != peer.id));
        if let Some(peer) = silent_peer
            && has_fixed_members
        {
            return Err(Error::Setup(format!(
                "--replaced-disk: {} does not tell which disks {id} has had. Start it, or pass a number that is higher than \
                 any that {id} has had. The peers that answer know none above {}",
                peer.id,
                last_disk.unwrap_or(0)
            )));
        }

        // `next_disk` exceeds every number that the data folders on this machine record for the node.
        let next_by_local_folders = next_disk(config, id);
        let next_by_peers = last_disk.unwrap_or(0).saturating_add(1);
        Ok(Some(next_by_local_folders.max(next_by_peers)).max(given_disk))
    }

    /// Clears a stored refusal if the refusing peer had the wrong folder itself, and now runs with another
    /// one that admits this node.
    ///
    /// The greeting does not raise the boot count. Otherwise, enough restarts would make an old copy of a
    /// folder look newer than the one that the peers remember.
    pub(super) fn review_refusal(&self, identity: &Identity, meta: &mut Meta) -> Result<(), Error> {
        if meta.refused.is_none() {
            return Ok(());
        }
        // An earlier release stores only the text of a refusal, without its details.
        let Some(refusal) = &meta.refusal else { return Ok(()) };
        // These are the disk number and folder id that the peer itself had when it refused.
        let Some((peer_disk, peer_folder)) = refusal.peer_folder else { return Ok(()) };

        let &Identity { disk, folder, boots, .. } = identity;
        let greeting =
            self.greeting(Hello { disk, folder, boots, ..Hello::default() }, meta, refusal.records);
        // The peer must now run on another folder, which is not a later replacement, and which knows this
        // node.
        let lifts_refusal = |(peer, answer): &GreetingReply| {
            let Ok(profile) = answer else { return false };
            *peer == refusal.peer
                && profile.folder != peer_folder
                && profile.disk <= peer_disk
                && profile.your_last_disk.is_some()
        };

        if (self.greet)(&greeting, PING_TIMEOUT)?.iter().any(lifts_refusal) {
            meta.refused = None;
            meta.refusal = None;
            meta.write()?;
        }
        Ok(())
    }

    /// Sets a damaged or refused log aside if the operator has declared it lost, and returns the number of
    /// the new disk.
    pub(super) fn replace_if_unsound(
        &self,
        identity: &Identity,
        mut meta: Meta,
    ) -> Result<Option<u64>, Error> {
        let given_disk = self.options.replaced_disk;
        // `--replaced-disk N` declares a new loss only if N exceeds the number of earlier ones; otherwise the
        // option is left over. The first disk of a newcomer is numbered like a replacement, but does not
        // count as a loss.
        let earlier_losses = identity.disk.saturating_sub(self.is_newcomer().into());
        let mut is_declared = self.options.has_lost_disk || given_disk > Some(earlier_losses);
        // A refusal notes how many records this node had, and the number of the disk that has replaced this
        // one, if any.
        let mut is_empty =
            meta.refusal.as_ref().is_some_and(|it| it.records == 0 && it.replaced_by.is_none());
        // An empty folder may have been refused only for a number that it took while no peer answered. Raft
        // asks for a better one.
        is_declared |= is_empty && given_disk.is_some() && self.members.changes_are_in_log();

        if meta.refused.is_none() {
            if !is_declared {
                return Ok(None);
            }
            let condition = self.condition()?;
            is_empty = condition == FolderCondition::Empty;
            if condition == FolderCondition::Sound {
                warn(&format!(
                    "the data folder of {} is sound, so --replaced-disk leaves it alone",
                    self.options.id
                ));
                return Ok(None);
            }
            meta = Meta::read(self.data, identity)?;
        }

        if let Some(why) = meta.refused {
            match meta.refusal {
                // This disk was already replaced. If its machine is started with the successor's
                // `--replaced-disk`, it must not shut the successor out.
                Some(Refusal { replaced_by: Some(disk), .. }) if given_disk <= Some(disk) => {
                    return Err(Error::Refused(why));
                }
                _ if is_declared => {}
                refusal => return Err(self.refused_earlier(refusal, &why)),
            }
        }

        if is_empty {
            // A node without records may have met only other empty nodes, so it discards what it has stored
            // about its peers' folders.
            self.peer_table.forget().map_err(Error::file(self.data))?;
        }
        let disk = self.new_disk()?;
        set_aside(self.data, identity.disk).map_err(Error::file(self.data))?;
        Ok(disk)
    }

    /// Builds the error for a refusal that was stored at an earlier start, with its remedy.
    fn refused_earlier(&self, refusal: Option<Refusal>, why: &str) -> Error {
        let remedy = match refusal.filter(|it| it.peer_folder.is_some()) {
            Some(Refusal { peer, .. }) => format!("start {peer} with the right one, and then this node"),
            None => format!("set `refused` to null in {}", self.data.join("meta").display()),
        };
        Error::Refused(format!(
            "a peer refused this folder at an earlier start. If that peer's own folder was the wrong one, {remedy}. It said: {why}"
        ))
    }

    /// Reads the log and greets the peers, to find out whether the folder can still be used.
    fn condition(&self) -> Result<FolderCondition, Error> {
        // This boot only verifies the checksums.
        let replaced_disk = None;
        let mut data_folder = match self.boot(replaced_disk, &mut DiscardRecords) {
            Err(Error::Log(LogError::Damaged { .. })) => return Ok(FolderCondition::Unusable),
            booted => booted?,
        };
        if data_folder.opened.log.records() == 0 {
            return Ok(FolderCondition::Empty);
        }
        match data_folder.check_refusals(&(self.greet)(&data_folder.greeting, PING_TIMEOUT)?) {
            Err(Error::Refused(_)) => Ok(FolderCondition::Unusable),
            checked => checked.map(|()| FolderCondition::Sound),
        }
    }
}

/// Moves the log into a folder `replaced-N`. The identity goes last, so that another start with the same
/// option finishes what a crash has interrupted.
fn set_aside(data: &Path, disk: u64) -> io::Result<()> {
    let aside = data.join(format!("replaced-{disk}"));
    fs::create_dir_all(&aside)?;
    for entry in fs::read_dir(data)? {
        let name = entry?.file_name();
        if ["log-", "snapshot-"].iter().any(|prefix| name.to_string_lossy().starts_with(prefix)) {
            fs::rename(data.join(&name), aside.join(&name))?;
        }
    }
    fs::rename(data.join(IDENTITY), aside.join(IDENTITY))
}
