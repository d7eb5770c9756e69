//! The properties of a stream, as checks of a run: its counts are those of one sequential run over the log.
use alloc::{format, string::String, vec::Vec};

use synod_protocol::{Effect, NodeId, Nodes, Observer, Place, Step, Violation};

use super::{Checkpoint, Item, Role, State, Stream, StreamEvent};

const CHECKPOINTS: &str = "Checkpoints Are Sequential";
const COUNTS: &str = "Counts Are Sequential";

/// Creates a violation that ends with the rule of its property, because the name does not tell it.
fn violation(property: &'static str, message: String) -> Violation {
    let rule = if property == CHECKPOINTS {
        "a complete checkpoint must reflect each entry up to its barrier exactly once, and no later one"
    } else {
        "when nothing is in flight, the sink must have counted each entry of the log exactly once"
    };
    Violation::new(property, format!("{message}; {rule}"))
}

/// Checks the [`PROPERTIES`](Watch::PROPERTIES). It caches the sequential runs, to avoid recomputing them at
/// each step.
#[derive(Clone, Debug, Default)]
pub struct Watch {
    /// The sequential result up to the last complete checkpoint.
    to_checkpoint: State,
    /// The sequential result of the whole log.
    to_end: State,
    has_checked_counts: bool,
}

impl Watch {
    /// | property | says |
    /// |---|---|
    /// | Checkpoints Are Sequential | the copies of a complete checkpoint, with their stored items processed, give each operator its state after the entries up to its offset |
    /// | Counts Are Sequential | whenever nothing is in flight, the sink has counted the whole log |
    pub const PROPERTIES: &'static [&'static str] = &[CHECKPOINTS, COUNTS];

    /// Checks a step of `node` with these effects. `find` gives the nodes that are up after it, and nothing
    /// is checked while one is down.
    ///
    /// # Errors
    /// Returns a property that does not hold after the step.
    pub fn step<'a>(
        &mut self,
        node: &Stream,
        effects: &[Effect<Stream>],
        find: impl Fn(NodeId) -> Option<&'a Stream>,
    ) -> Result<(), Violation> {
        let has_event = |is: fn(&StreamEvent) -> bool| {
            effects.iter().any(|it| matches!(it, Effect::Event(event) if is(event)))
        };
        if node.role == Role::Source && has_event(|event| *event == StreamEvent::Booted) {
            // The crash may have lost the end of the log.
            self.to_checkpoint = Default::default();
            self.to_end = Default::default();
        }

        let nodes: Option<Vec<&Stream>> = node.config.members.iter().map(|member| find(*member)).collect();
        let Some([source, operators @ ..]) = nodes.as_deref() else { return Ok(()) };
        if has_event(|event| matches!(event, StreamEvent::Complete(_) | StreamEvent::Booted)) {
            self.checkpoint(source, operators)?;
        }

        let attempt = source.disk.attempt;
        match operators.last() {
            // No node has an item queued or in flight, so the sink must have counted the whole log.
            Some(sink) if source.is_drained(attempt) && operators.iter().all(|it| it.is_drained(attempt)) => {
                self.has_checked_counts |= !source.disk.log.is_empty();
                advance(&mut self.to_end, source, source.disk.log.len() as u64);
                compare(COUNTS, "the sink", sink.state(), &self.to_end)
            }
            _ => Ok(()),
        }
    }

    /// Simulates a restore of the last complete checkpoint, and lets its stored items flow to the sink.
    fn checkpoint(&mut self, source: &Stream, operators: &[&Stream]) -> Result<(), Violation> {
        let Checkpoint { epoch, offset, pairs, .. } = &source.disk.complete;
        let mut flowing: Vec<Item> = Vec::new();
        let mut states = Vec::new();
        for role in [Role::Mapper, Role::Join, Role::Sink] {
            let mut arriving = core::mem::take(&mut flowing);
            for node in operators.iter().filter(|node| node.role == role) {
                let lacks = || format!("checkpoint {epoch} is complete, but {} has no copy of it", node.id);
                let mut copy = node.disk.copy(*epoch).ok_or_else(|| violation(CHECKPOINTS, lacks()))?;
                if role == Role::Sink && copy.state.pairs != *pairs {
                    let message = format!(
                        "clients read {pairs:?} of checkpoint {epoch}, but the sink's copy has {:?}",
                        copy.state.pairs
                    );
                    return Err(violation(CHECKPOINTS, message));
                }

                let items = copy.stored.into_values().flatten().chain(arriving.drain(..));
                flowing.extend(items.map(|item| copy.state.process(role, source.config.keys, item)));
                states.push(copy.state);
            }
        }

        advance(&mut self.to_checkpoint, source, *offset);
        let ([mappers @ .., join, sink], run) = (&states[..], &self.to_checkpoint) else { return Ok(()) };
        compare(CHECKPOINTS, &format!("checkpoint {epoch}"), sink, run)?;

        // A wrong copy of another operator would reach the sink's counts only after a recovery from it.
        let mapped: u64 = mappers.iter().map(|state| state.items).sum();
        if (mapped, join.items, &join.left, &join.right) == (run.items, run.items, &run.left, &run.right) {
            return Ok(());
        }
        let message = format!(
            "in checkpoint {epoch} the mappers have {mapped} entries, and the join has {}, \
             left {:?} and right {:?}, but a sequential run has {}, left {:?} and right {:?}",
            join.items, join.left, join.right, run.items, run.left, run.right
        );
        Err(violation(CHECKPOINTS, message))
    }
}

/// Advances a sequential run to this offset.
fn advance(run: &mut State, source: &Stream, offset: u64) {
    for entry in source.disk.log.get(run.items as usize..offset as usize).unwrap_or_default() {
        run.count(source.config.keys, *entry);
    }
}

fn compare(property: &'static str, what: &str, sink: &State, run: &State) -> Result<(), Violation> {
    if (sink.items, &sink.pairs) == (run.items, &run.pairs) {
        return Ok(());
    }
    let message = format!(
        "{what} counts {} entries and the pairs {:?}, but a sequential run counts {} and {:?}",
        sink.items, sink.pairs, run.items, run.pairs
    );
    Err(violation(property, message))
}

impl Observer<Stream> for Watch {
    fn observe(&mut self, step: &Step<'_, Stream>, nodes: Nodes<'_, Stream>) -> Result<(), Violation> {
        match (step.place, step.what.effects()) {
            (Place::Node(id), effects @ [_, ..]) => {
                nodes.get(id).map_or(Ok(()), |node| self.step(node, effects, |id| nodes.get(id)))
            }
            _ => Ok(()),
        }
    }

    fn not_checked(&self, property: &str) -> Option<String> {
        (property == COUNTS && !self.has_checked_counts)
            .then(|| "the stream was never idle with an entry in its log and all nodes up".into())
    }
}
