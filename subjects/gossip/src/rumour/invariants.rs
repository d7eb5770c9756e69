//! The safety properties of a site, as checks of a run. Convergence is about the end of a run, so the lab
//! checks that.
use alloc::{collections::BTreeMap, format};

use synod_protocol::{Effect, Input, NodeId, Nodes, Observer, Place, Step, StepKind, Violation};

use super::{Database, Rumour, RumourEvent, Update};

/// No older item replaces a death certificate.
pub(crate) const DELETED_STAYS_DELETED: &str = "Deleted Stays Deleted";
/// A site holds each update that it had or was sent, or a newer one.
pub const NO_UPDATE_IS_LOST: &str = "No Update Is Lost";
/// No two writes have the same version.
pub(crate) const VERSIONS_ARE_UNIQUE: &str = "Versions Are Unique";
/// The names of the safety properties that this module checks.
pub const ALL: &[&str] = &[DELETED_STAYS_DELETED, NO_UPDATE_IS_LOST, VERSIONS_ARE_UNIQUE];

/// Checks one step of the site `id`, which had the database `before`.
///
/// # Errors
/// Names the property that the step breaks.
pub fn check_step(
    (id, before, after): (NodeId, &Database, &Database),
    input: &Input<Rumour>,
    effects: &[Effect<Rumour>],
    others: &mut dyn Iterator<Item = (NodeId, &Rumour)>,
) -> Result<(), Violation> {
    let sent = if let Input::Message(_, message) = input { message.updates() } else { &[] };
    check_kept((id, before, after), sent)?;
    let written = effects.iter().find_map(|effect| match effect {
        Effect::Event(RumourEvent::Wrote { update }) => Some(update),
        _ => None,
    });
    let Some(update) = written else { return Ok(()) };
    for (other, site) in others {
        if site.database().get(update.key).is_some_and(|item| item.version == update.item.version) {
            let explanation = format!("{id} writes {update}, and {other} already holds that version");
            return Err(Violation::new(VERSIONS_ARE_UNIQUE, explanation));
        }
    }
    Ok(())
}

/// Checks that the site holds each update that it had `before` or was `sent`, or a newer one.
fn check_kept((id, before, after): (NodeId, &Database, &Database), sent: &[Update]) -> Result<(), Violation> {
    let had = before.items.iter().map(|(key, item)| Update { key: *key, item: *item });
    if let Some(lost) = had.chain(sent.iter().copied()).find(|it| after.get(it.key) < Some(it.item)) {
        let property = if lost.item.value.is_none() { DELETED_STAYS_DELETED } else { NO_UPDATE_IS_LOST };
        let held = after.update(lost.key).map_or("nothing".into(), |held| format!("{held}"));
        let explanation = format!(
            "{id} has seen {lost}, but holds {held}; \
             a site must keep each update or death certificate until a newer one replaces it"
        );
        return Err(Violation::new(property, explanation));
    }
    Ok(())
}

/// Checks each step of a run, and remembers each site's database for that.
#[derive(Clone, Debug, Default)]
pub struct Watch(BTreeMap<NodeId, Database>);

impl Observer<Rumour> for Watch {
    fn observe(&mut self, step: &Step<'_, Rumour>, nodes: Nodes<'_, Rumour>) -> Result<(), Violation> {
        let (Place::Node(id), StepKind::Booted { .. } | StepKind::Handled { .. }) = (step.place, &step.what)
        else {
            return Ok(());
        };
        let Some(site) = nodes.get(id) else { return Ok(()) };
        // A crash may lose the writes that were not synced, so a boot is compared with the disk.
        if let StepKind::Booted { durable: Some(disk), .. } = &step.what {
            check_kept((id, *disk, site.database()), &[])?;
        }
        let before = self.0.entry(id).or_default();
        if let StepKind::Handled { input, effects, .. } = &step.what {
            let mut others = nodes.iter().filter(|(other, _)| *other != id);
            check_step((id, before, site.database()), input, effects, &mut others)?;
        }
        if before != site.database() {
            *before = site.database().clone();
        }
        Ok(())
    }
}
