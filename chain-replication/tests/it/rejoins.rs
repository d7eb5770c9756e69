//! Servers that lose their disks come back as new ones (van Renesse & Schneider 2004, §3.5, after a failure
//! that leaves nothing).
//!
//! A server with an empty disk sends `Unnamed`, and the master replies with a disk number (`Named`). The
//! server then sends `Hello`, and takes no part until the master's `Welcome`. With the setting `rejoins`, a
//! server's first disk goes through this too.
use std::collections::VecDeque;

use synod_chain_replication::{Body, ChainMessage, Config, ConfigError, Epoch, RoleName, Timer};
use synod_kv::{Command, Output, Value};
use synod_protocol::{Answer, Caller, ClientId, Effect, Effects, Input, Message as _, Node as _, Time};

use crate::cluster::{Cluster, Envelope, Server, config, done, found, get, is, n, put};

fn with_rejoins(servers: u32) -> Cluster {
    Cluster::with(Config { rejoins: true, ..config(servers) })
}

fn loses_its_disk(cluster: &mut Cluster, id: u32) {
    cluster.crash(id);
    cluster.wipe(id);
    // The clock's reading at boot identifies the request for a disk number, so make it differ from the last
    // boot's.
    cluster.now = Time(cluster.now.0 + 1);
    cluster.restart(id);
}

/// The master hears all three servers for two detection intervals, which is enough for one of them to join.
fn let_join(cluster: &mut Cluster) {
    for _ in 0..2 {
        cluster.reconfigure(&[1, 2, 3]);
    }
}

/// Takes the messages that `kept` picks off the network, so that the test can deliver them later.
fn hold_back(cluster: &mut Cluster, kept: impl Fn(&Envelope) -> bool) -> Vec<Envelope> {
    cluster.network.extract_if(.., |envelope| kept(envelope)).collect()
}

fn deliver_late(cluster: &mut Cluster, envelopes: Vec<Envelope>) {
    cluster.network.extend(envelopes);
    cluster.deliver();
}

#[test]
fn an_empty_disk_is_nobodys_before_it_is_welcome() {
    let mut cluster = with_rejoins(3);
    assert_eq!(cluster.decided(), (1, vec![1, 2, 3], None), "the first disks are those of the first chain");
    loses_its_disk(&mut cluster, 2);
    assert_eq!(cluster.node(2).view().role, RoleName::Outside);
    let call = cluster.call(2, 1, 1, put(7, 1));
    let read = cluster.call(2, 2, 1, get(7));
    assert_eq!(cluster.kinds_on_the_way(), [(2, 4, "Unnamed")], "it passes nothing on");
    assert!(
        cluster.responses_to(call).iter().chain(&cluster.responses_to(read)).all(|answer| *answer != done())
    );
}

/// Readings of a clock from two lives of a node cannot be compared, so this also holds if both read 0.
#[test]
fn who_lost_its_disk_leaves_the_chain_and_is_given_the_state_whatever_the_clock_says() {
    for (lost, clock) in [(1, 0), (2, 0), (3, 0), (1, 1), (2, 1), (3, 1)] {
        let mut cluster = with_rejoins(3);
        assert_eq!(cluster.ask(1, 1, 1, put(7, 42)), [done()]);

        cluster.crash(lost);
        cluster.wipe(lost);
        cluster.now = Time(clock);
        cluster.restart(lost);
        cluster.deliver();
        let others: Vec<u32> = (1..=3).filter(|id| *id != lost).collect();
        assert_eq!(cluster.decided(), (2, others.clone(), None), "n{lost} has nothing of what was answered");

        let_join(&mut cluster);
        let anew: Vec<u32> = others.into_iter().chain([lost]).collect();
        assert_eq!(cluster.decided(), (4, anew, None), "n{lost} is the new tail");
        assert_eq!(cluster.value(lost, 7), Some(&Value::Number(42)));
        assert_eq!(cluster.ask(lost, 2, 1, get(7)), [found(42)]);
    }
}

