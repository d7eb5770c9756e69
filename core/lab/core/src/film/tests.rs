//! Tests that diagrams, the HTML timeline, the summary and OpenTelemetry traces all follow from
//! `Simulated::describe`.
//!
//! The fixture is a made-up election (`EVENTS`): n1 becomes a candidate in term 4, refuses n2 its vote, wins
//! with the vote of n3, sends a heartbeat, and steps down. `describe` returns a `Note` for each event, with
//! its text, its meaning for the election, and its importance. The summary always has `major` notes, and
//! `detail` notes only if it is verbose. Only diagrams show `routine` notes.
use std::borrow::Cow;

use serde::{Deserialize, Serialize};
use synod_protocol::{Algorithm, Caller, ClientId, Effects, Event, Input, Never, Nodes, Observer, Time};
use synod_simulator::Draws;
use synod_telemetry::{LeadershipChange, Verdict};

use super::*;
use crate::summary::SummaryCollector;

/// A node that does nothing, because the tests make up its steps. Its view is its role, if it shows one.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Voter;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
enum ElectionEvent {
    BecameCandidate,
    Refused,
    /// A vote arrives for this term.
    GotVote(u64),
    Won,
    GaveUp,
    Heartbeat,
}

impl Event for ElectionEvent {
    fn name(&self) -> &'static str {
        "did"
    }

    fn action(&self) -> Option<&'static str> {
        None
    }
}

impl Node for Voter {
    type Config = ();
    type Message = Never;
    type Timer = ();
    type Request = ();
    type Response = ();
    type Event = ElectionEvent;
    type Record = Never;
    type Durable = ();
    type View = Option<String>;

    fn boot(_: NodeId, (): &(), (): (), _: &mut Effects<Self>) -> Self {
        Voter
    }
    fn on_message(&mut self, _: NodeId, _: &Never, _: &mut Effects<Self>) {}
    fn on_timer(&mut self, (): (), _: &mut Effects<Self>) {}
    fn on_request(&mut self, _: Caller, (): &(), _: &mut Effects<Self>) {}
    fn view(&self) -> Option<String> {
        None
    }
}

/// Describes its events if `DESCRIBES` is set.
struct Election<const DESCRIBES: bool>;
type WithNotes = Election<true>;
/// This algorithm implements `caption`, which gives an event a plain text, instead of `describe`.
type WithCaptionsOnly = Election<false>;

const VERBOSE: bool = true;
const BRIEF: bool = false;

impl<const DESCRIBES: bool> Algorithm for Election<DESCRIBES> {
    type Node = Voter;
    const NAME: &'static str = "vote";

    fn config(_: u32) {}
}

impl Simulated for WithNotes {
    fn request(_: ClientId, _: u64, _: &mut Draws) {}

    fn describe(event: &ElectionEvent) -> Note {
        match event {
            ElectionEvent::BecameCandidate => {
                let (asks_for, epoch_name, epoch) = ("vote", "term", 4);
                Note::new("stands").stands(asks_for, epoch_name, epoch).detail()
            }
            ElectionEvent::Refused => Note::new("refuses n2").refuses("it voted for n1"),
            // The voter is made up from the term: n2 votes in term 3, and n3 in term 4.
            ElectionEvent::GotVote(term) => Note::silent().gets_vote(NodeId(*term as u32 - 1), term),
            ElectionEvent::Won => Note::new("LEADS TERM 4").leads("term", 4).major(),
            ElectionEvent::GaveUp => Note::new("gives up").resigns("hears no majority").major(),
            ElectionEvent::Heartbeat => Note::new("beats").routine(),
        }
    }
}

impl Simulated for WithCaptionsOnly {
    fn request(_: ClientId, _: u64, _: &mut Draws) {}

    fn caption(event: &ElectionEvent) -> Option<String> {
        (*event == ElectionEvent::Won).then(|| "wins".to_owned())
    }
}

/// The vote for term 3 comes too late to count.
const EVENTS: [ElectionEvent; 7] = [
    ElectionEvent::BecameCandidate,
    ElectionEvent::Refused,
    ElectionEvent::GotVote(3),
    ElectionEvent::GotVote(4),
    ElectionEvent::Won,
    ElectionEvent::Heartbeat,
    ElectionEvent::GaveUp,
];

