//! The state of a node, and the dispatch of its inputs.
use alloc::{collections::BTreeMap, vec::Vec};

use serde::{Deserialize, Serialize};
use synod_protocol::{Caller, Effects, Node, NodeId, Shared, Stable};

use crate::{ChordEvent, ChordMessage, Config, Disk, Purpose, Record, Request, Response, Spans, point_of};

pub(crate) type Out = Effects<Chord>;

/// A node of the ring, or one that wants to join it, or one that has left it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Chord {
    pub(crate) me: NodeId,
    pub(crate) config: Shared<Config>,
    pub(crate) disk: Stable<Disk>,
    /// `None` means that the node is not a member, and counts as dead for the ring.
    pub(crate) ring: Option<Pointers>,
    /// The member of the base at which the node begins its next lookup while it is not a member.
    pub(crate) contact: NodeId,
    /// How many rounds in a row have begun since the node has left and has nothing more to hand over.
    pub(crate) empty_rounds: u32,
}

/// A member's pointers into the ring. A crash loses them.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Pointers {
    /// The closest member known before this one. It may have died since.
    pub predecessor: NodeId,
    /// The list always has [`Config::successors`] entries.
    pub successors: Vec<NodeId>,
    /// Finger i is the first member that is at least 2ⁱ points ahead. The fingers that equal the first
    /// successor are left out.
    pub fingers: BTreeMap<u8, NodeId>,
    pub(crate) next_finger: u8,
    /// The node whose state this round of stabilization waits for.
    pub(crate) asked: Option<NodeId>,
    /// The notifier that replaces the predecessor if the predecessor does not answer a ping.
    pub(crate) rival: Option<NodeId>,
}

impl Pointers {
    pub(crate) fn new(predecessor: NodeId, successors: Vec<NodeId>) -> Pointers {
        Pointers {
            predecessor,
            successors,
            fingers: BTreeMap::new(),
            next_finger: 0,
            asked: None,
            rival: None,
        }
    }

    /// Returns the first successor.
    pub fn head(&self) -> NodeId {
        self.successors[0]
    }
}

/// The first two timers fire in each [`Config::period`], and the others after [`Config::timeout`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Timer {
    /// A member stabilizes, and another node tries to join or to get rid of its keys.
    Round,
    /// A member looks up its next finger again, going from near to far.
    FixFinger,
    /// The node that was sent `AskState` has not answered, and counts as dead.
    StateOverdue,
    /// The predecessor has not answered a `Ping`, so the notifier replaces it.
    PongOverdue,
}

/// The part of a node's state that is shown in traces.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct View {
    /// `None` means that the node is not a member, and has no successors.
    pub predecessor: Option<NodeId>,
    /// The members that the node believes to follow it, nearest first.
    pub successors: Vec<NodeId>,
    /// Whether a client has told the node to leave, and none has told it to join since.
    pub has_left: bool,
    /// How many of the keys that the node holds have a value.
    pub keys: usize,
}

impl Chord {
    /// Returns the node's address. [`Config::id`] turns that into its point on the circle.
    pub fn id(&self) -> NodeId {
        self.me
    }

    /// Returns the settings that this node booted with.
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// Returns the durable state, which a node also has while it is not a member.
    pub fn disk(&self) -> &Disk {
        &self.disk
    }

    /// Returns `None` if the node is not a member.
    pub fn pointers(&self) -> Option<&Pointers> {
        self.ring.as_ref()
    }
}

impl Node for Chord {
    type Config = Config;
    type Message = ChordMessage;
    type Timer = Timer;
    type Request = Request;
    type Response = Response;
    type Event = ChordEvent;
    type Record = Record;
    type Durable = Disk;
    type View = View;