/// A server with a new disk ignores messages that the master sent to it when it was in the chain with its old
/// disk.
#[test]
fn a_message_for_another_disk_makes_nobody_a_member() {
    let mut cluster = with_rejoins(2);
    assert_eq!(cluster.ask(1, 1, 1, put(7, 42)), [done()]);
    let first = cluster.node(2).configuration().clone();
    let disk = cluster.disk(2).disk.expect("it has a name");

    loses_its_disk(&mut cluster, 2);
    cluster.hand(3, 2, 1, Body::Named { clock: Time::ZERO, disk });
    assert_eq!(cluster.disk(2).disk, None, "that was for a life whose clock read otherwise");

    cluster.hand(3, 2, 1, Body::Welcome { disk, configuration: first.clone() });
    cluster.hand(3, 2, 1, Body::Configured(first));
    assert!(cluster.node(2).is_nobody());
    cluster.deliver();
    assert_eq!(cluster.node(2).view().role, RoleName::Outside);
    assert_eq!(cluster.decided(), (2, vec![1], None));
}

/// The old disk boots again, and gets all that the master sends to its replacement. As the tail, it would
/// answer reads from its old state.
#[test]
fn an_old_disk_learns_no_epoch_of_its_replacement() {
    for mut cluster in [with_rejoins(3), Cluster::new(3)] {
        let mut old = cluster.node(2).clone();
        loses_its_disk(&mut cluster, 2);
        for _ in 0..4 {
            cluster.detect(&[1, 2, 3]);
            for envelope in cluster.network.iter().filter(|envelope| envelope.to == n(2)) {
                old.on_message(envelope.from, &envelope.message, &mut Effects::default());
            }
            cluster.deliver();
        }
        assert_eq!(cluster.node(2).role(), RoleName::Tail);
        assert!(old.epoch() <= Epoch(2), "epoch 2 took n2 out, and the old disk is in {}", old.epoch());
    }
}

/// The `Unnamed` and `Hello` of a lost disk arrive again after the server has rejoined with a newer disk. It
/// stays in the chain.
#[test]
fn what_comes_late_of_a_lost_disk_costs_nobody_its_place() {
    let mut cluster = with_rejoins(3);
    loses_its_disk(&mut cluster, 2);
    let mut reply = hold_back(&mut cluster, |envelope| is(envelope, 2, 4, "Unnamed"));
    deliver_late(&mut cluster, reply.clone());
    let disk = cluster.disk(2).disk.expect("it has a name");
    let hello = ChainMessage { epoch: Epoch(0), body: Body::Hello { disk } };
    reply.push(Envelope { from: n(2), to: n(4), message: hello });

    loses_its_disk(&mut cluster, 2);
    cluster.deliver();
    assert!(cluster.disk(2).disk > Some(disk), "each disk has a name of its own");
    assert_eq!(cluster.ask(1, 1, 1, put(7, 42)), [done()]);
    let_join(&mut cluster);
    let rejoined = cluster.decided();
    assert_eq!(cluster.chain(), [1, 3, 2]);

    deliver_late(&mut cluster, reply);
    assert_eq!(cluster.decided(), rejoined);
    assert_eq!(cluster.ask(2, 2, 1, get(7)), [found(42)]);
}

/// The clock of a real node reads zero at every boot, so the message that named the lost disk fits the new
/// one as well.
#[test]
fn a_late_name_does_not_make_a_new_disk_the_lost_one() {
    for lost in [3, 2, 1] {
        let mut cluster = with_rejoins(3);
        assert_eq!(cluster.ask(1, 1, 1, put(7, 42)), [done()]);
        let disk = cluster.disk(lost).disk.expect("it has a name");
        cluster.crash(lost);
        cluster.wipe(lost);
        cluster.restart(lost);
        cluster.hand(4, lost, 1, Body::Named { clock: Time::ZERO, disk });
        cluster.deliver();
        assert_eq!(cluster.ask(1, 2, 1, get(7)), [found(42)]);
        assert!(!cluster.chain().contains(&lost), "n{lost} has nothing of what was answered");
    }
}

