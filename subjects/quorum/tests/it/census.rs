//! Tests of Dynamo's tombstone collection with delayed messages. All three servers replicate the key, and the
//! invariant monitor (`Watch`) fails a test if a deleted value comes back.
//!
//! `Timer::Collect` starts a census in a new numbered era. The server sends `Census` to all, and each answers
//! `Dead` with the keys that have had no value there in this era. If all agree, it sends `Forget`, which
//! drops the tombstones. `Timer::Compare` starts anti-entropy.
use synod_protocol::{
    Answer, Message as _, NodeId,
    by_hand::{Cluster, Envelope},
};
use synod_quorum::dynamo::{Body, Config, Context, Dynamo, DynamoMessage, Request, Response, Timer, Watch};

type Servers = Cluster<Dynamo<char>, Watch<char>>;
type Late = Vec<Envelope<DynamoMessage<char>>>;

/// Reads key 0 through server `via`. Returns its concurrent values, one character each, and the context for a
/// later put.
fn get(cluster: &mut Servers, via: u32) -> (String, Context) {
    let call = cluster.call(via, cluster.answers.len() as u32 + 1, 1, Request::Get { key: 0 });
    cluster.deliver();
    let [Answer::Done(Response::Found { siblings, context })] = cluster.answers_to(call)[..] else {
        panic!("the get has no answer")
    };
    (siblings.iter().map(|sibling| sibling.value).collect(), context.clone())
}

/// Starts a put of key 0 at server `via`, or a delete if `value` is `None`. It replaces the versions in
/// `context`.
fn put(cluster: &mut Servers, via: u32, value: Option<char>, context: Option<Context>) {
    cluster.call(via, cluster.answers.len() as u32 + 1, 1, Request::Put { key: 0, value, context });
}

fn take_from_network(cluster: &mut Servers, kind: &str) -> Late {
    cluster.network.extract_if(.., |it| it.message.kind() == kind).collect()
}

/// All servers have a tombstone, and n1 has begun a census in era 1.
fn with_census_begun() -> Servers {
    let mut cluster = Servers::with(Config::new((1..=3).map(NodeId)), 3, |_| Ok(()));
    put(&mut cluster, 1, None, None);
    cluster.deliver();
    cluster.fire(1, Timer::Collect);
    cluster
}

/// 'b' is put at n2 and n3, and deleted through n1, which then begins a census and gets the late answers. n3
/// misses the delete.
fn check_deleted_stays_deleted(mut cluster: Servers, late: Late) {
    cluster.isolate(1);
    put(&mut cluster, 2, Some('b'), None);
    cluster.deliver();
    let (values, context) = get(&mut cluster, 2);
    assert_eq!(values, "b");
    put(&mut cluster, 1, None, Some(context));
    cluster.deliver();
    cluster.heal();
    cluster.fire(1, Timer::Collect);
    cluster.network.splice(..0, late);
    cluster.deliver_if(|it| it.to != NodeId(3));
    cluster.network.clear();
    for id in [1, 2, 3, 1, 2, 3] {
        cluster.fire(id, Timer::Compare);
        cluster.deliver();
    }
    assert_eq!(get(&mut cluster, 1).0, "");
}

#[test]
fn the_answer_to_a_late_census_does_not_count_for_a_later_one() {
    // The census ends, but its Forgets are lost, and copies of its questions are slow.
    let mut cluster = with_census_begun();
    let questions = cluster.network.clone();
    cluster.deliver_if(|it| it.message.kind() != "Forget");
    cluster.network.clear();
    // n2 begins era 2, of which n1 hears nothing. Then the old questions arrive.
    cluster.fire(2, Timer::Collect);
    cluster.deliver_if(|it| it.to != NodeId(1));
    cluster.network = questions;
    cluster.deliver_if(|it| it.to != NodeId(1));
    let answers = take_from_network(&mut cluster, "Dead");
    check_deleted_stays_deleted(cluster, answers);
}

#[test]
fn an_answer_does_not_count_after_the_server_that_asked_has_crashed_or_lost_its_disk() {
    for loses_disk in [false, true] {
        let mut cluster = with_census_begun();
        cluster.deliver_if(|it| it.message.kind() == "Census");
        let answers = take_from_network(&mut cluster, "Dead");
        assert_eq!(answers.len(), 3);
        cluster.crash(1);
        if loses_disk {
            cluster.wipe(1);
        }
        cluster.restart(1);
        check_deleted_stays_deleted(cluster, answers);
    }
}

/// A server that has lost its disk cannot know whether it has sent a value in this era, so it must not
/// declare the key dead.
#[test]
fn a_server_on_a_new_disk_answers_no_census() {
    let mut cluster = with_census_begun();
    cluster.crash(3);
    cluster.wipe(3);
    cluster.restart(3);
    cluster.deliver_if(|it| it.message.kind() == "Census");
    assert_eq!(cluster.kinds_on_the_way(), [(1, 1, "Dead"), (2, 1, "Dead")]);
}

#[test]
fn two_servers_that_begin_the_same_era_both_end_their_census() {
    let mut cluster = with_census_begun();
    cluster.fire(2, Timer::Collect);
    cluster.deliver_if(|it| it.message.kind() != "Forget");
    assert_eq!(take_from_network(&mut cluster, "Forget").len(), 2 * 3);
    assert!(cluster.ids().all(|id| cluster.disk(id).era == 1));
}

#[test]
#[should_panic(expected = "Deleted Stays Deleted violated: n2 has the value")]
fn the_watch_sees_a_wrong_census_before_any_tombstone_is_forgotten() {
    let mut cluster = Servers::with(Config::new((1..=3).map(NodeId)), 3, |_| Ok(()));
    put(&mut cluster, 1, Some('a'), None);
    cluster.deliver();
    let (_, context) = get(&mut cluster, 1);
    put(&mut cluster, 1, None, Some(context));
    cluster.fire(1, Timer::Collect);
    for from in 1..=3 {
        cluster.hand(from, 1, DynamoMessage { era: 1, body: Body::Dead([0].into()) });
    }
}
