//! The rules by which a node admits or refuses a peer's handshake, and decides whether a peer's refusal must
//! stop this node. Both sides send a `DiskProfile`, with their own disk and what they know of the other's.
//!
//! Two processes can claim one id: a replaced machine that boots again, a copy of a data folder, or a node of
//! another cluster with the same name. The rules tell them apart by `disk`, which counts a node's
//! replacements, by the random id of each `folder`, and by the [`Lineage`], which has the earliest known
//! folder of every node. The status `DataLoss` tells a process that its folder is the wrong one.
use synod_protocol::{DiskId, NodeId};
use tonic::{Code, Status, metadata::MetadataMap};

use super::{Changes, PeerHandshake, PeerTable, TableState};
use crate::{
    error::{printable, reason},
    markers::WAS_REPLACED,
    node::{
        affiliation::Affiliation,
        lineage::Lineage,
        profile::{DiskProfile, Refusal, disk_id},
    },
    proto::Hello,
};

/// The number of a disk that has replaced no other.
const ORIGINAL_DISK: u64 = 0;

/// The checks of an incoming handshake. They compare it with `self.folders`, which has each peer's data
/// folder as this node last saw it.
impl TableState {
    /// Refuses the peer, or returns what has to be persisted about it.
    pub(super) fn check(&self, handshake: &PeerHandshake) -> Result<Changes, Status> {
        let Hello { from, disk, boots, .. } = handshake.hello;
        self.check_cluster(handshake)?;
        self.check_disk(&handshake.hello, handshake.has_records())?;
        self.check_folder(handshake)?;
        self.check_first_data(handshake)?;

        // The operator may have started a replacement by mistake, and persisting its number before the
        // cluster admits it would lock out the node's real disk. Raft's replacement is empty until then, and
        // that of a chain says that it waits.
        let is_unconfirmed = if self.first_members.changes_are_in_log() {
            !handshake.has_records()
        } else {
            handshake.profile.awaits_admission
        };
        let awaits_admission = disk > ORIGINAL_DISK && is_unconfirmed;
        // A probe only asks whether the peer would be admitted.
        if handshake.is_probe() || awaits_admission {
            return Ok(Changes::default());
        }

        let mut lineage = self.lineage();
        lineage.add(from, disk, handshake.hello.folder);
        lineage.merge(&handshake.profile.lineage);
        let is_known =
            self.folders.get(&from).is_some_and(|known| (known.disk, known.boots) == (disk, boots));
        Ok(Changes {
            folder: (!is_known).then(|| handshake.folder()),
            lineage: (lineage != self.stored_lineage).then_some(lineage),
        })
    }

    /// Refuses a node of another cluster with the same name.
    fn check_cluster(&self, handshake: &PeerHandshake) -> Result<(), Status> {
        let Hello { from, to, cluster, disk, .. } = &handshake.hello;
        let DiskProfile { lineage, has_records, .. } = &handshake.profile;
        // A peer whose original disk is empty, or has never met another node, has lost its folder. Such a
        // peer is no second cluster. A node that began alone had no peer to meet.
        let has_met_peers = !lineage.has_only(*from) || self.first_members.ids.len() == 1;
        let has_cluster = has_met_peers && (*has_records || *disk > ORIGINAL_DISK);
        // Two lineages are foreign if they disagree on more folders than they agree on, so that one wrong
        // entry decides nothing.
        if has_cluster && lineage.is_foreign_to(&self.lineage()) {
            return Err(Status::failed_precondition(format!(
                "n{to} and n{from} belong to two clusters that are both named {cluster}, and began with different data folders. \
                 An address is wrong, or some nodes have started with lost or unmounted folders. Keep all folders for now"
            )));
        }
        Ok(())
    }

    /// Refuses a disk that an admitted one has replaced. `has_records` says whether the peer's log is
    /// non-empty, and selects the advice.
    fn check_disk(
        &self,
        &Hello { from, to, disk, folder, .. }: &Hello,
        has_records: bool,
    ) -> Result<(), Status> {
        let admitted = self.admitted_disk(from);
        // A disk supersedes each disk with a lower number. A replacement also supersedes another folder that
        // claims its own number.
        if !admitted.supersedes(disk_id(disk, folder)) {
            return Ok(());
        }
        if !has_records {
            return Err(Status::data_loss(lost_folder_message(to, from, self.last_disk(from).unwrap_or(0))));
        }
        Err(Status::data_loss(format!(
            "n{from}{WAS_REPLACED}: n{to} knows that the cluster has admitted disk {} in place of this data \
             folder, which never counts again. Leave this process off, or move its folder away to use the \
             machine anew",
            admitted.number
        )))
    }

