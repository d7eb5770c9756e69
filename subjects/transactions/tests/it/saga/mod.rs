//! The claims about sagas, each played by hand. Keys 0, 1 and 2 are at n1, n2 and n3, and the homes of c1 and
//! c2 are n2 and n3.
//!
//! Each key has a list, and a stock that starts at 10, so `SOLD_OUT` is refused.
use insta::assert_snapshot;
use synod_protocol::{Answer, Caller, ClientId, Message as _, by_hand};
use synod_transactions::saga::{
    Config, Marks, Plan, Response, SagaEvent, Server, Step, Style, Timer, invariants::Watch,
};

mod bad_input;

type Cluster = by_hand::Cluster<Server, Watch>;

const STYLES: [Style; 2] = [Style::Orchestrated, Style::Choreographed];
const C1: ClientId = ClientId(1);
const SOLD_OUT: Step = Step::Take { key: 2, amount: 11 };

fn cluster(style: Style, marks: Marks) -> Cluster {
    Cluster::with(Config { style, marks, ..Config::new(3) }, 3, |_| Ok(()))
}

fn append(key: u64, value: i64) -> Step {
    Step::Append { key, value }
}

fn call(cluster: &mut Cluster, client: u32, steps: &[Step]) -> Caller {
    cluster.call(client % 3 + 1, client, 1, Plan::new(steps.iter().copied()))
}

fn list(cluster: &Cluster, key: u64) -> Vec<i64> {
    cluster.node(key as u32 + 1).state().list(key).iter().map(|(_, value)| *value).collect()
}

fn answer(cluster: &Cluster, caller: Caller) -> Option<Response> {
    match cluster.answers_to(caller).pop()? {
        Answer::Done(response) => Some(response.clone()),
        Answer::Elsewhere(_) => None,
    }
}

fn completed(reads: &[&[i64]]) -> Option<Response> {
    Some(Response::Completed { reads: reads.iter().map(|list| list.to_vec().into()).collect() })
}

/// Calls and runs all sagas on, but keeps back every message that is for n3 from another node.
fn call_without_n3(cluster: &mut Cluster, client: u32, steps: &[Step]) -> Caller {
    let caller = call(cluster, client, steps);
    cluster.deliver_if(|it| it.to.0 != 3 || it.from.0 == 3);
    caller
}

/// A saga runs as T1 … Tn, or as T1 … Tj, Cj … C1 (§1).
#[test]
fn a_saga_is_completed_or_compensated_in_reverse_order() {
    for style in STYLES {
        let mut cluster = cluster(style, Marks::None);
        let refused = call(&mut cluster, 1, &[append(0, 1), append(1, 2), SOLD_OUT]);
        cluster.deliver();
        assert_eq!(answer(&cluster, refused), Some(Response::Compensated));
        let undone =
            cluster.events().into_iter().filter(|(_, event)| matches!(event, SagaEvent::Undid { .. }));
        assert_eq!(undone.map(|(node, _)| node).collect::<Vec<_>>(), [2, 1]);
        let accepted = call(&mut cluster, 2, &[append(0, 3), Step::Read { key: 0 }, Step::Read { key: 1 }]);
        cluster.deliver();
        assert_eq!(answer(&cluster, accepted), completed(&[&[3], &[]]));
    }
}

/// Other sagas see a step that is compensated later, and the compensation keeps their updates (§1).
#[test]
fn others_see_a_part_of_a_saga_unless_it_has_marks() {
    for (marks, seen, left) in
        [(Marks::None, completed(&[&[1, 2]]), &[2][..]), (Marks::All, Some(Response::Compensated), &[])]
    {
        let mut cluster = cluster(Style::Orchestrated, marks);
        call_without_n3(&mut cluster, 1, &[append(0, 1), SOLD_OUT]);
        let other = call_without_n3(&mut cluster, 3, &[append(0, 2), Step::Read { key: 0 }]);
        assert_eq!(answer(&cluster, other), seen);
        cluster.deliver();
        assert_eq!(list(&cluster, 0), left);
    }
}

#[test]
fn a_mark_of_all_stops_a_reader() {
    for (marks, seen) in [(Marks::Writers, completed(&[&[1]])), (Marks::All, Some(Response::Compensated))] {
        let mut cluster = cluster(Style::Choreographed, marks);
        call_without_n3(&mut cluster, 1, &[append(0, 1), SOLD_OUT]);
        let reader = call_without_n3(&mut cluster, 3, &[Step::Read { key: 0 }]);
        assert_eq!(answer(&cluster, reader), seen);
    }
}