/// A name that was given and not used does not take the place of a disk that lives.
#[test]
fn a_name_is_asked_for_until_it_is_heard() {
    let mut cluster = with_rejoins(3);
    loses_its_disk(&mut cluster, 2);
    for kind in ["Unnamed", "Named", "Hello", "Welcome"] {
        cluster.deliver_if(|envelope| envelope.message.kind() != kind);
        assert!(cluster.node(2).is_nobody(), "{kind} was lost");
        cluster.drop_if(|_| true);
        cluster.fire(2, Timer::Heartbeat);
    }
    cluster.deliver();
    assert_eq!(cluster.node(2).view().role, RoleName::Outside);
    assert_eq!(cluster.decided(), (2, vec![1, 3], None), "it lost its place once");
}

/// The tail has what the middle had and lost: the update is answered, and not lost.
#[test]
fn what_the_tail_has_is_answered_although_others_lost_it() {
    let mut cluster = with_rejoins(3);
    let call = cluster.call(1, 1, 1, put(7, 42));
    cluster.deliver_kind(1, 2, "Update");
    loses_its_disk(&mut cluster, 2);
    cluster.deliver_kind(2, 3, "Update");
    assert_eq!(cluster.responses_to(call), [done()]);
    cluster.deliver();
    let_join(&mut cluster);
    assert_eq!(cluster.chain(), [1, 3, 2]);
    assert_eq!(cluster.ask(1, 2, 1, get(7)), [found(42)]);
}

/// The last server that has everything cannot be replaced, not even by itself with a new disk.
#[test]
fn who_lost_everything_is_not_welcome() {
    let mut cluster = with_rejoins(1);
    assert_eq!(cluster.ask(1, 1, 1, put(7, 42)), [done()]);
    loses_its_disk(&mut cluster, 1);
    cluster.deliver();
    assert!(cluster.node(1).is_nobody());
    assert_eq!(cluster.decided(), (1, vec![1], None));
    let caller = cluster.call(1, 2, 1, get(7));
    cluster.deliver();
    assert!(cluster.responses_to(caller).iter().all(|answer| *answer != found(42)));
}

#[test]
fn a_master_that_is_a_server_cannot_tell_who_lost_its_disk() {
    let config = Config { rejoins: true, ..Config::new([n(1)], n(1)) };
    assert_eq!(config.validate(), Err(ConfigError::MasterForgets));
}

#[test]
fn a_replaced_disk_joins_anew_without_the_setting() {
    for lost in [3, 2, 1] {
        let mut cluster = Cluster::new(3);
        assert_eq!(cluster.ask(1, 1, 1, put(7, 42)), [done()]);
        loses_its_disk(&mut cluster, lost);
        assert_eq!(cluster.ask(lost, 2, 1, get(7)), [Answer::Elsewhere(None)]);
        cluster.fire(lost, Timer::Heartbeat);
        cluster.deliver();
        assert!(!cluster.chain().contains(&lost) && !cluster.node(lost).is_whole());
        let_join(&mut cluster);
        assert_eq!(cluster.chain().last(), Some(&lost));
        assert_eq!(cluster.ask(lost, 2, 2, get(7)), [found(42)]);
    }
}

/// The second cluster has one node, which is its own master.
#[test]
fn a_lone_server_does_not_answer_from_a_replaced_disk() {
    for config in [config(1), Config::new([n(1)], n(1))] {
        let mut cluster = Cluster::with(config);
        assert_eq!(cluster.ask(1, 1, 1, put(7, 42)), [done()]);
        loses_its_disk(&mut cluster, 1);
        for _ in 0..3 {
            cluster.reconfigure(&[1]);
        }
        assert_eq!(cluster.ask(1, 2, 1, get(7)), [Answer::Elsewhere(None)]);
    }
}