/// Returns a step of n1 for each of `EVENTS`.
fn steps(role_in_view: Option<&str>) -> Vec<Step<'static, Voter>> {
    let step = |(event, number): (ElectionEvent, u64)| {
        let input = Cow::Owned(Input::Timer(()));
        let effects = Cow::Owned(vec![Effect::Event(event)]);
        let view = role_in_view.map(str::to_owned);
        let what = StepKind::Handled { clock: Time::ZERO, packet: None, input, effects, view };
        Step { number, at: Time(number), place: Place::Node(NodeId(1)), what }
    };
    EVENTS.into_iter().zip(0..).map(step).collect()
}

/// Returns the captions of the timeline, and its roles without repetitions.
fn timeline<A: Simulated<Node = Voter>>(role_in_view: Option<&str>) -> (Vec<String>, Vec<Option<Role>>) {
    let (seed, nodes) = (0, 3);
    // The timeline's interpreter takes the JSON lines of a trace, and gives each step a role and a caption.
    let mut step_reader =
        interpreter::<A>(&Header::new(A::NAME, seed, nodes, Json::Null)).expect("there is one");
    let mut captions = Vec::new();
    let mut roles = Vec::new();
    for step in steps(role_in_view) {
        roles.push(step_reader.step(&serde_json::to_vec(&step).expect("a step is JSON")).role);
        captions.extend(step_reader.caption());
    }
    roles.dedup();
    (captions, roles)
}

fn summary_lines<A: Simulated<Node = Voter>>(is_verbose: bool) -> Vec<String> {
    let mut collector = SummaryCollector::new(A::summary(), is_verbose);
    for step in steps(None) {
        collector.observe(&step, Nodes::new(&[])).expect("a summary checks nothing");
    }
    let without_time =
        |line: &String| line.trim_start().split_once("  ").expect("it has a time").1.to_owned();
    collector.lines.text(is_verbose).iter().map(without_time).collect()
}

#[test]
fn a_diagram_has_the_texts_without_reasons() {
    let captions: Vec<String> = EVENTS.iter().filter_map(WithNotes::caption).collect();
    assert_eq!(captions, ["stands", "refuses n2", "LEADS TERM 4", "beats", "gives up"]);
}

#[test]
fn a_timeline_has_the_reasons_and_the_roles() {
    let (captions, roles) = timeline::<WithNotes>(None);
    let resigns = "gives up and STOPS LEADING: it hears no majority";
    assert_eq!(captions, ["stands", "refuses n2: it voted for n1", "LEADS TERM 4", resigns]);
    // The rank selects how the timeline draws a role.
    let role = |name, rank| Some(Role::new(name, rank).of("term 4"));
    assert_eq!(roles, [role("candidate", Rank::Tries), role("leader", Rank::Leads), None]);
    // If the node's view names a role, the timeline shows that one, and the notes supply none.
    let (_, roles_from_notes) = timeline::<WithNotes>(Some("follower"));
    assert_eq!(roles_from_notes, [None], "the role in a view counts more");
}

#[test]
fn a_summary_has_the_important_events_and_who_elected_the_leader() {
    let all = ["n1 stands", "n1 leads term 4, elected by n3", "n1 hears no majority and gives up"];
    assert_eq!(summary_lines::<WithNotes>(VERBOSE), all);
    assert_eq!(summary_lines::<WithNotes>(BRIEF), all[1..]);
}

#[test]
fn traces_have_refused_votes_and_changes_of_role() {
    let mut narrator = WithNotes::narrator();
    let node = NodeId(1);
    assert_eq!(narrator.verdict(node, &ElectionEvent::Refused), Some(Verdict::no("voted for n1")));
    let asks_for_votes = LeadershipChange::Asks { question: "vote", election: Some("term 4".to_owned()) };
    assert_eq!(narrator.turn(node, &ElectionEvent::BecameCandidate), Some(asks_for_votes));
    assert!(
        matches!(narrator.turn(node, &ElectionEvent::Won), Some(LeadershipChange::Leads { term, .. }) if term == "term 04")
    );
}

#[test]
fn an_algorithm_without_descriptions_keeps_its_captions_and_has_no_summary() {
    assert_eq!(timeline::<WithCaptionsOnly>(None), (vec!["wins".to_owned()], vec![None]));
    assert_eq!(summary_lines::<WithCaptionsOnly>(VERBOSE), [""; 0]);
}
