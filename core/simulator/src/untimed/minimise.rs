//! Shrinks the actions of a failing run to the shortest list that ends in the same violation.
//!
//! 1. `minimise` interns the timers and requests as numbers, so that the passes need no type of the
//!    algorithm.
//! 2. `run_passes` removes and simplifies actions until nothing changes. Each candidate list runs in a fresh
//!    cluster (`Judge::world`) under a fresh invariant checker (`Judge::watch`), and is kept if it still
//!    fails.
//! 3. `minimise` translates the result back, and spells out the actions that the list only implies.
use std::cell::{OnceCell, RefCell};

use synod_protocol::Node;

use super::consequences::remove_with_consequences;
use super::interning::{InternedAction, Interner};
use super::judge::with_last_action;
use super::random_choices::with_choices_pinned;
use super::rounds::{ActionRole, remove_rounds};
use super::runner::TypedRunner;
use super::shrinker::Shrinker;
use super::simplify;
use super::timeouts::shrink_as_timeouts;
use super::{Action, Counterexample, Judge, RandomChoices};
use crate::repeat::with_each_response;
use synod_protocol_harness::removal::{remove_chunks, remove_pairs, shortest_prefix, shortest_suffix};

/// The shortest list that was found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Minimised<N: Node> {
    /// The shrunk counterexample.
    pub tale: Counterexample<N>,
    /// How many lists were tried.
    pub tries: u64,
    /// How many actions were executed in them.
    pub carried_out: u64,
    /// Whether shrinking stopped at its limit before it reached a minimum.
    pub is_cut_short: bool,
}

/// In lists up to this length, each pair of actions is tried too.
pub(super) const PAIRS_UP_TO: usize = 64;

/// Minimises a list that fails: it ends in the same violation, with fewer actions, in a smaller cluster, with
/// lower ids. The same list gives the same result, to the byte.
///
/// `judge` creates the clusters in which lists are executed, and the observers that check them.
/// `budget` is how many actions may be executed in all; some millions take a second.
///
/// Returns `None` if the list does not fail: then the violation needs the times of the run that it came
/// from.
pub fn minimise<N: Node, J: Judge<N>>(
    judge: &J,
    failing: Counterexample<N>,
    budget: u64,
) -> Option<Minimised<N>> {
    let wanted = failing.violation;
    // A step that panics is never recorded, so its action has to be found and appended.
    let completed = with_last_action(judge, failing.nodes, &failing.actions, &wanted);
    let actions = completed.unwrap_or(failing.actions);
    // The nodes' random choices become actions of their own, so that removing other actions does not change
    // them.
    let actions = &with_choices_pinned(judge, failing.nodes, RandomChoices::of(&actions), actions);

    let reused = reused_responses(judge, failing.nodes, actions);
    let (interner, actions) = Interner::intern(actions, judge.repeats(), &reused);
    // The runner executes the candidate lists, and fills its two cells from the original list.
    let runner =
        TypedRunner { judge, interner, original_requests: OnceCell::new(), reused_call: OnceCell::new() };
    let mut shrinker = Shrinker::new(&runner, wanted, budget);
    let (nodes, actions) = run_passes(&mut shrinker, failing.nodes, &actions)?;
    let is_cut_short = shrinker.is_budget_spent();

    // Run the result once more, because the violation's message may have changed.
    let violation = shrinker.final_failure(nodes, &actions)?;
    let Shrinker { tries, carried_out, .. } = shrinker;

    // During shrinking, an unpinned choice had the same value in every step. A replay must get those values,
    // so they are pinned too.
    let actions = with_choices_pinned(
        judge,
        nodes,
        RandomChoices::of(&actions).same_in_every_step(),
        runner.resolve_actions(nodes, &actions),
    );
    let actions = made_explicit(judge, nodes, actions);
    Some(Minimised { tale: Counterexample { nodes, actions, violation }, tries, carried_out, is_cut_short })
}

/// Returns, for each action, the index of the earlier response that its request reuses, if any. Shrinking
/// changes the responses, and such a request must change with them.
fn reused_responses<N: Node, J: Judge<N>>(
    judge: &J,
    nodes: u32,
    actions: &[Action<N>],
) -> Vec<Option<usize>> {
    let Some(insert_response) = judge.repeats() else { return Vec::new() };
    let observer = RefCell::new(judge.watch());
    let mut cluster = judge.world(nodes, &observer, RandomChoices::of(actions));

    let mut reused = Vec::new();
    for action in actions {
        reused.push(match action {
            Action::Request { request, .. } => {
                // Each variant is this request with one earlier response copied into it, the latest response
                // first.
                let variants = with_each_response(insert_response, request, cluster.calls());
                variants.iter().position(|variant| variant == request)
            }
            _ => None,
        });
        cluster.act(action);
    }
    reused
}

