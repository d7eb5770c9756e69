//! The breadth-first search of the reachable markings.
//!
//! The search ends early if it finds a pump: a firing sequence that can repeat for ever and adds tokens each
//! time, which proves the net unbounded.
use crate::{
    Analysis, Bound, Condition, End, GoesOn, Net, Pump, Reachability, Witness, extended::Rules,
    markings::Markings,
};

/// The search of an unbounded net would never end. It goes on to this many markings, because they may hold a
/// deadlock or a witness.
const MARKINGS_IF_UNBOUNDED: usize = 50_000;

/// The search may compare this many markings with their ancestors, and one more for each marking that it
/// finds. The test for a pump therefore misses none in a small net, and takes a fixed share of the time in a
/// large one.
const FREE_COMPARISONS: isize = 100_000;

/// The reachability graph. Marking 0 is the initial one.
pub(crate) struct Graph {
    pub markings: Markings,
    /// The marking and the transition that first led to each marking.
    parents: Vec<(u32, u32)>,
    /// The successors of marking `m` are `successors[starts[m]..starts[m + 1]]`.
    pub successors: Vec<u32>,
    pub starts: Vec<usize>,
}

/// Fills in all that the explored markings show. The end is [`End::Covered`] if the coverability graph has to
/// show the rest.
pub(crate) fn search(
    net: &Net,
    rules: &Rules,
    conditions: &[Condition],
    should_continue: GoesOn<'_>,
) -> (Analysis, Graph) {
    let max = net.places.iter().map(|place| place.tokens).max().unwrap_or(0);
    let mut bits = (max.max(1).ilog2() as usize + 1).next_power_of_two();
    loop {
        let (analysis, graph) = search_with(bits, net, rules, conditions, should_continue);
        if analysis.end != End::Overflow || bits == 32 || graph.markings.len() >= Markings::MAX {
            return (analysis, graph);
        }
        // A place has outgrown its bits. That happens early in most nets, so starting again costs little.
        bits *= 2;
    }
}

/// Searches with `bits` bits for each place, and ends with `End::Overflow` if a place needs more.
fn search_with(
    bits: usize,
    net: &Net,
    rules: &Rules,
    conditions: &[Condition],
    should_continue: GoesOn<'_>,
) -> (Analysis, Graph) {
    let effects: Vec<_> = net.transitions.iter().map(|transition| transition.effect()).collect();
    let adds_tokens: Vec<_> =
        effects.iter().map(|effect| effect.iter().map(|it| it.1).sum::<i64>() > 0).collect();
    let markings = Markings::new(net.places.len(), bits);
    let mut graph = Graph { markings, parents: vec![(0, 0)], successors: Vec::new(), starts: vec![0] };
    let mut marking = net.initial_marking();
    let mut next = graph.markings.pack(&marking);
    graph.markings.insert(&next);

    let mut max = marking.clone();
    let mut max_tokens = 0;
    let mut has_fired = vec![false; net.transitions.len()];
    let mut deadlocks = 0;
    let mut deadlock = None;
    let mut found = vec![None; conditions.len()];
    let mut pump = None;
    let mut comparisons = FREE_COMPARISONS;
    let capacity = graph.markings.capacity();
    let mut current = 0;
    let is_plain = rules.is_plain();
    let end = 'search: loop {
        match graph.parents.len() {
            all if all == current => break End::Complete,
            all if all >= MARKINGS_IF_UNBOUNDED && pump.is_some() => break End::Covered,
            all if all >= Markings::MAX => break End::Overflow,
            all if !should_continue(all, graph.bytes()) => {
                break if pump.is_some() { End::Covered } else { End::Stopped };
            }
            _ => {}
        }

        graph.markings.unpack(current, &mut marking);
        max.iter_mut().zip(&marking).for_each(|(max, tokens)| *max = (*max).max(*tokens));
        max_tokens = max_tokens.max(marking.iter().sum());
        for (condition, found) in conditions.iter().zip(&mut found) {
            if found.is_none() && condition.holds(&marking) {
                *found = Some(current);
            }
        }

        let is_enabled = rules.enabled(net, &marking);
        for (t, transition) in net.transitions.iter().enumerate() {
            // Most nets have no rules, and this loop takes much of their time.
            if !transition.is_enabled(&marking) || !is_plain && !is_enabled(t) {
                continue;
            }
            has_fired[t] = true;
            next.copy_from_slice(graph.markings.get(current));
            for &(place, change) in &effects[t] {
                if marking[place].wrapping_add_signed(change) > capacity {
                    break 'search if pump.is_some() && bits == 32 { End::Covered } else { End::Overflow };
                }
                graph.markings.add(&mut next, place, change);
            }

            let (successor, is_new) = graph.markings.insert(&next);
            graph.successors.push(successor);
            if is_new {
                graph.parents.push((current as u32, t as u32));
                comparisons += 1;
                // A cycle that pumps has a transition that adds tokens.
                if adds_tokens[t] && pump.is_none() && comparisons > 0 {
                    pump = graph.pump(net, rules, successor as usize, &mut comparisons);
                }
                // The successors of one marking alone can pass the memory limit.
                let all = graph.parents.len();
                if all.is_multiple_of(256) && !should_continue(all, graph.bytes()) {
                    break 'search if pump.is_some() { End::Covered } else { End::Stopped };
                }
            }
        }

        if graph.starts[current] == graph.successors.len() {
            deadlocks += 1;
            deadlock = deadlock.or(Some(current));
        }
        graph.starts.push(graph.successors.len());
        current += 1;
    };

    let is_complete = end == End::Complete;
    let answer = |found: Option<usize>| match found {
        Some(marking) => Reachability::Reachable(Some(graph.witness(net, marking))),
        None if is_complete => Reachability::Unreachable,
        None => Reachability::Unknown,
    };
    let bound = |place: usize| match &pump {
        Some(Pump { places, .. }) if places.contains(&place) => Bound::Unbounded,
        _ if is_complete => Bound::Exactly(max[place]),
        _ => Bound::AtLeast(max[place]),
    };
    let unfired: Vec<_> = (0..has_fired.len()).filter(|t| !has_fired[*t]).collect();
    let analysis = Analysis {
        end,
        markings: graph.parents.len() as u64,
        firings: graph.successors.len() as u64,
        most_tokens: max_tokens,
        deadlocks,
        deadlock: answer(deadlock),
        conditions: found.into_iter().map(answer).collect(),
        bounds: (0..max.len()).map(bound).collect(),
        pump,
        dead_transitions: (is_complete || unfired.is_empty()).then_some(unfired),
        is_live: None,
        dies: None,
    };
    (analysis, graph)
}

