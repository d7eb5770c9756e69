//! The TOML file that describes a real cluster is parsed correctly, or rejected with a line number.
use std::{fs, path::Path};

use proptest::prelude::*;
use synod_runtime::Config;

/// `routes.2` is the address by which n1 reaches n2, such as a proxy's.
const TWO_NODES: &str = r#"name = "demo"

[[node]]
id = 1
address = "127.0.0.1:7001"
routes.2 = "localhost:9"

[[node]]
id = 2
address = "[::1]:7002"
metrics = "0.0.0.0:7102"

[settings]
election_timeout = "1s..2s"
quorums.phase_1 = 2
"#;

fn parse(text: &str) -> Result<Config, String> {
    Config::parse(text, Path::new("c.toml")).map_err(|error| error.to_string())
}

#[test]
fn a_config_reads_back_as_it_is_written() {
    let config = parse(TWO_NODES).expect("it is one");
    assert_eq!(config.settings[1], ("quorums.phase_1".to_owned(), "2".to_owned()));
    assert_eq!(parse(&config.to_toml()), Ok(config.clone()));
    assert_eq!(parse(&format!("begin_with_all = true\n{TWO_NODES}")), Ok(config.clone()));

    let config = Config { plaintext: true, begin_with_all: false, store_limit: Some(2_000), ..config };
    assert_eq!(parse(&config.to_toml()), Ok(config));
}

#[test]
fn each_mistake_is_refused_with_its_line() {
    for (right, wrong, expected) in [
        ("id = 2", "id = 1", "line 9: the id 1 appears twice"),
        ("id = 2", "id = 100", "line 9: the id of a node is a number from 1 to 99"),
        ("[::1]:7002", "127.0.0.1:7001", "line 10: n1 has this address too"),
        ("[::1]:7002", "10.0.0.2:7002", "line 10: 10.0.0.2:7002 is not on loopback"),
        ("metrics =", "listen =", "line 11: 0.0.0.0:7102 is not on loopback"),
        ("localhost:9", "elsewhere:9", "line 6: elsewhere:9 is not on loopback"),
        ("[::1]:7002", "http://localhost:7002", "line 10: write HOST:PORT"),
        ("metrics = \"0.0.0.0:7102", "data = \"~/x", "line 11: ~ is not expanded"),
        ("metrics =", "metric =", "line 11: unknown field `metric`"),
        ("\"demo\"", "\"My Demo\"", "line 1: the name is part of certificates"),
    ] {
        let error = parse(&TWO_NODES.replace(right, wrong)).expect_err(wrong);
        assert!(error.starts_with(&format!("c.toml, {expected}")), "{error}");
    }
    // An address beyond loopback needs TLS, or explicit consent to plaintext.
    for permission in ["plaintext = true\n", "certs = \"certs\"\n"] {
        assert!(parse(&(permission.to_owned() + &TWO_NODES.replace("[::1]", "10.0.0.2"))).is_ok());
    }
}

#[test]
fn a_file_of_windows_reads_like_a_clean_one() {
    let path = crate::folder("windows").join("c.toml");
    let text = format!("\u{feff}{}", TWO_NODES.replace('\n', "\r\n"));
    for bytes in [text.encode_utf16().flat_map(u16::to_le_bytes).collect(), text.into_bytes()] {
        fs::write(&path, bytes).expect("it is written");
        assert_eq!(Config::read(&path), Config::parse(TWO_NODES, &path));
    }
}

proptest! {
    #![proptest_config(crate::seeded_proptest())]

    #[test]
    fn a_damaged_config_is_refused_with_a_place_or_is_sound(at: prop::sample::Index, noise in prop::collection::vec(any::<u8>(), 0..4)) {
        let mut bytes = TWO_NODES.as_bytes().to_vec();
        let at = at.index(bytes.len());
        bytes.splice(at..=at, noise);
        match parse(&String::from_utf8_lossy(&bytes)) {
            Ok(config) => prop_assert!(config.nodes.iter().zip(1..).all(|(node, id)| node.id.0 == id)),
            Err(error) => prop_assert!(error.starts_with("c.toml, line ")),
        }
    }
}