#[test]
fn a_lone_server_gets_in_if_its_lost_disk_was_never_welcomed() {
    let config = Config { rejoins: true, ..config(1) };
    let mut cluster = Rebooted::default();
    cluster.boot(1, &config, 1);
    cluster.boot(2, &config, 0);
    cluster.settle();
    assert_eq!(cluster.ask(1, 1, put(7, 42)), [done()]);
}

#[test]
fn a_master_with_a_replaced_disk_confirms_nothing() {
    for rejoins in [false, true] {
        let mut cluster = Cluster::with(Config { rejoins, ..config(3) });
        cluster.isolate(3);
        for _ in 0..2 {
            cluster.reconfigure(&[1, 2]);
        }
        assert_eq!(cluster.ask(1, 1, 1, put(7, 42)), [done()]);
        cluster.heal();
        assert!(cluster.node(3).is_tail_of_serving(), "n3 has not heard that it is out");

        for number in 1..=2 {
            cluster.crash(4);
            if number == 1 {
                cluster.wipe(4);
            }
            cluster.restart(4);
            assert_eq!(cluster.ask(3, 2, number, get(7)), []);
            let_join(&mut cluster);
            assert_eq!(cluster.decided(), (0, vec![], None));
        }
        assert_eq!(cluster.ask(1, 1, 2, put(7, 43)), [done()], "updates need no master");
    }
}

/// The cluster ran without `rejoins`, so its master knows no disk.
#[test]
fn a_second_disk_is_not_taken_for_a_first_one() {
    let mut cluster = Rebooted::after_a_write(3, &[1, 2, 3]);
    cluster.boot(3, &Config { rejoins: true, ..config(3) }, 1);
    cluster.deliver();
    assert_eq!(cluster.ask(3, 1, get(7)), [Answer::Elsewhere(None)]);
    cluster.settle();
    assert!(cluster.nodes[2].is_tail_of_serving());
    assert_eq!(cluster.ask(3, 2, get(7)), [found(42)]);

    let mut lone = Rebooted::after_a_write(1, &[1]);
    lone.boot(1, &Config { rejoins: true, ..config(1) }, 1);
    lone.settle();
    assert_eq!(lone.ask(1, 1, get(7)), [Answer::Elsewhere(None)]);
}

/// In the first epoch no server has a configuration on its disk. In the last case two have one, and n3 was
/// taken out.
#[test]
fn a_cluster_goes_on_when_the_setting_is_turned_on() {
    for (servers, alive) in [(1, &[1][..]), (3, &[1, 2, 3]), (3, &[1, 2])] {
        let mut cluster = Rebooted::after_a_write(servers, alive);
        cluster.settle();
        assert!(cluster.nodes.iter().all(Server::is_whole));
        assert_eq!(cluster.ask(servers, 1, get(7)), [found(42)]);
        assert_eq!(cluster.ask(1, 2, put(7, 43)), [done()]);
    }
}

/// The tail alone has everything, so its new disk cannot end the epoch until its `Joined` has arrived.
#[test]
fn a_late_joined_of_a_lost_disk_still_counts() {
    let mut cluster = with_rejoins(2);
    assert_eq!(cluster.ask(1, 1, 1, put(7, 42)), [done()]);
    loses_its_disk(&mut cluster, 2);
    cluster.deliver();

    cluster.detect(&[1, 2]);
    cluster.deliver_if(|envelope| envelope.message.kind() != "Joined");
    let joined = hold_back(&mut cluster, |_| true);

    loses_its_disk(&mut cluster, 1);
    cluster.deliver();
    assert_eq!(cluster.decided(), (3, vec![1], Some(2)));

    deliver_late(&mut cluster, joined);
    cluster.fire(1, Timer::Heartbeat);
    cluster.deliver();
    assert_eq!(cluster.decided(), (5, vec![2], None));
    assert_eq!(cluster.ask(2, 2, 1, get(7)), [found(42)]);
}

