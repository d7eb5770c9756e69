//! Dynamo. The sections are those of DeCandia et al. 2007.
//!
//! By default N = 3 and R = W = 2. Tests address servers by their index in key 0's preference list, so 0 to 2
//! are its homes. They write siblings as a string, such as `"ab"`.
use insta::assert_snapshot;
use synod_protocol::{
    Answer, Caller, ClientId, Effect, Message as _, NodeId, Nodes, Observer, StepKind, by_hand,
};
use synod_quorum::CallId;
use synod_quorum::dynamo::{
    Config, Context, Dynamo, DynamoEvent, Refusal, Request, Response, Timer, Watch, Writer,
    invariants::{DELETED_STAYS_DELETED, Ledger, READS_ARE_FRESH, WRITES_HAVE_W_COPIES, disagreement},
};
use synod_vector_clock::VersionVector;

/// A cluster, with its servers in the order in which key 0 meets them: the homes come first.
struct Store {
    cluster: by_hand::Cluster<Dynamo<char>, Watch<char>>,
    ring: Vec<u32>,
    clients: u32,
}

fn config(servers: u32) -> Config {
    Config::new((1..=servers).map(NodeId))
}

impl Store {
    fn new(config: Config) -> Store {
        let ring: Vec<_> = config.ring().expect("it has servers").preference(0).map(|id| id.0).collect();
        Store { cluster: by_hand::Cluster::with(config, ring.len() as u32, |_| Ok(())), ring, clients: 0 }
    }

    /// The first home has put 'a', while all servers were up.
    fn with_a(config: Config) -> Store {
        let mut store = Store::new(config);
        assert!(store.put(0, Some('a'), None));
        store
    }

    /// Sends a new client's request to the server with this index, and fires its timeouts until the call is
    /// closed.
    fn call(&mut self, index: usize, request: Request<char>) -> Option<Answer<Response<char>>> {
        self.clients += 1;
        let caller = self.cluster.call(self.ring[index], self.clients, 1, request);
        self.finish(caller)
    }

    fn finish(&mut self, caller: Caller) -> Option<Answer<Response<char>>> {
        self.cluster.deliver();
        while self.cluster.is_armed(caller.via.0, Timer::Patience(caller.into())) {
            self.cluster.fire(caller.via.0, Timer::Patience(caller.into()));
            self.cluster.deliver();
        }
        self.cluster.answers_to(caller).last().copied().cloned()
    }

    /// Puts key 0, or deletes it if `value` is `None`, replacing the versions in `context`. Returns whether
    /// that was acknowledged.
    fn put(&mut self, index: usize, value: Option<char>, context: Option<Context>) -> bool {
        self.call(index, Request::Put { key: 0, value, context }) == Some(Answer::Done(Response::Written))
    }

    /// Reads key 0 through the server with this index. Returns the siblings, and the context for a later put.
    fn get(&mut self, index: usize) -> (String, Context) {
        match self.call(index, Request::Get { key: 0 }) {
            Some(Answer::Done(Response::Found { siblings, context })) => {
                (siblings.iter().map(|sibling| sibling.value).collect(), context)
            }
            other => panic!("the get ended with {other:?}"),
        }
    }

    /// Crashes and restarts servers, so that exactly those with these indices are up.
    fn run_only(&mut self, positions: &[usize]) {
        for (index, id) in self.ring.clone().into_iter().enumerate() {
            match (self.cluster.is_up(id), positions.contains(&index)) {
                (true, false) => self.cluster.crash(id),
                (false, true) => self.cluster.restart(id),
                _ => {}
            }
        }
    }

    /// The timer fires wherever it is armed, and all that follows arrives.
    fn fire_everywhere(&mut self, timer: Timer) {
        for id in self.ring.clone() {
            if self.cluster.is_up(id) && self.cluster.is_armed(id, timer) {
                self.cluster.fire(id, timer);
                self.cluster.deliver();
            }
        }
    }

    /// Returns the values of key 0 at each place, with `-` for a tombstone.
    fn stored(&self) -> Vec<String> {
        let of = |id: &u32| {
            self.cluster.node(*id).versions(0).values().map(|it| it.value.unwrap_or('-')).collect()
        };
        self.ring.iter().map(of).collect()
    }

    /// Returns a ledger of all events so far, in which the latest call is acknowledged.
    fn ledger(&self) -> Ledger {
        let mut ledger = Ledger::default();
        self.cluster.events().iter().for_each(|(_, event)| ledger.note(event));
        ledger.acknowledge(0, CallId { client: ClientId(self.clients), number: 1 });
        ledger
    }

    fn disagreement(&self) -> Option<String> {
        let nodes: Vec<_> = self.cluster.ids().map(|id| Some(self.cluster.node(id).clone())).collect();
        disagreement(Nodes::new(&nodes))
    }
}

