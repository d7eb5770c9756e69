//! The sharded store without a log: one test for each claim about configurations, groups and controllers.
//!
//! A test retries a call by using its number again.
use std::sync::Arc;

use proptest::{collection::vec, prelude::*, sample::select};
use synod_kv::{Command, Output, Store, Value};
use synod_protocol::{Caller, ClientId, NodeId, Replicated, StateMachine};
use synod_transactions::sharded::*;

const G1: GroupId = GroupId(1);
const G2: GroupId = GroupId(2);

/// Group 0, and three groups of which the first has both shards.
struct Groups(Vec<Machine<Store>>);

impl Groups {
    fn new() -> Groups {
        let mut groups = Groups(vec![Machine::Blank; 4]);
        for group in (0..4).map(GroupId) {
            groups.apply(group, Entry::Begin { group, first: Configuration::first(2, 1), groups: 3 });
        }
        groups
    }

    fn apply(&mut self, group: GroupId, entry: Entry<Store>) -> Option<Reply<Store>> {
        self.0[group.0 as usize].apply(&entry).reply
    }

    fn answer(&mut self, group: GroupId, entry: Entry<Store>) -> Option<Response<Output>> {
        match self.apply(group, entry) {
            Some(Reply::Answer(_, response)) => Some(response),
            _ => None,
        }
    }

    /// Appends to key 0, and returns whether the group served the call.
    fn append(&mut self, group: GroupId, number: u64, text: &str) -> bool {
        let command = Command::Append { key: 0, text: text.into() };
        self.answer(group, Entry::Call { caller: caller(number), key: 0, command }).is_some()
    }

    /// Returns what the group says the key holds, if it serves the key.
    fn get(&mut self, group: GroupId, key: u64) -> Option<String> {
        match self.answer(group, Entry::Call { caller: caller(99), key, command: Command::Get { key } })? {
            Response::Output(Output::Value(Some(Value::Text(text)))) => Some(text),
            _ => Some(String::new()),
        }
    }

    fn change(&mut self, number: u64, change: Change) -> Option<Response<Output>> {
        self.answer(GroupId::CONTROLLERS, Entry::Change { caller: caller(number), change })
    }

    fn configurations(&self) -> &Configurations {
        let Machine::Configurations(all) = &self.0[0] else { panic!("group 0 has begun") };
        all
    }

    /// Runs a new controller until it has sent this many orders, or has finished. Returns the orders that the
    /// groups got.
    fn run_controller(&mut self, max: usize) -> Vec<(GroupId, Stamped<Order<Store>>)> {
        let all = self.configurations();
        let mut out = Orders::default();
        let mut sent = Vec::new();
        let mut controller = Controller::begin(&all.current, all.next.as_ref().expect("a change"), &mut out);
        while sent.len() < max
            && let Some((group, order)) = out.to_groups.pop()
        {
            if let Some(report) = self.obey(group, &order) {
                controller.on_report(group, &report, &mut out);
            }
            sent.push((group, order));
        }
        if controller.is_done() && sent.len() < max {
            self.apply(GroupId::CONTROLLERS, Entry::Finish { number: controller.number() });
        }
        sent
    }

    fn obey(&mut self, group: GroupId, order: &Stamped<Order<Store>>) -> Option<Stamped<Report<Store>>> {
        match self.apply(group, Entry::Order { controller: NodeId(1), order: order.clone() }) {
            Some(Reply::Report(_, report)) => Some(report),
            _ => None,
        }
    }

    fn execute(&mut self, number: u64, change: Change) -> Vec<(GroupId, Stamped<Order<Store>>)> {
        assert!(matches!(self.change(number, change), Some(Response::Accepted { .. })), "{change}");
        self.run_controller(usize::MAX)
    }
}

fn caller(number: u64) -> Caller {
    Caller { client: ClientId(1), number, via: NodeId(1) }
}

/// Lets G2 join without shards, and then proposes configuration 3, which moves shard 0 there. No controller
/// has begun that move.
fn propose_move_to_g2(groups: &mut Groups) {
    groups.execute(1, Change::Join(G2));
    groups.execute(2, Change::Move { shard: 1, to: G1 });
    assert_eq!(groups.change(3, Change::Move { shard: 0, to: G2 }), Some(Response::Accepted { number: 3 }));
}

#[test]
fn a_new_controller_finishes_what_the_last_one_began_and_other_shards_are_served_meanwhile() {
    for orders in 0..=3 {
        let mut groups = Groups::new();
        groups.append(G1, 1, "a");
        propose_move_to_g2(&mut groups);
        groups.run_controller(orders);
        let servers = [G1, G2].map(|group| groups.get(group, 0).is_some());
        assert_eq!(servers, [orders == 0, orders >= 2], "after {orders} orders");
        assert!(groups.get(G1, 1).is_some());
        groups.run_controller(usize::MAX);
        assert_eq!(groups.configurations().next, None, "after {orders} orders");
        assert_eq!([groups.get(G1, 0), groups.get(G2, 0)], [None, Some("a".into())]);
    }
}

#[test]
fn a_call_takes_effect_once_across_a_move_and_a_wrong_group_is_not_remembered() {
    let mut groups = Groups::new();
    assert!(groups.append(G1, 1, "a"));
    assert!(!groups.append(G2, 2, "b"));
    propose_move_to_g2(&mut groups);
    groups.run_controller(usize::MAX);
    assert!(groups.append(G2, 1, "a") && groups.append(G2, 2, "b"));
    assert_eq!(groups.get(G2, 0), Some("ab".into()));
}

