//! A cluster under stateright's own checker and Explorer.
use std::{
    io::{Read, Write},
    net::{SocketAddr, TcpListener, TcpStream},
    thread,
    time::Duration,
};

use synod::prelude::{Algorithm, Budget, ModelCheck, NodeId, Opening, Scope};
use synod::stateright::{Checker, Model};
use synod_lab::explore::{Limits, explore_with_invariants};

use crate::{
    Ask, Register,
    toy::{self, STALE, Toy},
};

#[test]
fn stateright_checks_the_register() {
    let clients = vec![vec![Ask::Put(7)], vec![Ask::Get]];
    let model = synod::model::<Register>("requests=2", clients);
    let checker = model.checker().target_state_count(1_000_000).spawn_dfs().join();
    assert!(checker.state_count() < 1_000_000, "the search is incomplete");
    checker.assert_properties();
    let own = explore_with_invariants::<Register>(checker.model().scope().clone(), Limits::default());
    assert_eq!(checker.unique_state_count() as u64, own.expect("Synod's search runs").counts.unique);
}

#[test]
fn stateright_searches_on_from_an_opening() {
    let budget = Budget { crashes: 1, timers: 1, requests: 1, ..Budget::default() };
    let mut scope = Scope::new("written", "a put has returned", 3, Register::config(3), budget);
    scope.opening = vec![Opening::Call(0, NodeId(1)), Opening::Settle];
    let check = ModelCheck::<Register>::of_scope(scope).client([Ask::Put(7)]).client([Ask::Get]);

    let check = check.always("The Put Has Returned", |cluster| cluster.calls()[0].returned.is_some());
    assert_eq!(check.with_stateright().run(), Ok(None));
}

#[test]
fn stateright_finds_a_stale_read() {
    let clients = vec![vec![toy::Ask::Put(7)], vec![toy::Ask::Get]];
    let checker = synod::model::<Toy<STALE>>("requests=2", clients).checker().spawn_bfs().join();
    checker.assert_any_discovery("Linearizability");
}

#[test]
#[should_panic = "add requests=1"]
fn a_model_in_which_no_client_calls_is_refused() {
    synod::model::<Register>("crashes=1", vec![vec![Ask::Get]]);
}

fn serve_explorer(address: SocketAddr) {
    synod::model::<Register>("crashes=1,requests=1", vec![vec![Ask::Put(7)]]).checker().serve(address);
}

#[test]
fn the_explorer_serves_the_properties_of_the_register() {
    let address = TcpListener::bind("127.0.0.1:0").and_then(|it| it.local_addr()).expect("a port is free");
    // The Explorer ends with the process.
    thread::spawn(move || serve_explorer(address));
    let connect = |_| {
        thread::park_timeout(Duration::from_millis(20));
        TcpStream::connect(address).ok()
    };
    let mut socket = (0..3_000).find_map(connect).expect("the Explorer listens");
    socket.set_read_timeout(Some(Duration::from_secs(60))).expect("the timeout is not zero");
    socket.write_all(b"GET /.status HTTP/1.0\r\n\r\n").expect("the request is sent");
    let mut status = String::new();
    socket.read_to_string(&mut status).expect("the Explorer answers");
    assert!(status.contains("\"Linearizability\""), "{status}");
}