    /// Refuses a folder that neither continues the known one nor is an acceptable replacement.
    fn check_folder(&self, handshake: &PeerHandshake) -> Result<(), Status> {
        let Hello { from, to, disk, folder, .. } = handshake.hello;
        let known = self.folders.get(&from);
        let is_newer_disk = disk > known.map_or(ORIGINAL_DISK, |known| known.disk);
        let is_wrong_folder = match known {
            Some(known) => {
                // A folder continues the known one if it has the same disk and id, and is at the same boot or
                // at a later one. A later boot must have at least as many records, and no other stamp for the
                // known boot. An outdated copy fails this test.
                !is_newer_disk && !known.is_continued_by(handshake)
            }
            // This node has never met the peer, and knows its folder only through others. That suffices to
            // refuse an empty folder.
            None => {
                !handshake.has_records() && self.lineage().folder(from, disk).is_some_and(|it| it != folder)
            }
        };

        if is_wrong_folder {
            return Err(Status::data_loss(lost_folder_message(to, from, self.last_disk(from).unwrap_or(0))));
        }
        Ok(())
    }

    /// A peer must have begun with the same data as this node: none, or the same backup.
    fn check_first_data(&self, handshake: &PeerHandshake) -> Result<(), Status> {
        let Hello { from, to, .. } = handshake.hello;
        // A node that gets all its data from its peers has no `began_with`, and matches any peer.
        let theirs = handshake.origin.began_with.as_ref();
        let both = self.origin.began_with.as_ref().zip(theirs);
        let Some((ours, theirs)) = both.filter(|(ours, theirs)| ours != theirs) else { return Ok(()) };
        let describe = |digest: &str| match digest {
            "" => "began with an empty folder".to_owned(),
            _ => format!("was restored from data with the digest {}", printable(digest)),
        };
        Err(Status::aborted(format!(
            "n{to} {}, and n{from} {}. Run `synod admin restore` for every node, with the same source",
            describe(ours),
            describe(theirs)
        )))
    }
}

/// Returns the message that `peer` knows another folder of `node`, and how the node can rejoin.
pub(in crate::node) fn lost_folder_message(peer: u32, node: u32, last_disk: u64) -> String {
    format!(
        "n{peer} knows n{node} with another or a newer data folder, so this one lacks what the node has promised. Bring that folder \
         back, or start the node with --replaced-disk {}",
        last_disk.saturating_add(1)
    )
}

/// Queries about the disks and members that this node knows. `self.report` is the algorithm's latest status,
/// or `None` before its boot.
impl TableState {
    /// Returns the earliest known folder of each node. A folder of an earlier release has no stored lineage,
    /// so the peers that were met count too.
    fn lineage(&self) -> Lineage {
        let mut lineage = Lineage::default();
        let Hello { from: own_id, disk: own_disk, folder: own_folder, .. } = self.hello;
        if own_disk == ORIGINAL_DISK {
            lineage.add(own_id, ORIGINAL_DISK, own_folder);
        }
        for (peer, known) in &self.folders {
            lineage.add(*peer, known.disk, known.folder);
        }
        lineage.merge(&self.stored_lineage);
        // This part comes from the peers that answered while this node's own folder was empty.
        lineage.merge(&self.heard_lineage);
        lineage
    }

    /// Returns the later of the disk that the algorithm has committed, and the one that this node has seen
    /// take part.
    fn admitted_disk(&self, node: u32) -> DiskId {
        let seen_in_handshake = self.folders.get(&node).map(|known| disk_id(known.disk, known.folder));
        let committed = self.report.as_ref().and_then(|report| disk_of(&report.admitted_disks, node));
        seen_in_handshake.into_iter().chain(committed).max_by_key(|disk| disk.number).unwrap_or_default()
    }

    /// Returns the highest known number of the node's disks, admitted or not.
    fn last_disk(&self, node: u32) -> Option<u64> {
        // `latest_disks` includes the admissions that are in the log but not yet committed.
        let lists = self.report.iter().flat_map(|report| [&report.admitted_disks, &report.latest_disks]);
        let logged = lists.filter_map(|disks| disk_of(disks, node)).map(|disk| disk.number);
        logged.chain(self.folders.get(&node).map(|known| known.disk)).chain(self.lineage().disk(node)).max()
    }

    /// Without replicated members, and before the boot, every node of the config counts as a member.
    fn is_member(&self, node: u32) -> bool {
        let report = if self.first_members.changes_are_in_log() { self.report.as_ref() } else { None };
        report.is_none_or(|report| report.voters.iter().chain(&report.learners).any(|it| it.0 == node))
    }
}

fn disk_of(disks: &[(NodeId, DiskId)], node: u32) -> Option<DiskId> {
    disks.iter().find(|(it, _)| it.0 == node).map(|(_, disk)| *disk)
}

impl PeerTable {
    pub(in crate::node) fn lineage(&self) -> Lineage {
        self.lock().lineage()
    }

    pub(in crate::node) fn affiliation(&self, configured: Vec<NodeId>) -> Affiliation {
        let table = self.lock();
        Affiliation {
            id: NodeId(table.hello.from),
            first_members: table.first_members.text.clone(),
            lineage: table.lineage(),
            voters: table.report.as_ref().and_then(|report| report.committed_voters.clone()),
            voters_epoch: table.report.as_ref().and_then(|report| report.voters_epoch),
            configured,
        }
    }