const ALL: &[usize] = &[0, 1, 2, 3, 4];

/// §4.6
#[test]
fn a_put_succeeds_while_any_w_servers_are_up_and_a_strict_one_needs_w_homes() {
    for sloppy in [true, false] {
        for up in (1..32).map(|bits| Vec::from_iter((0..5).filter(|position| bits >> position & 1 == 1))) {
            let mut store = Store::new(Config { sloppy, ..config(5) });
            store.run_only(&up);
            let useful = up.iter().filter(|position| sloppy || **position < 3).count();
            assert_eq!(store.put(up[0], Some('a'), None), useful >= 2, "{up:?}");
        }
    }
}

/// §4.6: the quorums of the put and of the get do not touch, although R + W > N. Then the hints travel home.
#[test]
fn hints_go_home_and_until_then_a_get_may_be_stale() {
    let mut store = Store::new(config(5));
    store.run_only(&[0, 3, 4]);
    assert!(store.put(0, Some('a'), None));
    store.run_only(&[1, 2]);
    assert_eq!(store.get(1).0, "");
    store.run_only(ALL);
    assert_eq!(store.stored(), ["a", "", "", "a", "a"]);
    assert!(store.disagreement().is_some());
    store.fire_everywhere(Timer::HandOff);
    assert_eq!(store.stored(), ["a", "a", "a", "", ""]);
    assert_eq!(store.disagreement(), None);
}

#[test]
fn a_hint_stays_if_it_has_grown_since_the_home_took_it() {
    let mut store = Store::new(config(4));
    store.run_only(&[0, 1, 3]);
    assert!(store.put(0, Some('a'), None));
    store.run_only(ALL);
    store.cluster.fire(store.ring[3], Timer::HandOff);
    store.cluster.deliver_if(|it| it.message.kind() == "Handoff");
    let taken = std::mem::take(&mut store.cluster.network);
    store.run_only(&[0, 1, 3]);
    assert!(store.put(0, Some('b'), None));
    store.run_only(ALL);
    store.cluster.network = taken;
    assert_eq!(store.cluster.deliver(), 1);
    assert_eq!(store.stored(), ["ab", "ab", "a", "ab"]);
}

#[test]
fn a_server_that_is_no_home_points_to_one_that_is_up() {
    let mut store = Store::new(config(5));
    store.run_only(&[2, 4]);
    let answer = store.call(4, Request::Put { key: 0, value: Some('a'), context: None });
    assert_eq!(answer, Some(Answer::Elsewhere(Some(NodeId(store.ring[2])))));
}

/// §4.4
#[test]
fn concurrent_puts_are_siblings_until_one_that_has_read_both_replaces_them() {
    let mut store = Store::with_a(config(3));
    let (_, first) = store.get(1);
    assert!(store.put(0, Some('b'), Some(first.clone())) && store.put(0, Some('c'), Some(first)));
    let (values, both) = store.get(2);
    assert_eq!(values, "bc");
    assert!(store.put(1, Some('d'), Some(both)));
    assert_eq!(store.get(0).0, "d");
}

/// §4.4: an addition is never lost.
#[test]
fn a_delete_spares_a_put_that_it_has_not_seen() {
    let mut store = Store::with_a(config(3));
    let (_, context) = store.get(0);
    assert!(store.put(1, Some('b'), None) && store.put(2, None, Some(context)));
    store.fire_everywhere(Timer::Collect);
    assert_eq!(store.get(0).0, "b");
}

#[test]
fn a_put_that_is_tried_again_is_one_sibling() {
    let mut store = Store::new(config(3));
    let put = Request::Put { key: 0, value: Some('a'), context: None };
    // A retry at the same server makes no new version. One at another server does, but a get returns the two
    // as one sibling.
    for (index, versions) in [(0, "a"), (0, "a"), (1, "aa")] {
        store.run_only(&[]);
        store.run_only(ALL);
        let caller = store.cluster.call(store.ring[index], 99, 1, put.clone());
        assert_eq!(store.finish(caller), Some(Answer::Done(Response::Written)));
        assert_eq!(store.stored(), [versions; 3]);
        assert_eq!(store.get(2).0, "a");
    }
}

/// §5
#[test]
fn a_get_repairs_the_home_that_lagged() {
    let mut store = Store::new(config(3));
    store.run_only(&[0, 1]);
    assert!(store.put(0, Some('a'), None));
    store.run_only(ALL);
    assert_eq!(store.stored(), ["a", "a", ""]);
    assert_eq!(store.get(0).0, "a");
    assert_eq!(store.stored(), ["a"; 3]);
}