impl Graph {
    /// Each vector counts twice, because it is copied when it grows.
    pub(crate) fn bytes(&self) -> usize {
        self.markings.bytes() + 16 * (self.parents.len() + self.starts.len()) + 8 * self.successors.len()
    }

    pub(crate) fn witness(&self, net: &Net, target: usize) -> Witness {
        let mut firings = Vec::new();
        let mut at = target;
        while at != 0 {
            firings.push(self.parents[at].1 as usize);
            at = self.parents[at].0 as usize;
        }
        firings.reverse();
        let mut marking = vec![0; net.places.len()];
        self.markings.unpack(target, &mut marking);
        Witness { firings, marking }
    }

    /// Looks for an ancestor that this marking covers. The two differ, so the firings between them can repeat
    /// for ever, unless the rules forbid that.
    fn pump(&self, net: &Net, rules: &Rules, last: usize, comparisons: &mut isize) -> Option<Pump> {
        let mut later = vec![0; net.places.len()];
        let mut earlier = vec![0; net.places.len()];
        self.markings.unpack(last, &mut later);

        // The rules need only the set of the transitions since the ancestor.
        let mut at = last;
        let mut length = 0;
        let mut fired = Vec::new();
        while at != 0 {
            if !rules.is_plain() && !fired.contains(&(self.parents[at].1 as usize)) {
                fired.push(self.parents[at].1 as usize);
            }
            at = self.parents[at].0 as usize;
            length += 1;
            *comparisons -= 1;
            self.markings.unpack(at, &mut earlier);

            if later.iter().zip(&earlier).all(|(later, earlier)| later >= earlier) {
                let places: Vec<_> =
                    (0..later.len()).filter(|place| later[*place] > earlier[*place]).collect();
                if rules.can_repeat(net, &fired, &places) {
                    let mut prefix = self.witness(net, last).firings;
                    let cycle = prefix.split_off(prefix.len() - length);
                    return Some(Pump { prefix, cycle, places });
                }
            }
        }
        None
    }
}