#[test]
fn a_late_state_replaces_nothing() {
    let mut cluster = with_rejoins(2);
    loses_its_disk(&mut cluster, 2);
    cluster.deliver();
    cluster.detect(&[1, 2]);
    cluster.deliver_if(|envelope| envelope.message.kind() != "State");
    let state = hold_back(&mut cluster, |_| true);
    cluster.network.extend(state.clone());

    cluster.call(1, 1, 1, put(7, 42));
    cluster.deliver_if(|envelope| envelope.message.kind() != "Joined");
    cluster.drop_if(|_| true);
    deliver_late(&mut cluster, state.clone());
    assert_eq!((cluster.node(2).role(), cluster.node(2).last().0), (RoleName::Joining, 1));

    loses_its_disk(&mut cluster, 2);
    cluster.deliver();
    cluster.detect(&[1, 2]);
    cluster.deliver_if(|envelope| envelope.message.kind() != "State");
    cluster.drop_if(|_| true);
    deliver_late(&mut cluster, state);
    assert_eq!((cluster.node(2).role(), cluster.disk(2).copied_in), (RoleName::Joining, Epoch(0)));
}

/// Nodes that each boot with settings of their own, which those of a [`Cluster`] cannot. The last one is the
/// master.
#[derive(Default)]
struct Rebooted {
    nodes: Vec<Server>,
    network: VecDeque<Envelope>,
    answers: Vec<Answer<Output>>,
}

impl Rebooted {
    /// A cluster without `rejoins` keeps the servers `alive` and answers a write. Then all its nodes boot
    /// with `rejoins`, and their first messages are lost.
    fn after_a_write(servers: u32, alive: &[u32]) -> Rebooted {
        let mut old = Cluster::new(servers);
        for id in (1..=servers).filter(|id| !alive.contains(id)) {
            old.isolate(id);
        }
        old.reconfigure(alive);
        assert_eq!(old.ask(1, 1, 1, put(7, 42)), [done()]);

        let config = Config { rejoins: true, ..config(servers) };
        let boot = |id| Effects::default().boot(Time::ZERO, n(id), &config, old.disk(id).clone());
        Rebooted { nodes: old.ids().map(boot).collect(), ..Rebooted::default() }
    }

    /// Boots a node from an empty disk, after `replaced` others.
    fn boot(&mut self, id: u32, config: &Config, replaced: u64) {
        let mut out = Effects::default();
        out.set_disk(replaced);
        self.nodes.retain(|node| node.id() != n(id));
        self.nodes.insert(id as usize - 1, out.boot(Time::ZERO, n(id), config, Default::default()));
        self.take(id, &out);
    }

    fn take(&mut self, id: u32, out: &Effects<Server>) {
        for effect in out.as_slice() {
            match effect {
                Effect::Send(to, message) => {
                    self.network.push_back(Envelope { from: n(id), to: *to, message: message.clone() });
                }
                Effect::Reply(_, answer) => self.answers.push(answer.clone()),
                _ => {}
            }
        }
    }

    fn step(&mut self, id: u32, input: &Input<Server>) {
        let mut out = Effects::default();
        out.step(Time::ZERO, &mut self.nodes[id as usize - 1], input);
        self.take(id, &out);
    }

    fn deliver(&mut self) {
        while let Some(Envelope { from, to, message }) = self.network.pop_front() {
            self.step(to.0, &Input::Message(from, message));
        }
    }

    /// Lets enough detection intervals pass for a server to leave the chain and join it again.
    fn settle(&mut self) {
        let master = self.nodes.len() as u32;
        for _ in 0..5 {
            for id in 1..master {
                self.step(id, &Input::Timer(Timer::Heartbeat));
            }
            self.deliver();
            self.step(master, &Input::Timer(Timer::Detect));
            self.deliver();
        }
    }

    fn ask(&mut self, via: u32, number: u64, command: Command) -> Vec<Answer<Output>> {
        self.step(via, &Input::Request(Caller { client: ClientId(2), number, via: n(via) }, command));
        self.deliver();
        std::mem::take(&mut self.answers)
    }
}
