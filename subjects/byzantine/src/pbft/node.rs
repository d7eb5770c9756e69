//! A node is a replica or the gateway. This file only dispatches.
use alloc::boxed::Box;

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, ClientId, Effects, Node, NodeId, StateMachine};

use super::{Config, Disk, Event, Gateway, Invalid, Message, Record, Replica};

/// A node of a cluster that replicates the state machine `S`. Its ID decides its role.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Pbft<S: StateMachine> {
    /// Orders and executes requests, and redirects clients to the gateway.
    Replica(Box<Replica<S>>),
    /// Takes the clients' calls, and counts the replicas' replies for them.
    Gateway(Gateway<S>),
}

pub(super) type Out<S> = Effects<Pbft<S>>;

/// The timers of both roles. Only replicas set `View`, and only the gateway sets `Retry`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Timer {
    /// A request, or a new view, has taken too long.
    View,
    /// The replica checks whether it has made progress. The gateway signs the calls that it holds.
    Status,
    /// The gateway still lacks replies to this client's call.
    Retry(ClientId),
}

/// The part of a node's state that traces record. The gateway has only a view.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct View {
    /// The latest view that a replica has entered or asked for, or that the gateway has learned from replies.
    pub view: u64,
    /// Whether the replica has asked for `view`, and has not entered it.
    pub is_changing: bool,
    /// The low water mark h: the number of the latest stable checkpoint, or 0.
    pub stable: u64,
    /// The last sequence number that the replica's state reflects. It is below `stable` during state
    /// transfer.
    pub executed: u64,
}

impl<S: StateMachine> Node for Pbft<S> {
    type Config = Config;
    type Message = Message<S>;
    type Timer = Timer;
    type Request = S::Command;
    type Response = S::Output;
    type Event = Event;
    type Record = Record<S>;
    type Durable = Disk<S>;
    type View = View;

    /// Low values for size limits. Some simulated runs use them, so that small inputs reach the limits.
    const THRESHOLDS: &'static [(&'static str, usize)] =
        &[("batch_bytes", 700), ("waiting_requests", 3), ("pieces_per_fetch", 4), ("busy_calls", 1)];

    fn boot(id: NodeId, config: &Config, disk: Disk<S>, out: &mut Out<S>) -> Self {
        if config.is_replica(id) {
            Pbft::Replica(Box::new(Replica::boot(id, *config, disk, out)))
        } else {
            Pbft::Gateway(Gateway::new(*config))
        }
    }

    fn on_message(&mut self, from: NodeId, message: &Message<S>, out: &mut Out<S>) {
        let handled = match (self, message) {
            (Pbft::Gateway(gateway), Message::Reply(reply)) => gateway.on_reply(reply, out),
            (Pbft::Gateway(_), _) => Err(Invalid::Malformed),
            (Pbft::Replica(replica), _) => replica.on_message(from, message, out),
        };
        if let Err(why) = handled {
            out.note(Event::Ignored { from, why });
        }
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Out<S>) {
        match (self, timer) {
            (Pbft::Replica(replica), Timer::View) => replica.on_view_timeout(out),
            (Pbft::Replica(replica), Timer::Status) => replica.on_status_timeout(out),
            (Pbft::Gateway(gateway), Timer::Retry(client)) => gateway.retry(client, out),
            (Pbft::Gateway(gateway), Timer::Status) => gateway.submit(out),
            _ => {}
        }
    }

    /// Never answers a client at a replica, because a single replica cannot be trusted.
    fn on_request(&mut self, from: Caller, command: &S::Command, out: &mut Out<S>) {
        match self {
            Pbft::Replica(replica) => out.redirect(from, Some(replica.config.gateway())),
            Pbft::Gateway(gateway) => gateway.on_call(from, command, out),
        }
    }

    fn view(&self) -> View {
        match self {
            Pbft::Replica(replica) => {
                let super::Status { view, is_changing, stable, executed } = replica.status();
                View { view, is_changing, stable, executed }
            }
            Pbft::Gateway(gateway) => View { view: gateway.view, ..View::default() },
        }
    }
}

impl<S: StateMachine> Pbft<S> {
    /// Returns `None` if this node is the gateway.
    pub fn replica(&self) -> Option<&Replica<S>> {
        match self {
            Pbft::Replica(replica) => Some(replica),
            Pbft::Gateway(_) => None,
        }
    }
}