    /// Returns the peers at whose addresses another cluster of this name answers, as the status lists them.
    pub(in crate::node) fn other_cluster_at(&self) -> Option<String> {
        let table = self.lock();
        let mut details = table.report.as_ref()?.details.iter();
        details.find(|(name, _)| *name == crate::OTHER_CLUSTER_DETAIL).map(|(_, peers)| peers.clone())
    }

    /// Returns what this node tells that peer.
    pub(in crate::node) fn profile_for(&self, peer: u32) -> DiskProfile {
        let table = self.lock();
        let Hello { from, disk, folder, .. } = table.hello;
        DiskProfile {
            disk,
            folder,
            has_records: table.has_records,
            awaits_admission: table.report.as_ref().is_some_and(|report| report.awaits_admission),
            is_member: table.is_member(from) && (disk == ORIGINAL_DISK || table.has_records),
            lineage: table.lineage(),
            you_are_member: table.is_member(peer),
            your_disk: table.admitted_disk(peer),
            your_last_disk: table.last_disk(peer),
            records_at_boots: table.records_at_boots.clone(),
            unreached: Vec::new(),
        }
    }

    /// Adds this node's profile to its refusal of a peer.
    pub(in crate::node) fn with_profile(&self, peer: u32, mut refusal: Status) -> Status {
        self.profile_for(peer).write(refusal.metadata_mut());
        refusal
    }

    /// Refuses an open stream whose sender has been replaced in the meantime.
    pub(in crate::node) fn check_stream(&self, sender: &Hello) -> Result<(), Status> {
        let has_records = true;
        let checked = self.lock().check_disk(sender, has_records);
        checked.map_err(|refusal| self.with_profile(sender.from, refusal))
    }

    /// Says whether this disk would take the place of the one that this node knows.
    pub(in crate::node) fn is_new_disk(&self, sender: &Hello) -> bool {
        sender.disk > self.lock().admitted_disk(sender.from).number
    }

    /// Reads the profile of a process that has accepted this node's call. Fails if its release is too old,
    /// or if a newer disk has replaced that process as the peer.
    pub(in crate::node) fn check_answer(
        &self,
        peer: u32,
        answer: &MetadataMap,
    ) -> Result<DiskProfile, Status> {
        let profile = DiskProfile::require(NodeId(peer), answer)?;
        let table = &mut *self.lock();
        if table.admitted_disk(peer).supersedes(disk_id(profile.disk, profile.folder)) {
            return Err(Status::failed_precondition(format!("the process there{WAS_REPLACED} as n{peer}")));
        }
        // A node that waits to join belongs to the cluster that has answered it, and another of that name
        // cannot take it.
        if !table.has_records
            && table.hello.disk > ORIGINAL_DISK
            && !profile.lineage.is_foreign_to(&table.lineage())
        {
            table.heard_lineage.merge(&profile.lineage);
        }
        Ok(profile)
    }

    /// Says whether this error comes from a node of another cluster with the same name.
    pub(in crate::node) fn is_from_other_cluster(&self, error: &Status) -> bool {
        DiskProfile::read(error.metadata())
            .is_some_and(|it| it.has_records && it.lineage.is_foreign_to(&self.lock().lineage()))
    }

    /// Returns the refusal in a peer's error, if this node has to stop for it.
    ///
    /// A node with an empty folder stops for any refusal. A node with records stops only if a current member
    /// refuses it, or if it learns that its disk was replaced. Any peer may report the latter, because the
    /// old disk's log may name none of the current members.
    pub(in crate::node) fn refusal_in(&self, peer: NodeId, error: &Status) -> Option<Refusal> {
        if error.code() != Code::DataLoss {
            return None;
        }

        let table = self.lock();
        let profile = DiskProfile::read(error.metadata());
        let own_disk = disk_id(table.hello.disk, table.hello.folder);
        let replacement = profile.as_ref().map(|it| it.your_disk).filter(|disk| disk.supersedes(own_disk));
        let is_genuine_peer = match &profile {
            Some(it) => it.is_member && !table.admitted_disk(peer.0).supersedes(disk_id(it.disk, it.folder)),
            // A peer that is too old to take part may still be the only one that knows of a lost folder.
            None => table.last_disk(peer.0).is_some() || table.first_members.ids.contains(&peer),
        };

        let must_stop =
            !table.has_records || replacement.is_some() || is_genuine_peer && table.is_member(peer.0);
        must_stop.then(|| Refusal {
            // On an open stream the peer cannot tell that this folder is empty.
            why: match replacement {
                Some(disk) if !table.has_records => {
                    lost_folder_message(peer.0, table.hello.from, disk.number)
                }
                _ => reason(error),
            },
            peer,
            peer_folder: profile.map(|it| (it.disk, it.folder)),
            replaced_by: if table.has_records { replacement.map(|disk| disk.number) } else { None },
            records: table.origin.records,
        })
    }
}
