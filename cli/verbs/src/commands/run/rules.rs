//! Describes the rules of a scenario.
use std::{ops::Range, time::Duration};

use synod_simulator::{Action, Config, Moment, Rule, Target, When, Who};

/// Returns a line for each rule: `at 0ns: partition (one) for n5, 700ms to 900ms long`.
pub(super) fn describe(config: &Config) -> impl Iterator<Item = String> {
    let rules = config.scenario.iter().flat_map(|scenario| &scenario.rules);
    rules.zip(1..).map(|(it, number)| rule(it, number, config))
}

fn rule(Rule { when, pick }: &Rule, number: usize, config: &Config) -> String {
    let when = match when {
        When::Every(pause) => format!("every {}", span(pause)),
        When::At(moment) => format!("at {}", at(*moment)),
        When::Holds { predicate, pause } => {
            format!("when {predicate}, and again after {}", span(pause))
        }
    };
    let pick: Vec<String> = pick
        .iter()
        .zip(1..)
        .map(|(it, nth)| action(it, config.nemesis.targets.get(&(number, nth))))
        .collect();
    format!("{when}: {}", pick.join(", or "))
}

fn at(moment: Moment) -> String {
    match moment {
        Moment::After(time) => format!("{time:?}"),
        Moment::Share(share) => format!("{}%", share * 100.0),
    }
}

/// `target` replaces `who` if the action names a follower, a set of nodes or a link.
fn action(Action { does, who, lasts, shape, kind }: &Action, target: Option<&Target>) -> String {
    let who = match who {
        Who::Any => "anybody".to_owned(),
        Who::Favourite => "the leader".to_owned(),
        Who::It => "that node".to_owned(),
        Who::Minority => "a minority".to_owned(),
        Who::Majority => "a majority".to_owned(),
        Who::All => "all".to_owned(),
        Who::Node(node) => node.to_string(),
    };
    let who = target.map_or(who, Target::to_string);
    let shape = shape.map(|shape| format!(" ({})", shape.name())).unwrap_or_default();
    let kind = kind.as_ref().map(|kind| format!(" of {kind}")).unwrap_or_default();
    format!("{does}{shape}{kind} for {who}, {} long", span(lasts))
}

fn span(Range { start, end }: &Range<Duration>) -> String {
    if start == end { format!("{start:?}") } else { format!("{start:?} to {end:?}") }
}

#[cfg(test)]
mod tests {
    use synod_protocol::NodeId;
    use synod_simulator::{Fault, Scenario};

    use super::*;

    #[test]
    fn rules_read_as_sentences() {
        let s = Duration::from_secs;
        let scenario = Scenario::new("")
            .at(Moment::Share(0.5), [Action::new(Fault::Partition, s(1)..s(2)).who(Who::Node(NodeId(5)))])
            .when(
                "somebody_leads",
                s(3)..s(3),
                [
                    Action::new(Fault::Crash, s(1)..s(1)).who(Who::It),
                    Action::new(Fault::Pause, s(1)..s(2)).who(Who::Favourite),
                ],
            );
        assert_eq!(
            describe(&Config::new(0).with_scenario(scenario)).collect::<Vec<_>>(),
            [
                "at 50%: partition for n5, 1s to 2s long",
                "when somebody_leads, and again after 3s: crash for that node, 1s long, or pause for the leader, 1s to 2s long",
            ]
        );
    }
}
