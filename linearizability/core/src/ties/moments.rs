//! Moments at which clients are answered and call again, and a clock on which such a moment has a length.
//!
//! Equal timestamps count as concurrent, which would lose the order of a client's own operations. So such a
//! moment is *stretched* into several ticks.
use crate::{
    distinct,
    generate::Random,
    hash::{FastMap, FastSet},
    history::{Clock, Span},
    sort,
};

/// A client is answered and calls again, at one moment.
#[derive(Clone, Copy, Debug)]
struct Turn {
    client: u64,
    /// The operation that is answered, and the one that is called.
    answered: usize,
    called: usize,
}

/// The turns of a moment, each client's in its order.
#[derive(Debug)]
struct Moment {
    at: u64,
    turns: Vec<Turn>,
    /// Whether several clients have turns at this moment.
    is_shared: bool,
}

/// The order of the turns at a moment that several clients share. At other moments, the client's turns come
/// one after the other.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Plan {
    /// The first turns of all clients come together, then their second ones, and so on.
    InStep,
    /// The moment is not stretched, and its ties are ignored.
    Ignored,
    /// Each turn has a position of its own.
    InOrder(Vec<u64>),
}

pub(super) struct Moments {
    spans: Vec<Span>,
    /// The moments, in the order of time.
    moments: Vec<Moment>,
}

impl Moments {
    pub(super) fn new(spans: Vec<Span>) -> Self {
        let mut in_turn = (0..spans.len()).collect::<Vec<_>>();
        let turn = |&number: &usize| spans[number].turn(number);
        if !in_turn.is_sorted_by_key(turn) {
            sort::by_key(&mut in_turn, turn);
        }

        let mut latest = FastMap::<u64, usize>::default();
        let mut turns: Vec<(u64, Turn)> = Vec::new();
        for called in in_turn {
            let Span { client, call, .. } = spans[called];
            if let Some(answered) = latest.insert(client, called)
                && spans[answered].returned == call
            {
                turns.push((call, Turn { client, answered, called }));
            }
        }

        // The turns are in call order.
        let moment = |turns: &[(u64, Turn)]| {
            let (at, first) = turns[0];
            Moment {
                at,
                turns: turns.iter().map(|&(_, turn)| turn).collect(),
                is_shared: turns.iter().any(|(_, turn)| turn.client != first.client),
            }
        };
        let moments = turns.chunk_by(|(one, _), (next, _)| one == next).map(moment).collect();
        Moments { spans, moments }
    }

    pub(super) fn len(&self) -> usize {
        self.moments.len()
    }

    pub(super) fn operations(&self) -> usize {
        self.spans.len()
    }

    pub(super) fn is_any_shared(&self) -> bool {
        self.moments.iter().any(|moment| moment.is_shared)
    }

    /// Returns a new call and return for each operation, or `None` if the stretched times would overflow.
    pub(super) fn stretched(&self, plans: &[Plan]) -> Option<(Vec<(u64, u64)>, Clock)> {
        // Each call and return gets a position within its moment. An operation spans the whole moment, unless
        // a turn narrows it.
        let mut positions = vec![(0, u64::MAX); self.spans.len()];
        let mut lengths = Vec::new();
        for (moment, plan) in self.moments.iter().zip(plans) {
            let mut length = 0;
            for (turn, position) in moment.turns.iter().zip(moment.positions(plan)) {
                positions[turn.answered].1 = position;
                positions[turn.called].0 = position + 1;
                length = length.max(position + 1);
            }
            lengths.push((moment.at, length));
        }

        let clock = Clock::new(&self.spans, &lengths)?;
        let times = self.spans.iter().zip(positions).map(|(span, (called, answered))| {
            let returned = match span.returned {
                u64::MAX => u64::MAX,
                returned => clock.stretched(returned, answered),
            };
            (clock.stretched(span.call, called), returned)
        });
        Some((times.collect(), clock))
    }

    /// Returns the moments at which an order has a client's operations the wrong way round. The order is
    /// given by the [`positions`] of its operations.
    pub(super) fn exchanged(&self, positions: &[u64]) -> Vec<usize> {
        let is_exchanged = |turn: &Turn| positions[turn.called] < positions[turn.answered];
        (0..self.moments.len())
            .filter(|&moment| self.moments[moment].turns.iter().any(is_exchanged))
            .collect()
    }

    /// Returns a plan for a moment that is as near to an order as possible. If the order has a client's next
    /// call before its response, both get one position: that of the call, in the second attempt that of the
    /// response, then the middle, and in later attempts a random one.
    pub(super) fn near(&self, moment: usize, positions: &[u64], attempt: u32) -> Plan {
        let Moment { at, turns, .. } = &self.moments[moment];
        let mut random = Random::new(at ^ u64::from(attempt) << 48);
        let mut latest = FastMap::<u64, u64>::default();
        let mut keys = Vec::with_capacity(turns.len());

        for (number, turn) in turns.iter().enumerate() {
            let answered = positions[turn.answered];
            // An operation that is missing from the order did not take effect, so its call can come right
            // after the response.
            let called = match positions[turn.called] {
                u64::MAX => answered,
                position => position,
            };
            // Keys are doubled positions, so that the sum of two positions is their midpoint.
            let key = match attempt {
                _ if answered <= called => answered + called,
                0 | 1 => 2 * called,
                2 => 2 * answered,
                3 => answered + called,
                _ => random.below(2 * positions.len() as u64),
            };
            // A client's keys never fall, so that its turns keep their order.
            let own = latest.entry(turn.client).or_default();
            *own = key.max(*own);
            keys.push((*own, number));
        }

        keys.sort_unstable();
        let mut order = vec![0; turns.len()];
        for (index, (_, number)) in (0..).zip(keys) {
            order[number] = index;
        }
        Plan::InOrder(order)
    }

    /// Returns the shared moments at which one of these operations is answered or called in turn.
    pub(super) fn shared_by(&self, operations: &[usize]) -> Vec<usize> {
        let numbers = operations.iter().copied().collect::<FastSet<_>>();
        let takes_part = |turn: &Turn| numbers.contains(&turn.answered) || numbers.contains(&turn.called);
        let times =
            operations.iter().flat_map(|&number| [self.spans[number].call, self.spans[number].returned]);
        let moments = times.filter_map(|at| self.moments.binary_search_by_key(&at, |moment| moment.at).ok());
        let mut moments = distinct(moments);
        moments.retain(|&moment| {
            let Moment { turns, is_shared, .. } = &self.moments[moment];
            *is_shared && turns.iter().any(takes_part)
        });
        moments
    }
}

impl Moment {
    /// Returns the position of each turn, or nothing if the ties are ignored.
    fn positions(&self, plan: &Plan) -> Vec<u64> {
        match plan {
            Plan::InOrder(positions) if self.is_shared => positions.clone(),
            Plan::Ignored if self.is_shared => Vec::new(),
            _ => {
                let mut next = FastMap::<u64, u64>::default();
                let position = |turn: &Turn| {
                    let next = next.entry(turn.client).or_default();
                    *next += 1;
                    *next - 1
                };
                self.turns.iter().map(position).collect()
            }
        }
    }
}

/// Returns where each operation stands in an order; `u64::MAX` if it did not take effect.
pub(super) fn positions(order: &[usize], operations: usize) -> Vec<u64> {
    let mut positions = vec![u64::MAX; operations];
    for (position, &number) in (0..).zip(order) {
        positions[number] = position;
    }
    positions
}
