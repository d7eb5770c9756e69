//! The model checker's scopes for replicated data types, and the invariants that it checks at each step.
//!
//! Four scopes change the tags of one topic, which are an add-wins set, in each mode of replication. Each
//! other type of the board has a scope that follows its spec in `tla/crdt/`.
use synod_crdt::{
    Dot, ProcessId,
    board::Change,
    replica::{Config, CrdtEvent, Replication, Request, Timer, converge},
};
use synod_model_check::{Budget, Moment, Opening, Scope, Seen, Watch};
use synod_protocol::{Algorithm as _, Input, NodeId, Violation};

use super::{
    Crdt, CrdtNode,
    meaning::{CONFLICT, Updates},
};
use crate::explore::Explored;

/// The replica that removes the tag. It makes no other update.
const REMOVER: NodeId = NodeId(2);

impl Explored for Crdt {
    type Memory = Converge;

    fn scopes() -> Vec<Scope<CrdtNode>> {
        vec![
            three_replicas(),
            concurrent_add_and_remove("delta", Replication::Delta),
            concurrent_add_and_remove("state", Replication::State),
            concurrent_add_and_remove("op", Replication::Op),
            one_type(
                "counter",
                "votes go up and down; the counter has each exactly once",
                [2, -1, 4].map(Change::Vote),
            ),
            one_type(
                "register",
                "titles overwrite each other; the register keeps the latest ones",
                [1, 2, 3].map(Change::Name),
            ),
            two_topics(),
            one_type(
                "sequence",
                "letters are typed backwards and forwards; the sequence does not interleave two authors",
                [(0, 'a'), (0, 'b'), (u8::MAX, 'c')].map(|(at, letter)| Change::Type { at, letter }),
            ),
            one_type(
                "tree",
                "three folders are moved into each other; the tree has no cycle",
                [(1, 2), (2, 3), (3, 1)].map(|(folder, into)| Change::Move { folder, into }),
            ),
        ]
    }
}

/// A third replica can receive the two changes in either order, and from a replica that did not make them.
fn three_replicas() -> Scope<CrdtNode> {
    let of_two = concurrent_add_and_remove("three", Replication::Delta);
    Scope {
        about: "a tag is removed and added at the same time; three replicas pass on each other's deltas",
        nodes: 3,
        config: Crdt::resized(&of_two.config, 3),
        ..of_two
    }
}

/// A topic has a tag, and two replicas know it. One removes the tag while the other adds it again, and a
/// second one.
fn concurrent_add_and_remove(name: &'static str, replication: Replication) -> Scope<CrdtNode> {
    let about = match replication {
        Replication::Delta => "a tag is removed and added at the same time; servers send deltas",
        Replication::State => "a tag is removed and added at the same time; servers send their full state",
        Replication::Op => "a tag is removed and added at the same time; servers send each operation",
    };
    let nodes = if replication == Replication::Op { 3 } else { 2 };
    // Operations are sent at once, and need no exchange to arrive.
    let timers = if replication == Replication::Op { 0 } else { 2 };
    let config = Config { replication, ..Crdt::config(nodes) };
    let budget = Budget { crashes: 1, timers, ..Budget::default() };

    let tag = |tag| Request::Change(Change::Tag { topic: 0, tag });
    let untag = Request::Change(Change::Untag { topic: 0, tag: 0 });
    let adder = NodeId(1);
    Scope {
        opening: vec![
            Opening::Call(0, adder),
            Opening::Fire(adder, Timer::Exchange),
            Opening::Settle,
            Opening::Call(0, adder),
            Opening::Call(1, REMOVER),
        ],
        scripts: vec![vec![tag(0), tag(0), tag(1)], vec![untag]],
        ..Scope::new(name, about, nodes, config, budget)
    }
}

/// A client makes three changes, each at either of two replicas, which exchange deltas at any two moments.
fn one_type(name: &'static str, about: &'static str, changes: [Change; 3]) -> Scope<CrdtNode> {
    let budget = Budget { requests: 3, timers: 2, ..Budget::default() };
    Scope {
        scripts: vec![changes.map(Request::Change).into()],
        ..Scope::new(name, about, 2, Crdt::config(2), budget)
    }
}

/// Both replicas begin with a second topic, which the removal of the first must leave alone.
fn two_topics() -> Scope<CrdtNode> {
    let mut scope = one_type(
        "map",
        "one of two topics is tagged and removed; the map loses only its tags that the remover saw",
        [Change::Tag { topic: 0, tag: 0 }, Change::Tag { topic: 0, tag: 1 }, Change::RemoveTopic(0)],
    );
    scope.scripts[0].insert(0, Request::Change(Change::Tag { topic: 1, tag: 0 }));
    scope.opening =
        vec![Opening::Call(0, NodeId(1)), Opening::Fire(NodeId(1), Timer::Exchange), Opening::Settle];
    scope
}

const MEANING: &str = "Meaning of Updates";

const LEARNED: &str = "somebody learns of a change";
const ADD_WINS: &str = "a tag that was removed is there, for it was added at the same time";
const WAITS: &str = "an update waits for an earlier one";
const RELAYED: &str = "a removal arrives by way of a third replica";

/// Replicas with the same updates are equal, and each board shows what its updates mean.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Converge {
    updates: Updates,
}

impl Watch<CrdtNode> for Converge {
    const ALWAYS: &'static [&'static str] = &["Strong Convergence", MEANING];
    const SOMETIMES: &'static [&'static str] = &[LEARNED, ADD_WINS, WAITS, RELAYED, CONFLICT];

    fn watch(&mut self, moment: &Moment<'_, CrdtNode>, seen: &mut Seen) -> Result<(), Violation> {
        let node = moment.after;
        for other in moment.others() {
            converge((moment.node, node), other)?;
        }

        if let Some(Input::Request(_, Request::Change(change))) = moment.input
            && let Some(CrdtEvent::Changed { update }) = moment.events().next()
            && let Some(author) = moment.before
        {
            let dot = Dot { process: ProcessId(moment.node.0.into()), counter: *update };
            self.updates.record(dot, change, author);
        }
        if let Err(why) = self.updates.check(node, seen) {
            return Err(Violation::new(MEANING, format!("{} breaks {why}", moment.node)));
        }

        let is_news =
            |event: &CrdtEvent| matches!(event, CrdtEvent::Learned { .. } | CrdtEvent::Delivered { .. });
        if moment.events().any(is_news) {
            seen.see(LEARNED);
        }

        // The removal was relayed if it arrives from a replica other than its author.
        let has_removal = |replica| self.updates.has_untag(replica);
        let learns_removal = has_removal(node) && moment.before.is_some_and(|before| !has_removal(before));
        let is_relayed = |event: &CrdtEvent| matches!(event, CrdtEvent::Learned { from } if *from != REMOVER);
        if learns_removal && moment.events().any(is_relayed) {
            seen.see(RELAYED);
        }

        // The tag is present although the removal has arrived, so an addition has won over it.
        if has_removal(node) && node.known().document.has_tag(0, 0) {
            seen.see(ADD_WINS);
        }
        if node.waiting() > 0 {
            seen.see(WAITS);
        }
        Ok(())
    }
}
