//! Finds a budget to recommend after a model check that could not visit every state.
use synod_model_check::Budget;

/// The result of a search with a smaller budget.
pub(super) struct Trial {
    pub(super) states: u64,
    pub(super) is_exhausted: bool,
    /// Whether the check would pass. It fails, for example, if no client is answered without timers.
    pub(super) passes: bool,
}

/// Searches with a budget, up to a number of states. Its error is the report of a violation.
type TryBudget<'a> = dyn Fn(Budget, u64) -> Result<Trial, String> + 'a;

/// Selects one limit of a budget.
type Limit = fn(&mut Budget) -> &mut u8;

/// Finds a smaller budget that can be exhausted and with which the check passes, and its number of states.
/// The result has at most `max_states` states, and the trials end once they have visited twice as many.
pub(super) fn smaller_budget(
    mut budget: Budget,
    min_crashes: u8,
    max_states: u64,
    try_budget: &TryBudget<'_>,
) -> Result<Option<(Budget, u64)>, String> {
    // The requests come last, because clients observe nothing without them.
    let limits_with_minimums: [(Limit, u8); 6] = [
        (|budget| &mut budget.retries, 0),
        (|budget| &mut budget.duplicates, 0),
        (|budget| &mut budget.drops, 0),
        (|budget| &mut budget.timers, 0),
        (|budget| &mut budget.crashes, min_crashes),
        (|budget| &mut budget.requests, 1),
    ];

    let mut states_visited = 0;
    for (limit, minimum) in limits_with_minimums {
        while *limit(&mut budget) > minimum && states_visited < 2 * max_states {
            *limit(&mut budget) -= 1;
            let trial = try_budget(budget, max_states)?;
            states_visited += trial.states;

            if trial.is_exhausted && trial.passes && budget != Budget::default() {
                return Ok(Some((budget, trial.states)));
            }
            // The check needs what this round took away, so another limit has to fall instead.
            if trial.is_exhausted {
                *limit(&mut budget) += 1;
                break;
            }
        }
    }
    Ok(None)
}

/// Formats a budget as a user would write it, without the limits that are zero.
pub(super) fn budget_text(budget: Budget) -> String {
    let parts = budget.parts().into_iter().filter(|(_, number)| *number > 0);
    parts.map(|(name, number)| format!("{name}={number}")).collect::<Vec<_>>().join(",")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// In this model, each call multiplies the states by a thousand, and each fault by ten.
    fn recommended(budget: &str, min_crashes: u8, needs_timer: bool) -> Option<(String, u64)> {
        let try_budget = |budget: Budget, max: u64| {
            let states = 1_000_u64.pow(budget.requests.into())
                * 10_u64.pow(u32::from(budget.crashes) + u32::from(budget.timers));
            let passes = budget.timers > 0 || !needs_timer;
            Ok(Trial { states: states.min(max), is_exhausted: states <= max, passes })
        };
        let found = smaller_budget(budget.parse().expect("a budget"), min_crashes, 1_500_000, &try_budget);
        found.expect("nothing is violated").map(|(budget, states)| (budget_text(budget), states))
    }

    #[test]
    fn the_budget_that_is_recommended_can_be_searched() {
        let smaller_budget = |budget| recommended(budget, 0, false);
        assert_eq!(smaller_budget("crashes=1,timers=1,requests=2"), Some(("requests=2".into(), 1_000_000)));
        assert_eq!(smaller_budget("crashes=1,requests=3"), Some(("requests=2".into(), 1_000_000)));
        assert_eq!(
            smaller_budget("crashes=2,timers=2,requests=1"),
            Some(("crashes=2,timers=1,requests=1".into(), 1_000_000))
        );
        assert_eq!(smaller_budget("crashes=9,requests=1"), None, "it would take too long to find");
    }

    #[test]
    fn the_recommended_budget_keeps_what_the_check_needs() {
        let with_timer = recommended("timers=1,requests=2", 0, true);
        assert_eq!(with_timer, Some(("timers=1,requests=1".into(), 10_000)));
        let with_crash = recommended("crashes=1,requests=2", 1, false);
        assert_eq!(with_crash, Some(("crashes=1,requests=1".into(), 10_000)));
    }
}
