//! An operator: its queues, and what it does with a barrier, aligned (§4.2 of Carbone et al.) or unaligned.
//!
//! To show backpressure, the first mapper is slow: it takes `config.skew` for each item.
use alloc::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    format,
    vec::Vec,
};

use synod_protocol::{Effects, NodeId};

use super::{Barriers, Body, Copied, Item, Record, State, Stream, StreamEvent, Timer};

/// The state that an operator has in memory.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Operator {
    pub state: State,
    /// The epoch of the last barrier that the operator has passed on.
    pub epoch: u64,
    inputs: BTreeMap<NodeId, Input>,
    /// The unaligned copy that is not written yet, and the inputs whose barriers it waits for.
    copying: Option<(Copied, BTreeSet<NodeId>)>,
    /// Whether [`Timer::Work`] is armed.
    is_working: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Input {
    queue: VecDeque<Item>,
    /// The number of items before the queued aligned barrier, if there is one. At 0, the input is blocked.
    barrier: Option<usize>,
}

impl Operator {
    /// Returns an operator that has this copy's state, and its stored items in the queues.
    pub(super) fn restored(epoch: u64, Copied { state, mut stored }: Copied, inputs: &[NodeId]) -> Operator {
        let inputs = inputs.iter().map(|from| {
            (*from, Input { queue: stored.remove(from).unwrap_or_default().into(), barrier: None })
        });
        Operator { state, epoch, inputs: inputs.collect(), copying: None, is_working: false }
    }

    pub(super) fn queued(&self) -> u64 {
        self.inputs.values().map(|input| input.queue.len() as u64).sum()
    }

    pub(super) fn blocked(&self) -> usize {
        self.inputs.values().filter(|input| input.is_blocked()).count()
    }

    /// Returns an input with an item that may be processed.
    fn ready(&self) -> Option<NodeId> {
        let is_ready = |input: &Input| !input.queue.is_empty() && !input.is_blocked();
        self.inputs.iter().find(|(_, input)| is_ready(input)).map(|(from, _)| *from)
    }
}

impl Input {
    fn is_blocked(&self) -> bool {
        self.barrier == Some(0)
    }
}

impl Stream {
    /// Queues an item. If the state is copied and this input's barrier has not come, the item is in flight,
    /// and is stored, too.
    ///
    /// Spec: Stream!Arrive
    pub(super) fn on_item(&mut self, from: NodeId, item: Item, out: &mut Effects<Self>) {
        let Operator { inputs, copying, .. } = &mut self.operator;
        let Some(input) = inputs.get_mut(&from) else { return };
        let copy = copying.as_mut().filter(|(_, open)| open.contains(&from)).map(|(copy, _)| copy);
        let is_stored = copy.is_some();
        let is_held = input.is_blocked();
        out.note(StreamEvent::Arrived { from, offset: item.offset, is_stored, is_held });
        if let Some(copy) = copy {
            copy.stored.entry(from).or_default().push(item);
        }
        input.queue.push_back(item);
        self.work(out);
    }

    pub(super) fn on_barrier(&mut self, from: NodeId, epoch: u64, out: &mut Effects<Self>) {
        let Operator { inputs, copying, epoch: last, .. } = &self.operator;
        // While an unaligned copy is open, only its missing barriers may come. Otherwise the barrier must be
        // this input's first one of the next epoch.
        let is_expected = match copying {
            Some((_, open)) => epoch == *last && open.contains(&from),
            None => {
                Some(epoch) == last.checked_add(1) && inputs.get(&from).is_some_and(|it| it.barrier.is_none())
            }
        };
        match self.config.barriers {
            _ if !is_expected => {
                self.refuse(from, format!("no barrier of epoch {epoch} is awaited from {from}"), out)
            }
            Barriers::Aligned => self.queue_barrier(from, epoch, out),
            Barriers::Unaligned => self.overtake(from, epoch, out),
        }
    }

    /// Spec: Stream!QueueBarrier
    fn queue_barrier(&mut self, from: NodeId, epoch: u64, out: &mut Effects<Self>) {
        let Some(input) = self.operator.inputs.get_mut(&from) else { return };
        out.note(StreamEvent::BarrierQueued { epoch, from, behind: input.queue.len() as u64 });
        input.barrier = Some(input.queue.len());
        self.work(out);
        if self.operator.inputs.get(&from).is_some_and(Input::is_blocked) {
            out.note(StreamEvent::Blocked { epoch, from });
        }
    }