    /// Some simulated runs use this low limit, so that small handovers need several parcels.
    const THRESHOLDS: &'static [(&'static str, usize)] = &[("keys_per_parcel", 1)];

    /// The base begins as an ideal ring, and its members share the whole circle. Every other node has to
    /// join.
    ///
    /// Spec: Chord!Restart
    fn boot(me: NodeId, config: &Config, disk: Disk, out: &mut Out) -> Chord {
        let mut disk = Stable::recovered(disk);
        let before = config.base_before(me);
        let first_ring = || Pointers::new(before, config.base_after(me).take(config.successors).collect());
        let ring = config.is_base(me).then(first_ring);
        if ring.is_some() && !disk.is_founded {
            disk.write(Record::Founded(Spans::arc(config.id(before), config.id(me))), out);
        }
        out.set_timer(Timer::Round, config.period.start / 10..config.period.start);
        out.set_timer(Timer::FixFinger, config.period.clone());
        Chord { me, config: Shared::new(config.clone()), disk, ring, contact: before, empty_rounds: 0 }
    }

    fn on_message(&mut self, from: NodeId, message: &ChordMessage, out: &mut Out) {
        if !self.config.knows(from) || !message.is_well_formed(&self.config) {
            return out.note(ChordEvent::Ignored { from });
        }

        match message {
            // The first three messages move keys, which a node also does while it is not a member. `Taken`
            // confirms a parcel.
            ChordMessage::Handover(parcel) => self.take(from, parcel, out),
            ChordMessage::Taken(number) => self.forget(from, *number, out),
            ChordMessage::Found(Purpose::Heir) => self.hand_keys_to_heir(from, out),
            ChordMessage::State { successors, .. } if self.ring.is_none() => self.join(from, successors, out),
            _ if self.ring.is_none() => self.answer_as_non_member(from, message, out),
            ChordMessage::Find(lookup) => self.route(*lookup, out),
            ChordMessage::Yours(lookup) => self.end_lookup(*lookup, out),
            ChordMessage::Found(Purpose::Finger(bit)) => self.set_finger(*bit, from),
            ChordMessage::Found(_) => out.note(ChordEvent::Ignored { from }),
            ChordMessage::AskState => self.tell_state(from, out),
            ChordMessage::State { predecessor, successors } => {
                self.stabilize(from, *predecessor, successors, out)
            }
            ChordMessage::Notify => self.rectify(from, out),
            ChordMessage::Ping => out.send(from, ChordMessage::Pong),
            ChordMessage::Pong => self.keep_predecessor(from, out),
            ChordMessage::Hurry => self.begin_round(out),
            ChordMessage::Absent => self.on_absent(from, out),
        }
    }

    fn on_timer(&mut self, timer: Timer, out: &mut Out) {
        match timer {
            Timer::Round => {
                out.set_timer(timer, self.config.period.clone());
                // Resends the unconfirmed parcel, if there is one.
                self.send_parcel(out);
                self.count_empty_round();
                if self.ring.is_some() { self.begin_round(out) } else { self.look_for_neighbour(out) }
            }
            Timer::FixFinger => {
                out.set_timer(timer, self.config.period.clone());
                self.fix_finger(out);
            }
            Timer::StateOverdue => self.give_up_on_state(out),
            Timer::PongOverdue => self.replace_predecessor(out),
        }
    }

    fn on_request(&mut self, caller: Caller, request: &Request, out: &mut Out) {
        match *request {
            Request::Leave { node } => self.change_membership(caller, node, true, out),
            Request::Join { node } => self.change_membership(caller, node, false, out),
            _ if self.ring.is_none() => out.redirect(caller, Some(self.contact)),
            Request::Get { key } | Request::Put { key, .. } | Request::Find { key } => {
                self.route(self.lookup(point_of(key), Purpose::Call(caller, *request)), out);
            }
        }
    }

    fn view(&self) -> View {
        View {
            predecessor: self.pointers().map(|ring| ring.predecessor),
            successors: self.pointers().map(|ring| ring.successors.clone()).unwrap_or_default(),
            has_left: self.disk.has_left,
            keys: self.disk.values.len(),
        }
    }
}
