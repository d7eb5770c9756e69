//! The shared driver of tests in which a node must survive any input. Unlike [`alone`](super::alone), it also
//! fires unarmed timers.
use crate::{Durable, Effect, Effects, Input, Node, NodeId, Time};

/// Feeds the inputs to a new node, and returns the node and its durable state. `seed` decides the node's
/// random choices.
///
/// # Panics
/// If the node panics, breaks rule 8 of its contract, or sends to a node that `is_member` rejects.
pub fn feed<N: Node>(
    config: &N::Config,
    id: NodeId,
    seed: u64,
    inputs: impl IntoIterator<Item = Input<N>>,
    is_member: impl Fn(NodeId) -> bool,
) -> (N, N::Durable) {
    let mut out = Effects::<N>::default();
    let mut disk = N::Durable::default();
    out.seed_choices(seed);
    let mut node = out.boot(Time::ZERO, id, config, disk.clone());
    check_and_persist(&out, None, &mut disk, seed, &is_member);

    for input in inputs {
        out.step(Time::ZERO, &mut node, &input);
        check_and_persist(&out, Some(&input), &mut disk, seed, &is_member);
        // The view must not panic either.
        node.view();
    }
    (node, disk)
}

/// Checks the effects of one step, and applies its records to the disk. A failure names `input` and `seed`.
fn check_and_persist<N: Node>(
    out: &Effects<N>,
    input: Option<&Input<N>>,
    disk: &mut N::Durable,
    seed: u64,
    is_member: &impl Fn(NodeId) -> bool,
) {
    assert!(out.is_cut_clean(), "seed {seed}: a record follows an output or a record after {input:?}");
    for effect in out.as_slice() {
        match effect {
            Effect::Persist(record) => disk.apply(record),
            Effect::Send(to, _) => assert!(is_member(*to), "seed {seed}: sent to {to} after {input:?}"),
            _ => {}
        }
    }
}