/// §4.7
#[test]
fn equal_servers_compare_one_hash_and_unequal_ones_walk_down_to_the_key() {
    let mut store = Store::new(Config { write_quorum: 1, ..config(2) });
    for key in 1..300 {
        store.call(0, Request::Put { key, value: Some('k'), context: None });
    }
    store.cluster.fire(store.ring[0], Timer::Compare);
    assert_eq!(store.cluster.deliver(), 1);
    store.run_only(&[0]);
    assert!(store.put(0, Some('a'), None));
    store.run_only(ALL);
    store.cluster.fire(store.ring[1], Timer::Compare);
    store.cluster.fire(store.ring[0], Timer::Compare);
    // Each of the two comparisons sends hashes for the root and for the three levels below it.
    assert_eq!(store.cluster.deliver_if(|it| it.message.kind() == "Hashes"), 2 * 4);
    store.cluster.deliver_if(|it| it.message.kind() == "Differ");
    assert_eq!(store.cluster.kinds_on_the_way(), [(store.ring[0], store.ring[1], "Repair")]);
    store.cluster.deliver();
    assert_eq!(store.disagreement(), None);
}

#[test]
fn a_server_on_a_new_disk_loses_no_put_and_gets_its_keys_back() {
    let mut store = Store::with_a(config(3));
    store.run_only(&[1, 2]);
    store.cluster.wipe(store.ring[0]);
    store.run_only(ALL);
    assert!(store.put(0, Some('b'), None));
    (0..2).for_each(|_| store.fire_everywhere(Timer::Compare));
    assert_eq!(store.stored(), ["ab"; 3]);
}

/// The homes have deleted a value of which the stand-in at place 3 still has a hint.
fn deleted_behind_a_hint() -> Store {
    let mut store = Store::new(config(4));
    store.run_only(&[0, 1, 3]);
    assert!(store.put(0, Some('a'), None));
    store.run_only(&[0, 1, 2]);
    let (_, context) = store.get(0);
    assert!(store.put(0, None, Some(context)));
    store
}

#[test]
fn a_tombstone_stays_until_the_hints_are_home() {
    let mut store = deleted_behind_a_hint();
    store.fire_everywhere(Timer::Collect);
    store.run_only(ALL);
    store.fire_everywhere(Timer::Collect);
    assert_eq!(store.stored(), ["-", "-", "-", "a"]);
    store.fire_everywhere(Timer::HandOff);
    store.fire_everywhere(Timer::Collect);
    assert!(store.cluster.ids().all(|id| store.cluster.disk(id).entries.is_empty()));
}

#[test]
fn a_late_message_does_not_bring_a_collected_value_back() {
    let mut store = deleted_behind_a_hint();
    store.run_only(ALL);
    store.cluster.fire(store.ring[3], Timer::HandOff);
    let late = store.cluster.network.clone();
    store.cluster.deliver();
    store.fire_everywhere(Timer::Collect);
    store.run_only(&[]);
    store.run_only(ALL);
    store.cluster.network = late;
    assert!(store.cluster.deliver() > 0);
    assert_eq!(store.stored(), [""; 4]);
}

#[test]
fn a_collected_key_can_be_put_again_with_an_old_context() {
    let mut store = Store::with_a(config(3));
    let (_, old) = store.get(0);
    assert!(store.put(0, None, Some(old.clone())));
    store.fire_everywhere(Timer::Collect);
    assert_eq!(store.stored(), [""; 3]);
    assert!(store.put(0, Some('b'), None) && store.put(0, Some('c'), Some(old)));
    assert_eq!(store.get(1).0, "bc");
}

/// Each round's first put carries the context from before the last collection.
#[test]
fn a_context_does_not_grow_with_the_number_of_collections() {
    let mut store = Store::new(config(3));
    let mut old = None;
    for _ in 0..10 {
        assert!((0..3).all(|position| store.put(position, Some('a'), old.clone())));
        let (values, context) = store.get(0);
        assert_eq!(values, "aaa");
        assert!(
            context.seen.iter().count() <= 2 * 3,
            "each home has its name and the one before: {context:?}"
        );
        assert!(store.put(0, None, Some(context.clone())));
        store.fire_everywhere(Timer::Collect);
        assert_eq!(store.stored(), [""; 3]);
        old = Some(context);
    }
}

/// A stand-in takes a new name while its earlier versions are alive.
#[test]
fn a_put_replaces_what_a_stand_in_wrote_under_an_earlier_name() {
    let mut store = Store::new(config(5));
    for value in ['a', 'b'] {
        store.run_only(&[3, 4]);
        assert!(store.put(3, Some(value), None));
        store.run_only(ALL);
        store.fire_everywhere(Timer::HandOff);
    }
    assert_eq!(store.stored(), ["ab", "ab", "ab", "", ""], "after a handoff, it writes under a new name");
    let (_, both) = store.get(0);
    store.run_only(&[3, 4]);
    assert!(store.put(3, Some('c'), Some(both)));
    store.run_only(ALL);
    store.fire_everywhere(Timer::HandOff);
    assert_eq!(store.stored(), ["c", "c", "c", "", ""]);
}

