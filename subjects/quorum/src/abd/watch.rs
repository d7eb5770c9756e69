//! The invariants that the order of calls rests on. Linearizability itself is checked on the history of the
//! calls.
use alloc::format;

use synod_protocol::{
    Data, Effect, Input, NodeId, Nodes, Observer, Place, Step, StepKind, Violation, readable,
};

use super::{Abd, AbdEvent, AbdMessage, Record, Request};

/// Checks [`one_value_per_tag`] and [`quorum_has_the_answer`] at each step of a run.
#[derive(Clone, Copy, Debug, Default)]
pub struct Watch;

impl Watch {
    /// The names under which this observer reports violations.
    pub const PROPERTIES: &'static [&'static str] = &["One Value per Tag", "A Quorum Has Each Answer"];
}

impl<V: Data> Observer<Abd<V>> for Watch {
    fn observe(&mut self, step: &Step<'_, Abd<V>>, nodes: Nodes<'_, Abd<V>>) -> Result<(), Violation> {
        let Place::Node(id) = step.place else { return Ok(()) };
        one_value_per_tag(id, step.what.effects(), &mut || nodes.iter())?;
        let StepKind::Handled { input, effects, .. } = &step.what else { return Ok(()) };
        quorum_has_the_answer(input, effects, &mut || nodes.iter())
    }
}

/// Checks that no server has another value under the tag of a copy that `id` stores with these effects.
///
/// # Errors
/// Names the two values.
pub fn one_value_per_tag<'a, V: Data, I: Iterator<Item = (NodeId, &'a Abd<V>)>>(
    id: NodeId,
    effects: &[Effect<Abd<V>>],
    servers: &mut impl FnMut() -> I,
) -> Result<(), Violation> {
    for effect in effects {
        let Effect::Persist(Record::Stored { key, copy }) = effect else { continue };
        let mut copies = servers().map(|(other, server)| (other, server.copy(*key)));
        if let Some((other, theirs)) = copies.find(|(_, theirs)| theirs.tag == copy.tag && theirs != copy) {
            let show = |value: &Option<V>| value.as_ref().map_or("no value".into(), |it| readable(it));
            let tag = copy.tag;
            let ours = show(&copy.value);
            let theirs = show(&theirs.value);
            let message =
                format!("under the tag {tag} of key {key}, {id} has {ours}, but {other} has {theirs}");
            return Err(Violation::new(Watch::PROPERTIES[0], message));
        }
    }
    Ok(())
}

/// Checks that a write quorum has the tag of a call that is answered in this step, or a greater one.
/// Otherwise a later call could miss it, even if none does in this run. `servers` are all that are up; the
/// others count as having it.
///
/// # Errors
/// Names the call, and how many servers have its tag.
pub fn quorum_has_the_answer<'a, V: Data, I: Iterator<Item = (NodeId, &'a Abd<V>)>>(
    input: &Input<Abd<V>>,
    effects: &[Effect<Abd<V>>],
    servers: &mut impl FnMut() -> I,
) -> Result<(), Violation> {
    let (Input::Request(_, Request::Read { key } | Request::Write { key, .. })
    | Input::Message(_, AbdMessage::Value { key, .. } | AbdMessage::Stored { key, .. })) = input
    else {
        return Ok(());
    };

    for effect in effects {
        let Effect::Event(AbdEvent::Answered { call, tag }) = effect else { continue };
        let Some((_, Abd { config, .. })) = servers().next() else { continue };
        let lack = servers().filter(|(_, server)| server.copy(*key).tag < *tag).count();
        let have = config.members.len().saturating_sub(lack);
        let needed = config.write_quorum;
        if have < needed {
            let message = format!(
                "{call} is answered with the tag {tag} of key {key}, but only {have} of the required {needed} servers have it"
            );
            return Err(Violation::new(Watch::PROPERTIES[1], message));
        }
    }
    Ok(())
}