    /// Copies the state once all inputs are blocked. It then has exactly the items before the barriers.
    ///
    /// Spec: Stream!Align
    fn align(&mut self, out: &mut Effects<Self>) {
        let operator = &mut self.operator;
        if operator.inputs.is_empty() || operator.blocked() < operator.inputs.len() {
            return;
        }
        operator.epoch += 1;
        operator.inputs.values_mut().for_each(|input| input.barrier = None);
        let epoch = operator.epoch;
        let copy = Copied { state: operator.state.clone(), stored: BTreeMap::new() };
        out.note(StreamEvent::Aligned { epoch, items: copy.state.items });
        self.write_copy(copy, out);
        self.pass_on(&Body::Barrier { epoch }, out);
    }

    /// The first barrier of an epoch has the state copied, with all queues, and is passed on at once. Each
    /// barrier ends the storing on its own input. These are the rules of Chandy and Lamport's markers.
    ///
    /// Spec: Stream!Overtake
    fn overtake(&mut self, from: NodeId, epoch: u64, out: &mut Effects<Self>) {
        let operator = &mut self.operator;
        let is_first = operator.copying.is_none();
        out.note(StreamEvent::Overtook { epoch, from, is_first, queued: operator.queued() });
        let (_, open) = operator.copying.get_or_insert_with(|| {
            let queues = operator.inputs.iter().map(|(from, input)| (*from, Vec::from(input.queue.clone())));
            let copy = Copied { state: operator.state.clone(), stored: queues.collect() };
            (copy, operator.inputs.keys().copied().collect())
        });
        open.remove(&from);
        if is_first {
            operator.epoch = epoch;
            self.pass_on(&Body::Barrier { epoch }, out);
        }
        self.store(out);
    }

    /// Writes an unaligned copy when each input has had its barrier.
    ///
    /// Spec: Stream!Store
    fn store(&mut self, out: &mut Effects<Self>) {
        let Some((copy, _)) = self.operator.copying.take_if(|(_, open)| open.is_empty()) else { return };
        out.note(StreamEvent::Stored {
            epoch: self.operator.epoch,
            items: copy.state.items,
            in_flight: copy.in_flight(),
        });
        self.write_copy(copy, out);
    }

    /// Persists the copy. The source is notified only when it is durable.
    fn write_copy(&mut self, copy: Copied, out: &mut Effects<Self>) {
        let epoch = self.operator.epoch;
        let body = Body::Copied { epoch, stored: copy.in_flight(), pairs: copy.state.pairs.clone() };
        self.disk.write(Record::Copied { epoch, copy }, out);
        if let Some(source) = self.config.source() {
            self.send(source, body, out);
        }
    }

    /// Processes all that is not blocked. The slow mapper only begins with an item, and is done when its
    /// timer fires.
    pub(super) fn work(&mut self, out: &mut Effects<Self>) {
        let skew = self.config.skew;
        let is_slow = !skew.is_zero() && self.config.mappers().first() == Some(&self.id);
        loop {
            self.align(out);
            match self.operator.ready() {
                Some(from) if !is_slow => self.process(from, out),
                Some(_) if !self.operator.is_working => {
                    self.operator.is_working = true;
                    out.set_timer(Timer::Work, skew..skew.saturating_add(skew / 16));
                }
                _ => return,
            }
        }
    }

    pub(super) fn on_work_done(&mut self, out: &mut Effects<Self>) {
        self.operator.is_working = false;
        if let Some(from) = self.operator.ready() {
            self.process(from, out);
        }
        self.work(out);
    }

    /// Spec: Stream!Process
    fn process(&mut self, from: NodeId, out: &mut Effects<Self>) {
        let Some(input) = self.operator.inputs.get_mut(&from) else { return };
        let Some(item) = input.queue.pop_front() else { return };
        input.barrier = input.barrier.map(|before| before.saturating_sub(1));
        out.note(StreamEvent::Processed { from, offset: item.offset });
        let item = self.operator.state.process(self.role, self.config.keys, item);
        self.pass_on(&Body::Item(item), out);
    }
}

impl Stream {
    /// Returns the items in each of an operator's queues, and how many of them stand before an aligned
    /// barrier, if one has come.
    pub fn queues(&self) -> impl Iterator<Item = (NodeId, &VecDeque<Item>, Option<usize>)> {
        self.operator.inputs.iter().map(|(from, input)| (*from, &input.queue, input.barrier))
    }
}