#[test]
fn a_context_that_no_get_of_the_key_gave_is_refused() {
    let mut store = Store::with_a(config(3));
    let (_, context) = store.get(0);
    let writer = Writer { server: NodeId(store.ring[0]), disk: 0, epoch: 1 };
    let future = Context { key: 0, seen: VersionVector::of([(writer.into(), 9)]).expect("a vector") };
    for (key, context, why) in
        [(1, context, Refusal::ContextOfAnotherKey), (0, future, Refusal::ContextFromTheFuture)]
    {
        let answer = store.call(0, Request::Put { key, value: Some('b'), context: Some(context) });
        assert_eq!(answer, Some(Answer::Done(Response::Refused(why))));
    }
    assert!(store.cluster.ids().all(|id| store.cluster.disk(id).entries.len() == 1));
    assert_eq!(store.stored(), ["a"; 3]);
}

#[test]
fn settings_that_make_no_sense_are_refused_and_quorums_need_not_meet() {
    let mut messages = Vec::new();
    for config in [
        config(0),
        Config::new([NodeId(1), NodeId(1)]),
        Config::new([NodeId(1 << 16)]),
        Config { points: 0, ..config(3) },
        Config { replicas: 4, ..config(3) },
        Config { read_quorum: 4, ..config(5) },
        Config { write_quorum: 0, ..config(5) },
        Config { tree_levels: 11, ..config(3) },
        Config { patience: Default::default(), ..config(3) },
    ] {
        messages.push(config.validate().unwrap_err().to_owned());
    }
    assert_snapshot!(messages.join("\n"), @"
    members: there is no server: name at least one
    members: the server at index 1 was named before: name it once, with a greater weight
    members has n65536: number the servers below 65536
    points: a server has no point on the ring: give each 1 or more
    replicas is 4: use 1 to 3
    read_quorum is 4: use 1 to 3
    write_quorum is 0: use 1 to 3
    tree_levels is 11: use 1 to 10
    patience is 0ns..0ns: it must begin above 0 and not end before that, as in 50ms..100ms
    ");
    let apart = Config { read_quorum: 1, ..config(3) };
    assert_eq!(apart.validate(), Ok(()));
    let fresh =
        [apart, config(3), config(5), Config { sloppy: false, ..config(5) }].map(|it| it.reads_are_fresh());
    assert_eq!(fresh, [false, true, false, true]);
}

/// §4.5
#[test]
fn the_ledger_sees_a_put_with_fewer_than_w_copies_before_any_disk_is_lost() {
    let store = Store::with_a(config(3));
    let mut ledger = store.ledger();
    let versions = store.cluster.node(1).versions(0);
    let stored = [(NodeId(1), &versions), (NodeId(2), &versions)];
    assert_eq!(ledger.check_key(0, &stored, 2), Ok(()));
    assert!(ledger.check_key(0, &stored[..1], 2).is_err_and(|it| it.property == WRITES_HAVE_W_COPIES));
    ledger.lose_disk();
    assert_eq!(ledger.check_key(0, &stored[..1], 2), Ok(()));
}

#[test]
fn the_ledger_sees_a_get_that_misses_an_acknowledged_delete() {
    let mut store = Store::with_a(config(3));
    let (_, before) = store.get(0);
    assert!(store.put(0, None, Some(before.clone())));
    let ledger = store.ledger();
    let get = CallId { client: ClientId(99), number: 1 };
    let due = ledger.due_deletes(0);
    assert_eq!(ledger.check_deletes(get, &due, &store.get(0).1), Ok(()));
    assert!(ledger.check_deletes(get, &due, &before).is_err_and(|it| it.property == READS_ARE_FRESH));
}

/// A home writes in the step of the request, and a stand-in when it has given up on the homes.
#[test]
fn the_watch_sees_a_delete_that_spares_what_its_client_had_read() {
    for up in [[0, 1], [3, 4]] {
        let mut store = Store::with_a(config(5));
        let (_, context) = store.get(0);
        store.run_only(&up);
        assert!(store.put(up[0], None, Some(context)));
        let mut watch = Watch::default();
        let found = store.cluster.steps.into_iter().try_for_each(|mut step| {
            if let StepKind::Handled { effects, .. } = &mut step.what {
                for effect in effects.to_mut() {
                    if let Effect::Event(DynamoEvent::Wrote { seen, .. }) = effect {
                        *seen = VersionVector::default();
                    }
                }
            }
            watch.observe(&step, Nodes::new(&[]))
        });
        assert_eq!(found.expect_err("the delete replaces nothing").property, DELETED_STAYS_DELETED);
    }
}