#[test]
fn a_compensation_that_overtakes_its_step_bars_it() {
    let mut cluster = cluster(Style::Orchestrated, Marks::None);
    let caller = call(&mut cluster, 1, &[append(0, 1), append(1, 2)]);
    cluster.fire(2, Timer::Deadline(C1));
    while cluster.deliver_if(|it| it.message.kind() != "Do") > 0 {}
    assert_eq!(answer(&cluster, caller), Some(Response::Compensated));
    assert_eq!(cluster.kinds_on_the_way(), [(2, 1, "Do")]);
    cluster.deliver();
    assert_eq!(list(&cluster, 0), [] as [i64; 0]);
}

/// After a crash the log says how to go on (§5), and no step runs twice.
#[test]
fn a_saga_goes_on_after_every_node_has_crashed() {
    for style in STYLES {
        let mut cluster = cluster(style, Marks::None);
        let caller = call(&mut cluster, 1, &[append(0, 1), append(1, 2)]);
        cluster.deliver_one(|it| it.to.0 == 1);
        cluster.drop_if(|_| true);
        (1..=3).for_each(|node| cluster.crash(node));
        (1..=3).for_each(|node| cluster.restart(node));
        cluster.deliver();
        assert_eq!(
            (answer(&cluster, caller), list(&cluster, 0), list(&cluster, 1)),
            (completed(&[]), vec![1], vec![2])
        );
    }
}

#[test]
fn a_failing_compensation_is_tried_until_somebody_repairs_it() {
    // In orchestration, the home n2 retries. In choreography, the participant n1 keeps the saga and retries.
    for (style, retries_at) in [(Style::Orchestrated, 2), (Style::Choreographed, 1)] {
        let mut cluster = cluster(style, Marks::None);
        let stuck = call_without_n3(&mut cluster, 1, &[Step::Give { key: 0, amount: 5 }, SOLD_OUT]);
        call_without_n3(&mut cluster, 3, &[Step::Take { key: 0, amount: 15 }]);
        cluster.deliver();
        cluster.crash(retries_at);
        cluster.restart(retries_at);
        for _ in 0..3 {
            cluster.fire(retries_at, Timer::Again(C1));
            cluster.deliver();
        }
        let failures =
            cluster.events().into_iter().filter(|(_, event)| matches!(event, SagaEvent::Stuck { .. }));
        assert!(failures.count() >= 4);
        assert_eq!((answer(&cluster, stuck), cluster.node(1).stock(0)), (None, 0));

        // The repair passes through the same channel as the compensation, from n3 to n1.
        call(&mut cluster, 2, &[Step::Give { key: 0, amount: 5 }]);
        cluster.deliver();
        cluster.fire(retries_at, Timer::Again(C1));
        cluster.deliver();
        assert_eq!((answer(&cluster, stuck), cluster.node(1).stock(0)), (Some(Response::Compensated), 0));
        assert!(cluster.node(1).state().parked.is_empty());
    }
}

#[test]
fn a_client_has_one_saga_at_a_time_and_a_repeated_call_starts_none() {
    let mut cluster = cluster(Style::Orchestrated, Marks::None);
    let first = call(&mut cluster, 1, &[append(0, 1)]);
    call(&mut cluster, 1, &[append(0, 1)]);
    cluster.call(2, 1, 2, Plan::new([append(0, 2)]));
    assert_eq!(cluster.kinds_on_the_way(), [(2, 1, "Do")]);
    cluster.deliver();
    call(&mut cluster, 1, &[append(0, 1)]);
    assert_eq!((cluster.answers_to(first).len(), cluster.deliver(), list(&cluster, 0)), (2, 0, vec![1]));
}

#[test]
fn a_plan_that_might_never_end_is_refused() {
    let mut reasons = Vec::new();
    for (steps, pivot) in
        [(vec![], 0), (vec![append(0, 1); 33], 0), (vec![append(0, 1)], 1), (vec![append(0, 1), SOLD_OUT], 0)]
    {
        let mut cluster = cluster(Style::Orchestrated, Marks::None);
        let caller = cluster.call(2, 1, 1, Plan { steps, pivot });
        let Some(Response::Invalid(reason)) = answer(&cluster, caller) else {
            panic!("the plan is accepted")
        };
        reasons.push(reason.to_string());
        assert!(cluster.network.is_empty());
    }
    assert_snapshot!(reasons.join("\n"), @"
    a saga has 1 to 32 steps, and this one has 0
    a saga has 1 to 32 steps, and this one has 33
    the pivot is step 1, but the steps are numbered 0 to 0
    step 1 can be refused, so it must not come after the pivot
    ");
}
