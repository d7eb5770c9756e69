//! AC1 Agreement violated: of c2.1, n2 decides abort, and n3 decided commit
//!
//! Three-phase commit is not made for partitions, so it still does. Version 0.1.0 wrote this replay file.
//!
//! Found by `synod sweep 3pc --seeds 2..3 --faults partition,loss`.
//!
//! ```text
//!   1  c2 asks n3: Transaction([Read { key: Key(7) }])
//!   2  Prepare n3 → n2
//!   3  VoteYes n2 → n3
//!   4  n3: Patience(c2.18) fires
//!   5  n2: Doubt(c2.18) fires
//!   6  n2: Conclude(c2.18) fires
//! ```

#[test]
#[should_panic(expected = "AC1 Agreement")]
fn in_3pc_ac1_agreement_seed_2() {
    const STORY: &str = r#"{"schema":"synod.replay/2","algorithm":"3pc","seed":2,"nodes":3,"node_config":{"doubt":{"end":{"nanos":250000000,"secs":0},"start":{"nanos":200000000,"secs":0}},"keys":12,"members":[1,2,3],"patience":{"nanos":100000000,"secs":0},"resend":{"nanos":30000000,"secs":0}},"violation":{"property":"AC1 Agreement","story":"of c2.1, n2 decides abort, and n3 decided commit"}}
{"request":{"client":2,"via":3,"request":[{"read":{"key":7}}],"arrives":true}}
{"deliver":{"from":{"node":3},"to":{"node":2},"kind":"Prepare"}}
{"deliver":{"from":{"node":2},"to":{"node":3},"kind":"VoteYes"}}
{"fire":{"node":3,"timer":{"Patience":{"client":2,"number":18,"run":0}}}}
{"fire":{"node":2,"timer":{"Doubt":{"client":2,"number":18,"run":0}}}}
{"fire":{"node":2,"timer":{"Conclude":{"client":2,"number":18,"run":0}}}}
{"end":{"actions":6,"digest":"57c3d7c3376ba9f1","header":"282db45627501bd9"}}
"#;
    synod_lab::check_replay::<synod_lab::atomic_commit::Commit<synod_atomic_commit::three_phase::ThreePhase>>(STORY).expect("the story ends well");
}
