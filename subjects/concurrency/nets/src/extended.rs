//! Nets with inhibitor arcs, capacities and priorities.
//!
//! All three only forbid firings of the underlying net, so its place invariants still hold. But more tokens
//! can now disable a transition. A marking that covers an ancestor therefore proves nothing by itself, and
//! the coverability graph is unsound. Unboundedness is reported only with a loop that the added tokens cannot
//! disable. Other properties of an unbounded net are `not checked` unless the first 50,000 markings decide
//! them.
use crate::{Analysis, Arc, Condition, GoesOn, Net, analysis, condition::Names};

/// A net as a file describes it: with the rules that forbid firings, and with both the id and the name of
/// each place.
///
/// - An inhibitor arc disables its transition while the place has at least the arc's weight in tokens, as in
///   PIPE 4 and unlike PIPE 5. A file marks it with `type="inhibitor"`, `<type value="inhibitor"/>` or
///   `<arctype>`.
/// - A firing may not leave more tokens in a place than PIPE's `<capacity>`, where 0 is no limit.
/// - PIPE's `<timed>` and `<priority>` give the priorities. Only the enabled immediate transitions with the
///   highest priority fire, and timed ones fire if there is none. Vanishing markings are counted.
///
/// Invariants are those of the ordinary arcs. Such a net cannot be written to a file.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct ExtendedNet {
    pub(crate) net: Net,
    pub(crate) rules: Rules,
    pub(crate) names: Names,
}

impl ExtendedNet {
    /// Returns the places, transitions and ordinary arcs. This net fires in more ways, unless there are no
    /// [`extensions`](Self::extensions).
    pub fn underlying(&self) -> &Net {
        &self.net
    }

    /// Returns the extensions that the net uses: `inhibitor arcs`, `capacities` or `priorities`.
    pub fn extensions(&self) -> Vec<&'static str> {
        self.rules.kinds()
    }

    /// Reads a condition as [`Condition::parse`] does. A place goes by its name or its id; `name:x` and
    /// `id:x` say which is meant.
    ///
    /// # Errors
    /// Fails if the text is not a condition, or a word in it fits several places.
    pub fn condition(&self, text: &str) -> Result<Condition, String> {
        self.names.condition(&self.net, text)
    }

    /// Does what [`analyse`](crate::analyse) does. It builds no coverability graph for a net with extensions,
    /// so the analysis of such a net ends with [`End::Stopped`](crate::End::Stopped) if it is unbounded.
    pub fn analyse(&self, conditions: &[Condition], should_continue: GoesOn<'_>) -> Analysis {
        analysis::analyse_with(&self.net, &self.rules, conditions, should_continue)
    }

    /// Draws the net as [`Net::to_svg`] does. An inhibitor arc ends in a circle, and capacities and
    /// priorities follow the names.
    pub fn to_svg(&self, marking: &[u64]) -> String {
        self.net.draw(&self.rules, marking)
    }
}

/// The default forbids nothing.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Rules {
    /// Each transition with an arc that disables it while the place has at least the arc's weight in tokens.
    pub inhibitors: Vec<(usize, Arc)>,
    /// Each place with the most tokens that a firing may leave in it.
    pub capacities: Vec<(usize, u32)>,
    /// The priority of each transition, or nothing if all are equal. Only the highest among the enabled
    /// transitions fire.
    pub priorities: Vec<u32>,
    /// For each transition, the places that must have fewer tokens than a number. Inhibitor arcs and
    /// capacities both come to that.
    limits: Vec<Vec<(usize, u64)>>,
}

impl Rules {
    pub(crate) fn new(
        net: &Net,
        inhibitors: Vec<(usize, Arc)>,
        capacities: Vec<(usize, u32)>,
        mut priorities: Vec<u32>,
    ) -> Rules {
        if priorities.iter().min() == priorities.iter().max() {
            priorities.clear();
        }
        let mut rules = Rules { inhibitors, capacities, priorities, limits: Vec::new() };
        if rules.kinds().is_empty() {
            return rules;
        }

        let mut capacity = vec![None; net.places.len()];
        for &(place, max) in &rules.capacities {
            capacity[place] = Some(u64::from(max));
        }
        for transition in &net.transitions {
            let added = transition.effect().into_iter().filter(|(_, change)| *change > 0);
            let limit = |(place, change): (usize, i64)| {
                Some((place, (capacity[place]? + 1).saturating_sub(change.unsigned_abs())))
            };
            rules.limits.push(added.filter_map(limit).collect());
        }

        for &(t, arc) in &rules.inhibitors {
            rules.limits[t].push((arc.place, arc.weight.into()));
        }
        rules
    }

    pub(crate) fn kinds(&self) -> Vec<&'static str> {
        let kinds = [
            ("inhibitor arcs", self.inhibitors.len()),
            ("capacities", self.capacities.len()),
            ("priorities", self.priorities.len()),
        ];
        kinds.into_iter().filter(|(_, count)| *count > 0).map(|(kind, _)| kind).collect()
    }

    pub(crate) fn is_plain(&self) -> bool {
        self.limits.is_empty()
    }

    /// Returns a test for whether a transition may fire in this marking.
    #[inline]
    pub(crate) fn enabled<'a>(&'a self, net: &'a Net, marking: &'a [u64]) -> impl Fn(usize) -> bool + 'a {
        let has_concession = move |t: usize| {
            net.transitions[t].is_enabled(marking)
                && self
                    .limits
                    .get(t)
                    .is_none_or(|all| all.iter().all(|&(place, limit)| marking[place] < limit))
        };
        let ready = self.priorities.iter().enumerate().filter(|(t, _)| has_concession(*t));
        let highest = ready.map(|(_, priority)| priority).max();
        move |t| has_concession(t) && self.priorities.get(t) == highest
    }

    /// Returns whether a sequence that has fired once can fire for ever, if each round adds tokens to these
    /// places and takes none from others. The new tokens must neither reach a limit of the sequence nor
    /// enable a transition that has priority over a part of it.
    pub(crate) fn can_repeat(&self, net: &Net, cycle: &[usize], growing: &[usize]) -> bool {
        let mut limits = cycle.iter().filter_map(|t| self.limits.get(*t)).flatten();
        let lowest = cycle.iter().filter_map(|t| self.priorities.get(*t)).min();
        let rivals = net.transitions.iter().zip(&self.priorities).filter(|(_, it)| Some(*it) > lowest);
        !limits.any(|(place, _)| growing.contains(place))
            && !rivals.flat_map(|(rival, _)| &rival.inputs).any(|arc| growing.contains(&arc.place))
    }
}
