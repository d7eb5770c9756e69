//! A stateright model of the vector clock: in every small run, the order of the clocks is happened-before.
//!
//! The model has the states and actions of `tla/vector-clock/VectorClock.tla`, with the real `VectorClock` in
//! place of the spec's rules. So both count the same states.
use stateright::{Checker, Model, Property};
use synod_vector_clock::{Counters, Dense, ProcessId, Sparse, VectorClock};

const PROCESSES: usize = 3;
const MAX_EVENTS: usize = 5;

/// The spec's model `medium` has this count too.
const STATES: usize = 3_080;

#[test]
fn the_order_of_sparse_clocks_is_happened_before() {
    let checker = Runs(VectorClock::<Sparse>::default()).checker().spawn_bfs().join();

    checker.assert_properties();
    assert_eq!(checker.unique_state_count(), STATES);
}

#[test]
fn the_order_of_dense_clocks_is_happened_before() {
    let checker = Runs(VectorClock::<Dense>::default()).checker().spawn_bfs().join();

    checker.assert_properties();
    assert_eq!(checker.unique_state_count(), STATES);
}

/// All runs in which each process starts with this clock.
struct Runs<C>(VectorClock<C>);

/// An event's process, and its index among the events there.
type Name = (usize, usize);

#[derive(Clone, Debug, PartialEq, Hash)]
struct Event<C> {
    clock: VectorClock<C>,
    /// The event whose message this one received.
    from: Option<Name>,
}

/// The events of each process.
#[derive(Clone, Debug, Default, PartialEq, Hash)]
struct Run<C>([Vec<Event<C>>; PROCESSES]);

impl<C: Counters> Run<C> {
    fn names(&self) -> impl Iterator<Item = Name> {
        (0..PROCESSES).flat_map(|process| (0..self.0[process].len()).map(move |index| (process, index)))
    }

    fn pairs(&self) -> impl Iterator<Item = (Name, Name)> {
        self.names().flat_map(|a| self.names().map(move |b| (a, b)))
    }

    fn at(&self, (process, index): Name) -> &Event<C> {
        &self.0[process][index]
    }

    /// This is Lamport's definition, which reads no clock.
    fn happened_before(&self, a: Name, b: Name) -> bool {
        let (process, index) = b;
        let previous = index.checked_sub(1).map(|index| (process, index));
        previous.into_iter().chain(self.at(b).from).any(|cause| a == cause || self.happened_before(a, cause))
    }
}

impl<C: Counters> Model for Runs<C> {
    type State = Run<C>;
    /// A process has an event, which may receive the message of another.
    type Action = (usize, Option<Name>);

    fn init_states(&self) -> Vec<Run<C>> {
        vec![Run::default()]
    }

    fn actions(&self, run: &Run<C>, actions: &mut Vec<Self::Action>) {
        if run.names().count() == MAX_EVENTS {
            return;
        }
        for process in 0..PROCESSES {
            actions.push((process, None));
            actions.extend(run.names().filter(|sent| sent.0 != process).map(|sent| (process, Some(sent))));
        }
    }

    fn next_state(&self, run: &Run<C>, (process, from): Self::Action) -> Option<Run<C>> {
        let mut clock = run.0[process].last().map_or(&self.0, |event| &event.clock).clone();
        let id = ProcessId(process as u64);
        let counted = match from {
            Some(sent) => clock.receive(id, &run.at(sent).clock),
            None => clock.tick(id),
        };
        counted.expect("the counters are small");

        let mut next = run.clone();
        next.0[process].push(Event { clock, from });
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("OrderIsHappenedBefore", |_, run: &Run<C>| {
                run.pairs().all(|(a, b)| (run.at(a).clock < run.at(b).clock) == run.happened_before(a, b))
            }),
            Property::sometimes("two events are concurrent", |_, run: &Run<C>| {
                run.pairs().any(|(a, b)| run.at(a).clock.is_concurrent_with(&run.at(b).clock))
            }),
        ]
    }
}