#[test]
fn an_old_order_changes_nothing_even_when_the_shard_has_come_back() {
    let mut groups = Groups::new();
    propose_move_to_g2(&mut groups);
    let mut old = groups.run_controller(usize::MAX);
    groups.append(G2, 1, "a");
    old.extend(groups.execute(4, Change::Move { shard: 0, to: G1 }));
    groups.append(G1, 2, "b");
    let before = groups.0.clone();
    for (group, order) in &old {
        groups.obey(*group, order);
        assert_eq!(groups.0, before, "{order:?}");
    }
    assert_eq!(groups.get(G1, 0), Some("ab".into()));
}

#[test]
fn a_late_report_or_finish_does_not_count_for_a_later_change() {
    let mut groups = Groups::new();
    propose_move_to_g2(&mut groups);
    let all = groups.configurations().clone();
    let mut out = Orders::<Store>::default();
    let mut controller = Controller::begin(&all.current, all.next.as_ref().expect("a change"), &mut out);
    controller.on_report(G1, &Stamped { shard: 0, number: 1, body: Report::Deleted }, &mut out);
    assert!(!controller.is_done());
    groups.apply(GroupId::CONTROLLERS, Entry::Finish { number: 2 });
    assert_eq!(groups.configurations(), &all);
}

#[test]
fn a_change_that_makes_no_sense_is_denied_and_a_repeated_one_gets_its_first_answer() {
    let mut groups = Groups::new();
    let denials = [
        (Change::Leave(G1), Denial::LastGroup),
        (Change::Move { shard: 0, to: G1 }, Denial::AlreadyThere),
        (Change::Move { shard: 2, to: G1 }, Denial::NoSuchShard),
        (Change::Move { shard: 0, to: G2 }, Denial::NotJoined),
        (Change::Leave(G2), Denial::NotJoined),
        (Change::Join(G1), Denial::AlreadyJoined),
        (Change::Join(GroupId(0)), Denial::NoSuchGroup),
        (Change::Join(GroupId(4)), Denial::NoSuchGroup),
    ];
    for (number, (change, why)) in (1..).zip(denials) {
        assert_eq!(groups.change(number, change), Some(Response::Denied(why)), "{change}");
        assert_eq!(groups.configurations().next, None);
    }
    for _ in 0..2 {
        assert_eq!(groups.change(20, Change::Join(G2)), Some(Response::Accepted { number: 1 }));
    }
    assert_eq!(groups.change(21, Change::Join(GroupId(3))), Some(Response::Denied(Denial::ChangeUnderWay)));
    assert_eq!(groups.change(20, Change::Join(G2)), None);
}

/// Compares with every assignment of five shards to three groups.
#[test]
fn joins_and_leaves_balance_with_the_fewest_moves() {
    let all: Vec<Vec<GroupId>> = (0..3_u32.pow(5))
        .map(|n| (0..5).map(|shard| GroupId(1 + n / 3_u32.pow(shard) % 3)).collect())
        .collect();
    let is_balanced = |it: &Configuration| {
        let counts: Vec<usize> =
            it.groups.iter().map(|g| it.owners.iter().filter(|o| *o == g).count()).collect();
        counts.iter().sum::<usize>() == 5 && counts.iter().all(|a| counts.iter().all(|b| *a <= b + 1))
    };
    for (joined, change) in [(2, Change::Join(GroupId(3))), (3, Change::Leave(G1))] {
        for owners in all.iter().filter(|owners| owners.iter().all(|group| group.0 <= joined)) {
            let before = Configuration { owners: owners.clone(), ..Configuration::first(5, joined) };
            let after = before.after(change, 3).expect("the change makes sense");
            let others = all.iter().map(|owners| Configuration { owners: owners.clone(), ..after.clone() });
            let fewest = others.filter(is_balanced).map(|other| before.moves_to(&other).count()).min();
            assert!(is_balanced(&after), "{after:?}");
            assert_eq!(Some(before.moves_to(&after).count()), fewest, "{before:?} to {after:?}");
        }
    }
}

fn entry() -> impl Strategy<Value = Entry<Store>> {
    let small = || select(vec![0, 1, 2, 3, 70, u32::MAX]);
    let number = || select(vec![0, 1, 2, 3, u64::MAX]);
    (0..11, small(), small(), number(), vec(small(), 0..3)).prop_map(
        |(kind, shard, group, number, owners)| {
            let group = GroupId(group);
            let caller = caller(number);
            let order = |body| Entry::Order { controller: NodeId(1), order: Stamped { shard, number, body } };
            let owners: Vec<GroupId> = owners.into_iter().map(GroupId).collect();
            let first = Configuration { number, groups: owners.iter().skip(1).copied().collect(), owners };
            match kind {
                0 | 1 => Entry::Begin { group, first, groups: shard },
                2 => Entry::Call { caller, key: number, command: Command::Delete { key: number } },
                3 => order(Order::Freeze),
                4 => order(Order::Install(Arc::new(Replicated::default().image()))),
                5 => order(Order::Delete),
                6 => Entry::Change { caller, change: Change::Join(group) },
                7 => Entry::Change { caller, change: Change::Leave(group) },
                8 => Entry::Change { caller, change: Change::Move { shard, to: group } },
                9 => Entry::Query { caller },
                _ => Entry::Finish { number },
            }
        },
    )
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..Default::default() })]

    #[test]
    fn no_log_makes_a_machine_panic_and_a_snapshot_goes_on_alike(log in vec(entry(), 0..40)) {
        let mut machine = Machine::<Store>::default();
        for entry in &log {
            let mut copy = Machine::restore(&machine.snapshot());
            prop_assert_eq!(machine.apply(entry), copy.apply(entry));
        }
    }
}
