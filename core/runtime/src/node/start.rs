//! Opens the data folder of a node, after the checks that keep an operator's mistake from losing writes.
//!
//! A folder is *bound* to the cluster's first members once its file `meta` stores them. Before it takes part,
//! the node greets its peers with the folder's identity. A peer answers `Aborted` if their members, settings
//! or initial data differ, and `DataLoss` if it knows a different or newer folder of this node.
use std::{ops::Range, path::Path, sync::Arc, time::Duration};

use serde_json::Value as Json;
use synod_protocol::NodeId;
use synod_runtime_log::{Folder, Identity, Log, Opened, Owner, Replay};
use tonic::{Code, Status};
use tracing::{debug_span, field::Empty};

use super::{
    NodeOptions,
    members::{FirstMembers, is_unused},
    meta::Meta,
    outbound::Greeting,
    peer_table::{PeerTable, identity},
    profile::DiskProfile,
};
use crate::{
    Error,
    error::reason,
    markers::AWAITS_ADDITION,
    proto::{Hello, Origin},
    tls::PING_TIMEOUT,
    warn,
};

mod replacement;

/// An ordinary restart waits only this long for a peer that hangs. If that peer refuses the folder later, the
/// node ends then.
const RESTART_GREETING_TIMEOUT: Duration = Duration::from_millis(300);

/// The inputs of the checks before a boot.
pub(super) struct Startup<'a> {
    pub(super) options: &'a NodeOptions,
    pub(super) data: &'a Path,
    pub(super) folder: Arc<dyn Folder>,
    pub(super) segment_bytes: usize,
    pub(super) members: &'a FirstMembers,
    pub(super) greet: Greet<'a>,
    /// This node's record of its peers' disks and folders, against which it checks their greetings and
    /// answers.
    pub(super) peer_table: &'a PeerTable,
    /// Whether the node encodes fields and variants by name, and not by position.
    pub(super) encodes_field_names: bool,
}

/// Greets the peers, and returns the answers that come in this time.
type Greet<'a> = &'a dyn Fn(&Greeting, Duration) -> Result<Vec<GreetingReply>, Error>;

/// A peer admits the node, or says why it does not.
pub(super) type GreetingReply = (NodeId, Result<DiskProfile, Status>);

/// Returns the profile in which the peer describes itself, whether or not it admits the node.
pub(super) fn profile_in((_, answer): &GreetingReply) -> Option<DiskProfile> {
    answer
        .as_ref()
        .map_or_else(|refusal| DiskProfile::read(refusal.metadata()), |profile| Some(profile.clone()))
}

/// A data folder whose log has been replayed.
pub(super) struct OpenedFolder {
    pub(super) opened: Opened,
    pub(super) meta: Meta,
    pub(super) greeting: Greeting,
    /// The range of numbers that this boot has reserved for client sessions.
    pub(super) session_numbers: Range<u64>,
}

impl OpenedFolder {
    /// Aborts the startup if a peer refuses the node.
    pub(super) fn check_refusals(&mut self, answers: &[GreetingReply]) -> Result<(), Error> {
        let is_unbound = self.meta.first_members.is_none();
        for (peer, answer) in answers {
            let Err(error) = answer else { continue };
            // A peer with a wrong config must not keep an old member down. They refuse each other's streams.
            if error.code() == Code::Aborted && is_unbound {
                return Err(Error::Setup(reason(error)));
            }
            // The table decides whether a `DataLoss` from this peer must stop the node. `meta` then stores it
            // for later starts.
            if let Some(refusal) = self.greeting.peer_table.refusal_in(*peer, error) {
                return Err(self.meta.refuse(refusal));
            }
        }
        Ok(())
    }

    /// Binds the folder to its first members and settings. The node takes part from here on.
    pub(super) fn bind_to_members(&mut self, members: &FirstMembers) -> Result<(), Error> {
        self.meta.first_members = Some(members.text.clone());
        self.meta.settings = Some(members.settings.clone());
        self.meta.write()
    }
}

