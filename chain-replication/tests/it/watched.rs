//! What was answered binds every later chain. The invariants object as soon as a chain is decided that lacks
//! it, and not only when that chain answers something else.
use synod_chain_replication::{Body, ChainMessage, Epoch, Timer, Watch, invariants};
use synod_kv::Store;
use synod_protocol::{Message as _, Nodes, Observer, Violation, by_hand::Cluster};

use crate::cluster::{Server, config, n, put};

/// The master n3 excludes n2, and lets it rejoin in epoch 3. Meanwhile n1 alone answers an update. Then a
/// forged `Joined` from n1 makes the master promote n2, which lacks that update. The observer `W` sees every
/// step, and `check_states` all nodes after each step.
fn promote_too_early<W: Observer<Server> + Default>(
    check_states: fn(Nodes<'_, Server>) -> Result<(), Violation>,
) {
    let mut cluster = Cluster::<Server, W>::with(config(2), 3, check_states);
    for alive in [&[1, 2][..], &[1], &[1, 2]] {
        for id in alive {
            cluster.fire(*id, Timer::Heartbeat);
        }
        cluster.deliver_if(|envelope| envelope.to == n(3));
        cluster.fire(3, Timer::Detect);
        cluster.deliver_if(|envelope| envelope.message.kind() == "Configured");
    }
    assert_eq!(cluster.node(1).configuration().joining, Some(n(2)));

    cluster.call(1, 1, 1, put(7, 42));
    cluster.hand(1, 3, ChainMessage { epoch: Epoch(3), body: Body::Joined });
    cluster.deliver_if(|envelope| envelope.to == n(1));
}

#[test]
#[should_panic(expected = "n2 is in the chain of epoch 4 without update 1, which was answered")]
fn the_watch_objects_to_a_chain_that_lacks_an_answered_update() {
    promote_too_early::<Watch<Store>>(|_| Ok(()));
}

/// The model checker compares the nodes of one moment. It objects when n1 hears of the chain.
#[test]
#[should_panic(expected = "n2 is in the chain of epoch 4 with 0 updates, but n1 knows that 1 were answered")]
fn so_does_a_comparison_of_two_servers() {
    promote_too_early::<()>(invariants::check);
}
