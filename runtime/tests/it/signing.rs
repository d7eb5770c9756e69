//! Real nodes sign with Ed25519, and accept nothing else.
//!
//! An algorithm signs and verifies through its `Effects`. Without keys, those make the simulator's mock signatures.
use std::{fs, path::Path};

use insta::assert_snapshot;
use synod_protocol::{Effects, NodeId};
use synod_runtime::{Config, signing};
use synod_tests_child::redacted;

use crate::adder::Adder;

#[test]
fn a_real_signature_binds_its_signer_and_survives_a_second_run_of_certs() {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("signing");
    let _ = fs::remove_dir_all(&folder);
    let signer = |id: u32, has_real_keys: bool| {
        let mut out = Effects::<Adder>::default();
        out.set_place(NodeId(id));
        if has_real_keys {
            out.set_keys(signing::read(&folder, 3, NodeId(id)).unwrap());
        }
        out
    };
    signing::write(&folder, 3).unwrap();
    let signature = signer(1, true).sign(b"commit 7");
    signing::write(&folder, 4).unwrap();
    let other = signer(2, true);
    assert!(other.verifies(NodeId(1), b"commit 7", &signature));
    assert!(!other.verifies(NodeId(1), b"commit 8", &signature));
    assert!([0, 2, 9].iter().all(|id| !other.verifies(NodeId(*id), b"commit 7", &signature)));
    assert!(!other.verifies(NodeId(1), b"commit 7", &signer(1, false).sign(b"commit 7")));

    fs::copy(folder.join("n2.sign.key"), folder.join("n1.sign.key")).unwrap();
    let error = |nodes, id| signing::read(&folder, nodes, NodeId(id)).unwrap_err().to_string();
    assert_snapshot!(redacted(&error(3, 1)), @"[dir]/n1.sign.key: it does not belong to [dir]/n1.sign.pub; these nodes need signing keys. For a new cluster, name the algorithm in the config and run `synod certs`. That command replaces no key, so restore a lost or damaged one from a copy");
    assert!(error(5, 2).contains("n5.sign.pub") && error(5, 2).contains("synod certs"));
}

#[test]
fn a_cluster_that_turns_tls_on_keeps_its_keys() {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("signing-then-tls");
    let _ = fs::remove_dir_all(&folder);
    let file = folder.join("cluster.toml");
    let certs = folder.join("certs");
    let keys = folder.join("keys");
    let config = Config {
        name: "signers".into(),
        algorithm: None,
        certs: Some(certs.clone()),
        nodes: Vec::new(),
        settings: Default::default(),
    };
    assert_eq!(signing::folder(&config, &file), certs);
    signing::write(&keys, 1).unwrap();
    assert_eq!(signing::folder(&config, &file), keys);
    signing::write(&certs, 1).unwrap();
    assert_eq!(signing::folder(&config, &file), certs);
}
