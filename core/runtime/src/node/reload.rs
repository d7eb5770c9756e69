//! `LiveConfig` reads the config file and the certificates again while the node runs, and warns before a
//! certificate expires.
//!
//! The files are polled, because Kubernetes replaces them and sends no signal. A thread does that, so a slow
//! disk cannot stall the node.
use std::{
    path::{Path, PathBuf},
    sync::Arc,
    thread,
    time::{Duration, Instant, SystemTime},
};

use synod_protocol::NodeId;
use tokio::sync::watch;

use super::addresses::Addresses;
use crate::{
    Config, Error,
    tls::{Revoked, Tls, Validity},
    warn,
};

const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The log repeats at this interval that a certificate expires.
const REMINDER_INTERVAL: Duration = Duration::from_secs(3_600);

/// The addresses and certificates for new connections.
#[derive(Clone)]
pub(crate) struct CurrentConfig {
    /// The config that the node started with, but with the nodes and addresses that it knows now.
    pub(crate) config: Config,
    /// The sources of the nodes' addresses, such as the config file and announcements. `config` is merged
    /// from them.
    pub(super) addresses: Addresses,
    pub(crate) tls: Option<Tls>,
    /// Whether the file on disk is unusable, so that the node keeps its earlier contents.
    pub(crate) ignores_config: bool,
    pub(crate) ignores_certificates: bool,
}

impl CurrentConfig {
    pub(crate) fn revoked(&self) -> Option<Revoked> {
        self.tls.as_ref().map(|tls| tls.revoked.clone())
    }
}

/// A cheap handle to the current addresses and certificates.
#[derive(Clone)]
pub(crate) struct LiveConfig {
    receiver: watch::Receiver<Arc<CurrentConfig>>,
    sender: watch::Sender<Arc<CurrentConfig>>,
}

impl LiveConfig {
    /// Starts the thread, which ends with the last handle. Without a file, only the certificates are read
    /// again. `nodes_may_change` says whether the algorithm replicates its membership, so that the file may
    /// add or remove nodes.
    pub(super) fn watch(
        id: NodeId,
        config: &Config,
        tls: Option<Tls>,
        file: Option<PathBuf>,
        nodes_may_change: bool,
    ) -> Result<LiveConfig, Error> {
        let current = CurrentConfig {
            config: config.clone(),
            addresses: Addresses::new(config.clone()),
            tls,
            ignores_config: false,
            ignores_certificates: false,
        };
        let (sender, receiver) = watch::channel(Arc::new(current));
        let live_config = LiveConfig { receiver, sender: sender.clone() };
        let thread = thread::Builder::new()
            .name("reload".into())
            .spawn(move || poll_files(id, file, nodes_may_change, &sender));
        thread.map_err(|error| Error::Machine(format!("no thread can be started: {error}")))?;
        Ok(live_config)
    }

    pub(crate) fn get(&self) -> Arc<CurrentConfig> {
        self.receiver.borrow().clone()
    }

    /// Returns the address at which clients reach this node, or an empty text if the config has no such node.
    pub(crate) fn address(&self, id: NodeId) -> String {
        self.get().config.member(id).map(|member| member.address.clone()).unwrap_or_default()
    }

    pub(super) fn edit_addresses(&self, edit: impl FnOnce(&mut Addresses)) {
        update(&self.sender, |current| edit(&mut current.addresses));
    }

    /// Returns when other certificates are revoked than these. A connection must then check its peer again.
    pub(super) async fn revocations_changed(mut self, known: Option<Revoked>) {
        while self.get().revoked() == known {
            self.changed().await;
        }
    }

    pub(super) async fn changed(&mut self) {
        if self.receiver.changed().await.is_err() {
            std::future::pending::<()>().await;
        }
    }
}

/// Applies an edit, and merges the addresses into `config` again. Receivers are woken only if `config` or
/// the revoked certificates have changed.
fn update(sender: &watch::Sender<Arc<CurrentConfig>>, edit: impl FnOnce(&mut CurrentConfig)) {
    sender.send_if_modified(|current| {
        let current = Arc::make_mut(current);
        let revoked = current.revoked();
        edit(current);
        let merged = current.addresses.merged();
        std::mem::replace(&mut current.config, merged) != current.config || revoked != current.revoked()
    });
}

