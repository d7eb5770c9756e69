//! Tests of the ABD atomic register (Attiya, Bar-Noy and Dolev 1995).
//!
//! Each client writes through one server: with three servers, clients 1 and 4 use n1.
use insta::assert_snapshot;
use synod_protocol::{
    Answer, Caller, ClientId, Message as _, NodeId,
    by_hand::{self, Envelope},
};
use synod_quorum::{
    CallId,
    abd::{Abd, AbdMessage, Config, Request, Tag, Timer, Watch},
};

type Cluster = by_hand::Cluster<Abd<char>, Watch>;

const READ: Request<char> = Request::Read { key: 0 };

fn write(value: char) -> Request<char> {
    Request::Write { key: 0, value }
}

fn config(servers: u32) -> Config {
    Config::new((1..=servers).map(NodeId))
}

fn cluster(servers: u32) -> Cluster {
    Cluster::with(config(servers), servers, |_| Ok(()))
}

/// Delivers what these servers send each other.
fn deliver_among(cluster: &mut Cluster, servers: &[u32]) {
    cluster.deliver_if(|it| servers.contains(&it.from.0) && servers.contains(&it.to.0));
}

fn is_of_query(envelope: &Envelope<AbdMessage<char>>) -> bool {
    ["Query", "Value"].contains(&envelope.message.kind())
}

/// The first of these servers runs a read of a new client, and hears only the others of them.
fn read(cluster: &mut Cluster, servers: &[u32]) -> Option<char> {
    let caller = cluster.call(servers[0], 100 + cluster.answers.len() as u32, 1, READ);
    deliver_among(cluster, servers);
    answer(cluster, caller).expect("a quorum has answered")
}

/// Returns `None` if the call has no result yet, and `Some(None)` if it read an empty register.
fn answer(cluster: &Cluster, caller: Caller) -> Option<Option<char>> {
    cluster.answers_to(caller).into_iter().find_map(|answer| match answer {
        Answer::Done(value) => Some(*value),
        Answer::Elsewhere(_) => None,
    })
}

/// A write whose value has reached no server but n1.
fn half_written() -> Cluster {
    let mut cluster = cluster(3);
    cluster.call(1, 1, 1, write('a'));
    cluster.deliver_if(is_of_query);
    cluster.drop_if(|_| true);
    cluster
}

#[test]
fn calls_return_while_fewer_than_half_of_the_servers_are_down() {
    for (servers, down) in [(1, 0), (3, 1), (3, 2), (4, 1), (4, 2), (5, 2), (5, 3)] {
        let mut cluster = cluster(servers);
        (0..down).for_each(|nth| cluster.crash(servers - nth));
        let written = cluster.call(1, 1, 1, write('a'));
        cluster.deliver();
        let read = cluster.call(1, 2, 1, READ);
        cluster.deliver();
        let expected_answer = (2 * down < servers).then_some(Some('a'));
        assert_eq!(
            [answer(&cluster, written), answer(&cluster, read)],
            [expected_answer; 2],
            "{down} of {servers}"
        );
    }
}

#[test]
fn a_call_takes_two_round_trips_and_fewer_than_4n_messages() {
    for request in [READ, write('a')] {
        let mut cluster = cluster(5);
        let caller = cluster.call(1, 1, 1, request);
        let mut messages = 0;
        for kind in ["Query", "Value", "Store", "Stored"] {
            assert_eq!(answer(&cluster, caller), None);
            messages += cluster.deliver_if(|it| it.message.kind() == kind);
        }
        assert!(answer(&cluster, caller).is_some() && cluster.network.is_empty());
        assert_eq!(messages, 4 * (5 - 1));
    }
}

#[test]
fn a_read_writes_back_so_that_no_later_read_is_older() {
    assert_eq!(read(&mut half_written(), &[3, 2]), None);
    let mut cluster = half_written();
    assert_eq!(read(&mut cluster, &[2, 1]), Some('a'));
    assert_eq!(read(&mut cluster, &[3, 2]), Some('a'));
}

