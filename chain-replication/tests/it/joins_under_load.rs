//! A new tail joins although clients never pause (§3.5): the tests count the round trips and the resend
//! intervals that this takes.
use synod_chain_replication::{Answer, Timer};
use synod_kv::{Command, Output, Value};
use synod_protocol::weight;

use crate::cluster::{Cluster, Envelope, config, is, put};

/// n1 answers alone, n2 joins, and this many clients write to n1 in each round trip.
struct Load {
    cluster: Cluster,
    clients: u32,
    trips: u64,
}

impl Load {
    fn new(clients: u32) -> Load {
        let cluster = Cluster::admitting(config(2));
        assert_eq!(cluster.decided(), (3, vec![1], Some(2)));
        Load { cluster, clients, trips: 0 }
    }

    /// All clients write, and the messages in flight are delivered. The messages that this causes stay in
    /// flight.
    fn trip(&mut self) {
        self.trips += 1;
        for client in 1..=self.clients {
            self.cluster.call(1, client, self.trips, put(u64::from(client), 1));
        }
        for _ in 0..self.cluster.network.len() {
            self.cluster.deliver_one(|_| true);
        }
    }

    /// Runs one resend interval of n1: five round trips, and then its timer.
    fn interval(&mut self) {
        for _ in 0..5 {
            self.trip();
        }
        self.cluster.fire(1, Timer::Resend);
    }

    /// Runs until a message matches `lost`, and drops that message.
    fn lose(&mut self, lost: impl Fn(&Envelope) -> bool) {
        while !self.cluster.network.iter().any(&lost) {
            assert!(self.trips < 100, "no such message is sent");
            self.trip();
        }
        let position = self.cluster.network.iter().position(lost).expect("it is under way");
        self.cluster.network.remove(position);
    }

    fn has_joined(&self) -> bool {
        self.cluster.chain() == [1, 2]
    }
}

/// However many writes come in a round trip, and with no message lost, a few round trips are enough.
#[test]
fn a_new_tail_joins_however_many_write() {
    for clients in [0, 1, 8, 9, 60, 300] {
        let mut load = Load::new(clients);
        while !load.has_joined() {
            assert!(load.trips < 12, "{clients} clients keep n2 out");
            load.trip();
        }
        load.cluster.deliver();
        assert_eq!(load.cluster.answers.len() as u64, u64::from(clients) * load.trips, "all are answered");
    }
}

/// The master must hear that n2 has everything: n1 says so until it does.
#[test]
fn a_lost_joined_is_sent_again_while_writes_go_on() {
    let mut load = Load::new(8);
    load.lose(|envelope| is(envelope, 1, 3, "Joined"));
    for _ in 0..2 {
        assert!(!load.has_joined());
        load.interval();
    }
    load.trip();
    assert!(load.has_joined());
}

/// What n2 lacks is sent again, although n2 is heard all the time.
#[test]
fn a_lost_update_is_sent_again_while_writes_go_on() {
    let mut load = Load::new(60);
    load.lose(|envelope| is(envelope, 1, 2, "Update"));
    let lacked = load.cluster.node(2).last();
    for _ in 0..3 {
        load.interval();
    }
    assert!(load.cluster.node(2).last() > lacked, "n2 stands still at {lacked}");

    for _ in 0..2 {
        load.interval();
    }
    assert!(load.has_joined());
}

/// A joining server that does not answer costs the tail a bounded number of updates, and few copies of the
/// state.
#[test]
fn a_silent_joining_server_costs_the_tail_little() {
    let mut cluster = Cluster::admitting(config(2));
    cluster.deliver_kind(3, 1, "Configured");

    let mut states = 0;
    let mut sizes = [0, 0];
    for number in 1..=400 {
        // The value is not set, so the state stays small.
        let to = Value::Text("x".repeat(400_000));
        let caller = cluster.call(1, 1, number, Command::Cas { key: 7, from: Value::Number(1), to });
        assert_eq!(cluster.responses_to(caller), [Answer::Done(Output::Set(false))]);
        cluster.fire(1, Timer::Resend);

        // The weight counts each kept update, though not its shared command.
        let size = &mut sizes[usize::from(number > 200)];
        *size = weight(cluster.node(1)).max(*size);
        states += cluster.network.iter().filter(|envelope| is(envelope, 1, 2, "State")).count();
        cluster.drop_if(|_| true);
    }
    assert!(states < 20, "{states} copies in 400 intervals");
    assert!(sizes[1] < sizes[0] + sizes[0] / 20, "what n1 remembers grows: {sizes:?}");

    cluster.reconfigure(&[1, 2]);
    // The tail backs off, but resends the state at least once in 64 intervals.
    for _ in 0..64 {
        cluster.fire(1, Timer::Resend);
    }
    cluster.deliver();
    assert_eq!(cluster.chain(), [1, 2], "n2 answers at last");
}