/// Rewrites the list to say exactly what happens. A timer may contain a call number that shrinking has
/// changed, so it is replaced by the timer that really fires. On links like TCP, a delivery implies all
/// earlier ones, so these get actions of their own.
fn made_explicit<N: Node, J: Judge<N>>(judge: &J, nodes: u32, actions: Vec<Action<N>>) -> Vec<Action<N>> {
    let observer = RefCell::new(judge.watch());
    let mut cluster = judge.world(nodes, &observer, RandomChoices::of(&actions));
    let mut explicit = Vec::new();
    for mut action in actions {
        while let Some(earlier) = cluster.delivered_before(&action) {
            cluster.act(&earlier);
            explicit.push(earlier);
        }
        // An earlier message of the connection has ended the run.
        if cluster.violation().is_some() && !explicit.is_empty() {
            break;
        }

        if let Action::Fire { node, timer } = &mut action {
            *timer = cluster.find_armed_timer(*node, timer).unwrap_or(*timer);
        }
        cluster.act(&action);
        explicit.push(action);
    }
    explicit
}

/// Runs all passes until nothing changes, and returns the cluster size and the list. `shorten` gives a pass
/// the indices of the actions, and a `trial` that tests whether a subset still fails.
fn run_passes(
    shrinker: &mut Shrinker<'_>,
    mut nodes: u32,
    actions: &[InternedAction],
) -> Option<(u32, Vec<InternedAction>)> {
    // Check that the list fails at all, and keep only the actions that were executed.
    let mut actions = shrinker.reproduce(nodes, actions)?;
    // A violation of the clients' history is only found after the last action, so the list may have a
    // needless end. Any other violation stops the run, so only the beginning can be needless.
    shrinker.shorten(nodes, &mut actions, &|list, trial| {
        if trial.needs_final_checks() { shortest_prefix(list, trial) } else { shortest_suffix(list, trial) }
    });

    // A request that arrives at once needs no separate delivery.
    simplify::merge_all_request_deliveries(shrinker, nodes, &mut actions);
    // Shrink the cluster first: a long run may contain the actions that a smaller cluster needs, and a shrunk
    // list does not.
    simplify::smaller_cluster(shrinker, &mut nodes, &mut actions);
    // This pass removes whole groups of actions, such as all those of one node or one timer.
    shrinker.remove_groups(nodes, &mut actions);

    loop {
        let before = (nodes, actions.len());
        shrinker.shorten(nodes, &mut actions, &|list, trial| remove_chunks(list, trial));
        simplify::merge_each_request_delivery(shrinker, nodes, &mut actions);
        // A request and its retry become one request.
        simplify::merge_retries(shrinker, nodes, &mut actions);

        // Name packets by their position on the link instead of their content, as replay files do.
        shrinker.runner.address_by_age(nodes, &mut actions);
        simplify::smaller_cluster(shrinker, &mut nodes, &mut actions);
        shrinker.shorten(nodes, &mut actions, &|list, trial| remove_chunks(list, trial));
        shrinker.shorten(nodes, &mut actions, &|list, trial| {
            let actions = trial.actions;
            // A call can only be removed together with the message round trips that replicate it.
            remove_rounds(list, &|index| role_of(&actions[index as usize]), trial)
        });
        // This pass removes an action together with the later ones that it causes.
        remove_with_consequences(shrinker, nodes, &mut actions);
        if actions.len() <= PAIRS_UP_TO {
            shrinker.shorten(nodes, &mut actions, &|list, trial| remove_pairs(list, trial));
        }

        // For nodes that count ticks, this pass treats all ticks of a timeout as one action.
        shrink_as_timeouts(shrinker, nodes, &mut actions);
        // A message or a timer can often stand in for a crash and its restart.
        simplify::replace_crashes(shrinker, nodes, &mut actions);
        simplify::simplify_actions(shrinker, nodes, &mut actions);

        // For easier reading, deliveries move close to their sends, and nodes and clients are numbered as
        // they first appear.
        simplify::deliver_early(shrinker, nodes, &mut actions);
        simplify::renumber(shrinker, nodes, &mut actions);

        if before == (nodes, actions.len()) || shrinker.is_budget_spent() {
            return Some((nodes, actions));
        }
    }
}

fn role_of(action: &InternedAction) -> ActionRole<'_> {
    match action {
        Action::Request { .. } => ActionRole::Call,
        Action::Deliver(address) => ActionRole::Delivery(address),
        _ => ActionRole::Neither,
    }
}
