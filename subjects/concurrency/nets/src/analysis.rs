//! The questions about a net's behaviour, and which method answers each.
use crate::{Condition, GoesOn, Net, coverability, extended::Rules, liveness, search};

/// The results of analysing a net. Every verdict is exact, and one that the work did not reach is `None` or
/// `Unknown`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Analysis {
    /// Says whether the counts are of the whole net, or of a part of its markings.
    pub end: End,
    /// The markings that were found: all reachable ones if the end is [`End::Complete`].
    pub markings: u64,
    /// The pairs of an explored marking and a transition that it enables.
    pub firings: u64,
    /// The maximum number of tokens in one of the explored markings.
    pub most_tokens: u64,
    /// The explored markings that enable no transition.
    pub deadlocks: u64,
    /// Whether the net can reach a marking that enables no transition.
    pub deadlock: Reachability,
    /// One answer for each condition.
    pub conditions: Vec<Reachability>,
    /// One bound for each place.
    pub bounds: Vec<Bound>,
    /// The proof that the net is unbounded.
    pub pump: Option<Pump>,
    /// The transitions that can never fire.
    pub dead_transitions: Option<Vec<usize>>,
    /// Whether every transition can fire again, sooner or later, from every reachable marking.
    pub is_live: Option<bool>,
    /// For a net that is not live: a transition, and a firing sequence after which it never fires.
    pub dies: Option<(usize, Witness)>,
}

/// Why an analysis has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    /// All reachable markings were explored.
    Complete,
    /// The net is unbounded, and its coverability graph was built.
    Covered,
    /// The caller stopped the work, or the net is unbounded and has extensions that rule out a coverability
    /// graph.
    Stopped,
    /// A place got 2³² tokens, or the search found 2³¹ markings.
    Overflow,
}

/// Says whether some firing sequence leads to a marking of the wanted kind.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reachability {
    /// The witness is a shortest one. There is none if only the coverability graph shows the marking.
    Reachable(Option<Witness>),
    /// The analysis has proved that none does.
    Unreachable,
    /// The analysis has neither found such a marking nor ruled it out.
    Unknown,
}

/// A firing sequence from the initial marking, and the marking that it reaches.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Witness {
    /// Indices into [`Net::transitions`], in the order of firing.
    pub firings: Vec<usize>,
    /// The tokens of each place, in the order of [`Net::places`].
    pub marking: Vec<u64>,
}

/// The maximum number of tokens that a place can hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bound {
    /// Some reachable marking has this many, and none has more.
    Exactly(u64),
    /// The analysis has seen this many, and has not ruled out more.
    AtLeast(u64),
    /// The place can exceed any number.
    Unbounded,
}

/// After `prefix`, `cycle` can fire for ever. Each round adds tokens to `places`, and leaves no place with
/// fewer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pump {
    /// The transitions to fire from the initial marking, as indices into [`Net::transitions`].
    pub prefix: Vec<usize>,
    /// The transitions of one round, likewise.
    pub cycle: Vec<usize>,
    /// Indices into [`Net::places`]. Other places may be unbounded too.
    pub places: Vec<usize>,
}

/// Explores the markings breadth first, and builds the coverability graph if the net turns out to be
/// unbounded.
pub fn analyse(net: &Net, conditions: &[Condition], should_continue: GoesOn<'_>) -> Analysis {
    analyse_with(net, &Rules::default(), conditions, should_continue)
}

pub(crate) fn analyse_with(
    net: &Net,
    rules: &Rules,
    conditions: &[Condition],
    should_continue: GoesOn<'_>,
) -> Analysis {
    let (mut analysis, graph) = search::search(net, rules, conditions, should_continue);
    if analysis.end == End::Covered && !rules.is_plain() {
        analysis.end = End::Stopped;
    } else if analysis.end == End::Covered {
        coverability::decide(net, conditions, &mut analysis, should_continue);
    }

    let dead = analysis.dead_transitions.as_ref().and_then(|dead| dead.first());
    analysis.dies = match (dead, &analysis.deadlock) {
        (Some(dead), _) => Some((*dead, Witness { firings: Vec::new(), marking: net.initial_marking() })),
        (_, Reachability::Reachable(Some(witness))) if !net.transitions.is_empty() => {
            // No transition fires after a deadlock, so the first one serves as the example.
            Some((0, witness.clone()))
        }
        _ => None,
    };
    if analysis.dies.is_none() && analysis.end == End::Complete {
        match liveness::dying_transition(net, rules, &graph, should_continue) {
            Ok(dies) => analysis.dies = dies,
            Err(end) => analysis.end = end,
        }
    }

    let is_known = analysis.dies.is_some() || analysis.end == End::Complete;
    analysis.is_live = is_known.then_some(analysis.dies.is_none());
    analysis
}