fn poll_files(
    id: NodeId,
    file: Option<PathBuf>,
    nodes_may_change: bool,
    sender: &watch::Sender<Arc<CurrentConfig>>,
) {
    let at_start = sender.borrow().config.clone();
    let mut config_failed = false;
    let mut tls_failed = false;
    let mut revoked_failed = false;
    let mut reminders = Vec::new();
    while !sender.is_closed() {
        thread::sleep(POLL_INTERVAL);

        let old = sender.borrow().clone();
        let config = file.as_ref().map_or(Ok(None), |file| {
            reread_config(id, file, &at_start, old.addresses.file(), nodes_may_change)
        });
        let (config, ignores_config) = ignore_if_invalid(config, &mut config_failed, "addresses");
        let (tls, ignores_certificates) =
            ignore_if_invalid(reread_tls(id, &old), &mut tls_failed, "certificates");
        // A revocation must not wait for the node's other files, which may be half renewed or revoked too.
        let revoked = at_start.certs.as_deref().map(Revoked::read).transpose().map_err(|why| why.to_string());
        let (revoked, ignores_revoked) = ignore_if_invalid(revoked, &mut revoked_failed, "revocations");
        drop(old);

        update(sender, |current| {
            if let Some(config) = config {
                current.addresses.set_file(config);
            }
            // An announced address is valid only for a limited time.
            current.addresses.expire(Instant::now());
            current.tls = tls.or(current.tls.take());
            if let (Some(tls), Some(revoked)) = (&mut current.tls, revoked)
                && tls.revoked != revoked
            {
                tracing::info!("{id} has read revoked.pem, and refuses {} keys", revoked.count());
                tls.revoked = revoked;
            }
            current.ignores_config = ignores_config;
            current.ignores_certificates = ignores_certificates || ignores_revoked;
        });

        let current = sender.borrow().clone();
        for validity in current.tls.iter().flat_map(|tls| &tls.validities) {
            warn_of_expiry(validity, &mut reminders);
        }
    }
}

/// Returns what is new, and whether the file is ignored. Only the second failure in a row counts, because a
/// file may be half written.
fn ignore_if_invalid<T>(
    read: Result<Option<T>, String>,
    last_read_failed: &mut bool,
    what: &str,
) -> (Option<T>, bool) {
    let has_failed_before = std::mem::replace(last_read_failed, read.is_err());
    match read {
        Ok(new) => (new, false),
        Err(why) if has_failed_before => {
            warn(&format!("{why}. The node goes on with the {what} that it has"));
            (None, true)
        }
        Err(_) => (None, false),
    }
}

/// Returns the config if the file has changed, or an error if the change needs a restart.
fn reread_config(
    id: NodeId,
    path: &Path,
    at_start: &Config,
    old: &Config,
    nodes_may_change: bool,
) -> Result<Option<Config>, String> {
    let new = Config::read(path).map_err(|error| error.to_string())?;
    if new == *old {
        return Ok(None);
    }

    let data_and_ports = |config: &Config| {
        config.member(id).map(|own| (own.data.clone(), own.listen.clone(), own.metrics.clone()))
    };
    let skips_an_id = new.gap().is_some();
    let changes_needing_restart = [
        ("`name`", new.name != old.name),
        ("`algorithm`", new.algorithm != old.algorithm),
        ("`certs`", new.certs != old.certs),
        ("the number of nodes", !nodes_may_change && (new.nodes.len() != old.nodes.len() || skips_an_id)),
        ("this node's entry", data_and_ports(&new).is_none()),
        ("`store_limit`", new.store_limit != old.store_limit),
        ("a setting", new.settings != old.settings),
        (
            "this node's `data`",
            data_and_ports(&new).map(|(data, ..)| data) != data_and_ports(old).map(|(data, ..)| data),
        ),
    ];
    if let Some((what, _)) = changes_needing_restart.iter().find(|(_, has_changed)| *has_changed) {
        return Err(format!("{} is ignored until a restart, because {what} has changed", path.display()));
    }

    tracing::info!("{id} has read new addresses from {}", path.display());
    if data_and_ports(&new) != data_and_ports(at_start) {
        tracing::warn!("{id} keeps its ports until a restart, although {} names others", path.display());
    }
    Ok(Some(new))
}

fn reread_tls(id: NodeId, old: &CurrentConfig) -> Result<Option<Tls>, String> {
    if old.tls.as_ref().is_none_or(Tls::matches_files) {
        return Ok(None);
    }
    let new = Tls::of_node(&old.config, id).map_err(|error| error.to_string())?;
    tracing::info!("{id} has read new certificates, and uses them for new connections");
    Ok(new)
}

/// Identifies a warning by the certificate's expiry, its holder, and whether it was still valid.
type WarningKey = (SystemTime, &'static str, bool);

/// Warns during the last 30 days of a certificate, or during the last quarter of its lifetime if that is
/// shorter. A certificate that is renewed after two thirds of its lifetime therefore causes no warning.
/// `reminders` holds the recent warnings with their times.
fn warn_of_expiry(validity: &Validity, reminders: &mut Vec<(WarningKey, Instant)>) {
    let Validity { holder, path, begins, ends } = validity;
    let warning_period =
        (ends.duration_since(*begins).unwrap_or_default() / 4).min(Duration::from_secs(30 * 86_400));
    let left = ends.duration_since(SystemTime::now()).ok();
    let key = (*ends, *holder, left.is_some());
    reminders.retain(|(_, at)| at.elapsed() < REMINDER_INTERVAL);
    if left.is_some_and(|left| left > warning_period)
        || reminders.iter().any(|(reminded, _)| *reminded == key)
    {
        return;
    }
    reminders.push((key, Instant::now()));
    let when = match left.map(|left| left.as_secs()) {
        None => "has expired".to_owned(),
        Some(seconds @ ..7_200) => format!("expires in {seconds} s"),
        Some(seconds @ ..172_800) => format!("expires in {} hours", seconds / 3_600),
        Some(seconds) => format!("expires in {} days", seconds / 86_400),
    };
    tracing::warn!("the certificate {} {when}; replace the file, and the node reads it", path.display());
}
