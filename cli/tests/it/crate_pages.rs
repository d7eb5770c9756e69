//! The READMEs of the six main crates begin alike, and the commands in their first table work.
use std::{fs, sync::Arc, thread};

use crate::{folder, pages::read, stderr, stdout, synod};

/// Each of these is on the page of every algorithm, in this order.
const USES: [&str; 5] = ["synod sweep ", "--engine dfs", "synod spec ", "--otlp ", "synod lab start "];

const ALGORITHMS: [&str; 5] = ["raft", "paxos", "atomic-commit", "chain-replication", "crdt"];

/// The checker has no nodes, and so no spans.
const CHECKER: &str = "linearizability";

const JAEGER: &str = "http://127.0.0.1:4317";

#[test]
fn the_pages_begin_with_an_example_and_a_command_for_each_use() {
    for name in ALGORITHMS.into_iter().chain([CHECKER]) {
        let page = introduction(name);
        assert!(page.contains(&format!("cargo add synod-{name} --path CHECKOUT/{name}")), "{name}");
        assert!(page.contains("\nfn main() "), "the example of {name} cannot be pasted");
        assert!(page.contains(&format!("](../tla/{name}/")), "{name} does not link its spec");
    }

    for name in ALGORITHMS {
        let commands = commands(name);
        assert_eq!(commands.len(), USES.len(), "{name}: {commands:?}");
        for (command, part) in commands.iter().zip(USES) {
            assert!(command.contains(part), "{name}: `{command}` lacks `{part}`");
        }
    }
}

#[test]
fn the_first_command_of_a_family_tests_it_and_the_page_links_its_examples() {
    for name in ALGORITHMS.into_iter().chain(["mapreduce"]) {
        let command = first_command(name);
        assert!(command.starts_with(&format!("cargo test -p synod-{name} -p synod-{name}-lab")), "{command}");

        for example in ["faults", "stateright", "spec", "traces"] {
            assert!(
                introduction(name).contains(&format!("](lab/tests/it/{example}.rs)")),
                "{name}: {example}"
            );
        }
    }

    for name in [CHECKER, "vector-clock"] {
        let command = first_command(name).replace('"', "");
        assert!(command.starts_with(&format!("cargo test -p synod-{name}")), "{command}");

        for example in ["stateright", "spec"] {
            assert!(introduction(name).contains(&format!("](tests/it/{example}.rs)")), "{name}: {example}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn the_commands_of_the_pages_work() {
    // The labs are started beside the current folder.
    let dir = folder("crate-pages").join("checkout");
    fs::create_dir(&dir).unwrap();

    for name in ALGORITHMS.into_iter().chain([CHECKER]) {
        for command in commands(name) {
            let Some(arguments) = command.strip_prefix("synod ") else {
                assert_names_the_stateright_model(&command);
                continue;
            };

            let (output, requests) = with_collector(|url| synod(&dir, &arguments.replace(JAEGER, url)));
            assert_eq!(output.status.code(), Some(0), "{command}: {}{}", stdout(&output), stderr(&output));
            assert_eq!(requests > 0, command.contains(JAEGER), "{command} makes {requests} requests");
        }
    }
}

/// Returns the README of a crate up to its first section.
fn introduction(name: &str) -> String {
    let page = read(&format!("{name}/README.md"));
    page.split("\n## ").next().unwrap_or_default().to_owned()
}

/// Returns the first line of a crate's README that has a command.
fn first_command(name: &str) -> String {
    let page = introduction(name);
    let has_command = |line: &&str| ["cargo ", "`synod ", "$ "].iter().any(|start| line.contains(start));
    page.lines().find(has_command).unwrap_or_default().to_owned()
}

/// Returns the last column of the table `| to | run |`.
fn commands(name: &str) -> Vec<String> {
    let page = introduction(name);
    let (_, table) = page.split_once("| to | run |\n|---|---|\n").expect("the page has the table");
    let rows = table.lines().map_while(|row| row.strip_suffix("` |")?.rsplit_once("| `"));
    rows.map(|(_, command)| command.to_owned()).collect()
}

/// Calls `run` with the URL of an OTLP collector, and also returns how many requests that got.
fn with_collector<T>(run: impl FnOnce(&str) -> T) -> (T, usize) {
    let server = Arc::new(tiny_http::Server::http("127.0.0.1:0").expect("there is a port"));
    let url = format!("http://{}/v1/traces", server.server_addr());

    let listener = server.clone();
    let collector = thread::spawn(move || {
        let mut requests = 0;
        for mut request in listener.incoming_requests() {
            std::io::copy(request.as_reader(), &mut std::io::sink()).expect("the body arrives");
            request.respond(tiny_http::Response::empty(200)).expect("the program waits");
            requests += 1;
        }
        requests
    });

    let result = run(&url);
    server.unblock();
    (result, collector.join().unwrap())
}

/// `cargo test` itself runs this module. To start Cargo here could replace the test program while it runs.
fn assert_names_the_stateright_model(command: &str) {
    assert_eq!(command, format!("cargo test -p synod-{CHECKER} stateright::"));

    let source = read(&format!("{CHECKER}/tests/it/stateright.rs"));
    assert!(source.contains("#[test]\nfn "), "`{command}` checks no model");
}