#[test]
fn the_server_of_a_read_keeps_a_write_that_overtook_it() {
    let mut cluster = cluster(3);
    let slow = cluster.call(2, 2, 1, READ);
    cluster.drop_if(|it| it.to == NodeId(1));
    cluster.deliver_link(2, 3);
    cluster.call(1, 1, 1, write('a'));
    deliver_among(&mut cluster, &[1, 2]);
    deliver_among(&mut cluster, &[2, 3]);
    assert_eq!(answer(&cluster, slow), Some(None));
    assert_eq!(read(&mut cluster, &[3, 2]), Some('a'));
}

#[test]
fn two_writes_at_one_server_get_two_tags() {
    let mut cluster = cluster(3);
    cluster.call(1, 4, 1, write('b'));
    cluster.call(1, 1, 1, write('a'));
    cluster.deliver();
    assert!((1..=3).all(|id| cluster.node(id).copy(0).tag == Tag { number: 1, client: ClientId(4) }));
    assert_eq!(read(&mut cluster, &[2, 3]), Some('b'));
}

/// With a second tag, readers would see a, b, a.
#[test]
fn a_write_that_is_tried_again_keeps_its_tag() {
    let mut cluster = half_written();
    assert_eq!(read(&mut cluster, &[2, 1]), Some('a'));
    cluster.crash(1);
    cluster.call(2, 2, 1, write('b'));
    cluster.deliver();
    let elsewhere = cluster.call(2, 1, 1, write('a'));
    assert_eq!(cluster.answers_to(elsewhere), [&Answer::Elsewhere(Some(NodeId(1)))]);
    cluster.restart(1);
    let again = cluster.call(1, 1, 1, write('a'));
    cluster.deliver();
    assert_eq!(answer(&cluster, again), Some(Some('a')));
    assert_eq!(read(&mut cluster, &[1, 3]), Some('b'));
}

#[test]
fn an_acknowledgement_of_another_tag_does_not_count() {
    let mut cluster = half_written();
    let call = CallId { client: ClientId(1), number: 1 };
    cluster.hand(2, 1, AbdMessage::Stored { call, key: 0, tag: Tag { number: 0, client: ClientId(0) } });
    assert!(cluster.answers.is_empty());
    cluster.fire(1, Timer::Again(ClientId(1)));
    cluster.deliver();
    assert_eq!(cluster.answers.len(), 1);
}

#[test]
fn a_read_quorum_of_one_is_enough_if_all_must_store() {
    let mut cluster = Cluster::with(Config { read_quorum: 1, write_quorum: 3, ..config(3) }, 3, |_| Ok(()));
    let written = cluster.call(1, 1, 1, write('a'));
    assert_eq!(cluster.kinds_on_the_way().iter().filter(|(.., kind)| *kind == "Store").count(), 2);
    deliver_among(&mut cluster, &[1, 2]);
    assert_eq!(answer(&cluster, written), None);
    cluster.deliver();
    assert_eq!(read(&mut cluster, &[3, 1, 2]), Some('a'));
}

#[test]
fn settings_that_are_not_safe_are_refused() {
    let twice = vec![NodeId(1), NodeId(1), NodeId(2)];
    let mut messages = Vec::new();
    for config in [
        Config { read_quorum: 2, write_quorum: 2, ..config(4) },
        Config { read_quorum: 0, ..config(3) },
        Config { write_quorum: usize::MAX, ..config(3) },
        Config { members: twice, ..config(3) },
        Config { retry: Default::default(), ..config(3) },
        config(0),
    ] {
        messages.push(config.validate().unwrap_err().to_owned());
    }
    assert_snapshot!(messages.join("\n"), @"
    a read quorum of 2 and a write quorum of 2 need not intersect: together they must be more than 4
    read_quorum is 0: use 1 to 3
    write_quorum is 18446744073709551615: use 1 to 3
    members must name at least one server, and each once
    retry is 0ns..0ns: it must begin above 0 and not end before that, as in 50ms..100ms
    members must name at least one server, and each once
    ");
}

/// No later call is needed to show the mistake.
#[test]
#[should_panic(expected = "A Quorum Has Each Answer violated: c1#1 is answered with the tag 1.c1")]
fn the_watch_sees_an_answer_that_no_quorum_has() {
    let call = CallId { client: ClientId(1), number: 1 };
    let tag = Tag { number: 1, client: ClientId(1) };
    half_written().hand(2, 1, AbdMessage::Stored { call, key: 0, tag });
}
