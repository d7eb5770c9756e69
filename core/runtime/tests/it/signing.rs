//! Real nodes sign with Ed25519, and accept nothing else.
//!
//! An algorithm signs and verifies through its `Effects`. Without keys, those make the simulator's mock
//! signatures.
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
    let nodes = 3;
    let mock_signer = |id: NodeId| {
        let mut out = Effects::<Adder>::default();
        out.set_place(id);
        out
    };
    let real_signer = |id: NodeId| {
        let mut out = mock_signer(id);
        out.set_keys(signing::read(&folder, nodes, id).unwrap());
        out
    };
    signing::write(&folder, nodes).unwrap();
    let signature = real_signer(NodeId(1)).sign(b"commit 7");
    // Adding a node must keep the existing keys.
    signing::write(&folder, nodes + 1).unwrap();
    let verifier = real_signer(NodeId(2));
    assert!(verifier.verifies(NodeId(1), b"commit 7", &signature));
    assert!(!verifier.verifies(NodeId(1), b"commit 8", &signature));
    assert!([0, 2, 9].iter().all(|id| !verifier.verifies(NodeId(*id), b"commit 7", &signature)));
    assert!(!verifier.verifies(NodeId(1), b"commit 7", &mock_signer(NodeId(1)).sign(b"commit 7")));

    fs::copy(folder.join("n2.sign.key"), folder.join("n1.sign.key")).unwrap();
    let error = |nodes, id| signing::read(&folder, nodes, NodeId(id)).unwrap_err().to_string();
    assert_snapshot!(redacted(&error(nodes, 1)), @"[dir]/n1.sign.key: it does not belong to [dir]/n1.sign.pub; these nodes need signing keys. For a new cluster, name the algorithm in the config and run `synod certs`. That command replaces no key, so restore a lost or damaged one from a copy");
    let missing_key = error(nodes + 2, 2);
    assert!(missing_key.contains("n5.sign.pub") && missing_key.contains("synod certs"));
}

#[test]
fn a_cluster_that_turns_tls_on_keeps_its_keys() {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("signing-then-tls");
    let _ = fs::remove_dir_all(&folder);
    let file = folder.join("cluster.toml");
    let certs = folder.join("certs");
    let keys = folder.join("keys");
    let text = "name = 'a'\ncerts = 'certs'\n[[node]]\nid = 1\naddress = 'a:1'";
    let config = Config::parse(text, &file).unwrap();
    assert_eq!(signing::folder(&config, &file), certs);
    // `signing::folder` chooses where the keys are read from: `certs`, unless only `keys` has any.
    signing::write(&keys, 1).unwrap();
    assert_eq!(signing::folder(&config, &file), keys);
    signing::write(&certs, 1).unwrap();
    assert_eq!(signing::folder(&config, &file), certs);
}
