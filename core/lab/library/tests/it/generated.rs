//! Agreement violated: up to entry 1, n2 has executed different calls than n1 did
//!
//! ```text
//!   1  c1 asks n1: get 0
//!   2  c1 asks n2: get 0
//! ```

#[test]
fn library_agreement_seed_0() {
    const FOUND: &str = r#"{"schema":"synod.replay/2","algorithm":"library","seed":0,"nodes":3,"node_config":{"batch_inputs":0,"nodes":3,"seed":916063,"storage":0,"tcp":0},"violation":{"property":"Agreement","story":"up to entry 1, n2 has executed different calls than n1 did"}}
{"request":{"client":1,"via":1,"request":{"store":{"get":{"key":0}}},"arrives":true}}
{"request":{"client":1,"via":2,"request":{"store":{"get":{"key":0}}},"arrives":true}}
{"end":{"actions":2,"digest":"f24f23d52e5cf664","header":"00fe872cdf88156d"}}
"#;
    // This must be the `Cluster` whose `entry` the program runs.
    it::cluster().replay(FOUND).expect("the replay violates nothing");
}