impl Startup<'_> {
    /// Checks the data folder against the config, replays its log, and greets the peers. With
    /// `--replaced-disk`, a damaged or refused log is first moved aside.
    pub(super) fn open(&self, replay: &mut dyn Replay) -> Result<OpenedFolder, Error> {
        let id = self.options.id;
        let mut existing_folder = self.read_folder(self.data, id.0).transpose()?;
        if let Some((_, meta)) = &mut existing_folder {
            self.drop_wrong_guess(meta)?;
        }
        self.check_first_members(existing_folder.as_ref().map(|(_, meta)| meta))?;

        let Some((identity, mut meta)) = existing_folder else {
            // The number is `None` for an original disk. A node that has lost its folder, or joins later, may
            // get a higher number.
            let new_disk_number = self.disk_of_empty_folder()?;
            return self.join(new_disk_number, replay);
        };

        if let Some(stored) = &meta.settings {
            let folder = format!("the data folder {}", self.data.display());
            self.members.check_stored(&folder, stored).map_err(Error::Setup)?;
            self.check_spares(stored, &meta)?;
        }
        if meta.restored.as_ref().is_some_and(|restored| !restored.is_finished) {
            return Err(Error::Setup(format!(
                "the restore of {} did not finish. Empty that folder, and run `synod admin restore` again",
                self.data.display()
            )));
        }

        // `meta` remembers if a peer has refused this folder. That is lifted if the peer's own folder was the
        // wrong one.
        self.review_refusal(&identity, &mut meta)?;
        // A damaged or refused log is set aside if the operator has declared it lost. The number is `None` if
        // the log stays in use.
        let new_disk_number = self.replace_if_unsound(&identity, meta)?;
        self.join(new_disk_number, replay)
    }

    /// Unbinds a Raft folder that has taken other first members from its config while no peer answered.
    fn drop_wrong_guess(&self, meta: &mut Meta) -> Result<(), Error> {
        let differs = meta.first_members.as_ref().is_some_and(|stored| *stored != self.members.text);
        if differs && self.members.changes_are_in_log() && is_unused(self.data) {
            meta.first_members = None;
            meta.settings = None;
            meta.write()?;
        }
        Ok(())
    }

    /// Refuses to execute an earlier release's log of Multi-Paxos with other `spares`, which could enact a
    /// change that was refused.
    fn check_spares(&self, stored: &Json, meta: &Meta) -> Result<(), Error> {
        let old = &stored["spares"];
        if !self.members.reconfigures() || meta.may_change_spares || *old == self.members.settings["spares"] {
            return Ok(());
        }
        Err(Error::Setup(format!(
            "an earlier release wrote the data folder {} with `spares = {old}`, and its log depends on that. Upgrade all nodes with their \
             earlier config, and change `spares` when they are ready",
            self.data.display()
        )))
    }

    /// Reads a data folder's identity and metadata, if it belongs to that node of this cluster.
    fn read_folder(&self, data: &Path, node: u32) -> Option<Result<(Identity, Meta), Error>> {
        let NodeOptions { config, algorithm, .. } = self.options;
        let belongs_to_node =
            |it: &Identity| (&it.cluster, &it.algorithm, it.node) == (&config.name, algorithm, node);
        let identity = identity(data).filter(belongs_to_node)?;
        Some(Meta::read(data, &identity).map(|meta| (identity, meta)))
    }

    /// Checks that the config names the same first members as this node's folder. If that folder is not bound
    /// yet, the config is compared with the peers' folders on this machine, because their nodes may be down
    /// and unable to object.
    fn check_first_members(&self, own_meta: Option<&Meta>) -> Result<(), Error> {
        let check = |data: &Path, stored: &str| {
            let folder = format!("the data folder {}", data.display());
            let ours = &*self.members.text;
            if stored == ours {
                return Ok(());
            }
            Err(Error::Setup(self.members.mismatch_message((&folder, stored), ("the config", ours))))
        };
        if let Some(stored) = own_meta.and_then(Meta::bound_to) {
            return check(self.data, stored);
        }

        for peer in &self.options.config.nodes {
            let peer_folder = self.read_folder(&peer.data, peer.id.0).and_then(Result::ok);
            if let Some(stored) = peer_folder.and_then(|(_, meta)| meta.first_members) {
                check(&peer.data, &stored)?;
            }
        }
        Ok(())
    }

    /// Boots, and shows the folder to the peers before the node takes part. Otherwise new nodes could elect a
    /// leader among themselves, and an old copy could answer clients, before a refusal arrives.
    fn join(&self, replaced_disk: Option<u64>, replay: &mut dyn Replay) -> Result<OpenedFolder, Error> {
        let mut data_folder = self.boot(replaced_disk, replay)?;
        let id = self.options.id;
        let is_unbound = data_folder.meta.first_members.is_none();
        let is_empty = data_folder.opened.log.records() == 0;
        let replicates_membership = || self.members.changes_are_in_log();

        // A newcomer is not among the first members, so the operator must add it. One that `--replaced-disk`
        // declares lost may be a member already.
        if is_empty && self.is_newcomer() && !self.is_declared_lost() {
            tracing::info!("{id}{AWAITS_ADDITION}: `synod admin members add {} ADDRESS`", id.0);
        } else if is_empty
            && data_folder.opened.identity.disk > 0
            && (self.options.algorithm == "raft" || replicates_membership())
        {
            warn(&format!(
                "{id} has a replaced disk, and joins only through a leader. Stop the earlier {id} if it still runs. If most nodes have \
                 lost their folders, none can lead: `synod admin restore` makes a new cluster from a surviving folder or from a backup"
            ));
        }

        if is_unbound && is_empty && self.options.config.begin_with_all {
            // The caller greets the peers while it waits for them.
            return Ok(data_folder);
        }
        let answers = (self.greet)(
            &data_folder.greeting,
            if is_unbound { PING_TIMEOUT } else { RESTART_GREETING_TIMEOUT },
        )?;
        data_folder.check_refusals(&answers)?;

        // A folder of an earlier release must not be bound to settings that a peer disputes.
        let is_disputed =
            answers.iter().any(|(_, it)| it.as_ref().is_err_and(|it| it.code() == Code::Aborted));
        if is_unbound || !is_disputed && data_folder.meta.settings.as_ref() != Some(&self.members.settings) {
            data_folder.bind_to_members(self.members)?;
        }
        Ok(data_folder)
    }

    /// Opens and replays the log, and records this boot in `meta`. `replaced_disk` is the number of the new
    /// disk, if the old one was lost.
    fn boot(&self, replaced_disk: Option<u64>, replay: &mut dyn Replay) -> Result<OpenedFolder, Error> {
        let NodeOptions { config, id, algorithm, .. } = self.options;
        let owner =
            Owner { cluster: config.name.clone(), algorithm: algorithm.clone(), node: id.0, replaced_disk };
        let span = debug_span!("recovery", node = %id, records = Empty);
        let opened = span.in_scope(|| Log::open(self.folder.clone(), &owner, self.segment_bytes, replay))?;
        // The identity has the disk's number, the folder's id, and the count of boots.
        let &Identity { disk, folder, boots, .. } = &opened.identity;
        let records = opened.log.records();
        span.record("records", records);

        let mut meta = Meta::read(self.data, &opened.identity)?;
        meta.may_change_spares |= records == 0 || meta.stamps.is_empty();

        // The stamp lets peers tell two copies of a folder apart.
        meta.stamp_boot(boots, records);
        let session_numbers = meta.reserve_session_numbers()?;
        let greeting = self.greeting(Hello { disk, folder, boots, ..Hello::default() }, &meta, records);
        Ok(OpenedFolder { opened, meta, greeting, session_numbers })
    }

    /// Returns the greeting for the disk, folder and boot that `hello` names. The node judges its peers'
    /// answers by it from now on.
    fn greeting(&self, hello: Hello, meta: &Meta, records: u64) -> Greeting {
        let NodeOptions { config, id, algorithm, .. } = self.options;
        // `began_with` is the digest of the restored backup, or "" for a first member that began empty. It is
        // `None` for a replaced disk or a new spare: they get all their data from their peers, so they fit
        // whatever those began with.
        let began_empty = (hello.disk == 0 && self.members.ids.contains(id)).then(String::new);
        let began_with = meta.restored.as_ref().map(|restored| restored.digest.clone()).or(began_empty);

        let greeting = Greeting {
            hello: Hello { cluster: config.name.clone(), algorithm: algorithm.clone(), from: id.0, ..hello },
            origin: Origin {
                first_members: self.members.text.clone(),
                stamps: meta.stamps.clone().into_iter().collect(),
                records,
                is_probe: false,
                began_with,
            },
            fixed: serde_json::to_vec(&self.members.fixed).unwrap_or_default(),
            address: if self.members.changes_are_in_log() {
                config.member(*id).map(|own| own.address.clone())
            } else {
                None
            },
            encodes_field_names: self.encodes_field_names,
            peer_table: self.peer_table.clone(),
        };

        self.peer_table.set_own(&greeting.hello, &greeting.origin, &meta.records_at_boots);
        greeting
    }
}
