//! The settings, and the sizes of quorums.
use alloc::{format, string::String};
use core::time::Duration;

use serde::{Deserialize, Serialize};
use synod_protocol::NodeId;

/// The replicas are the nodes 1 to `replicas`, and the next node is the gateway.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Config {
    /// The size n of the group, without the gateway. It must be at least 4.
    pub replicas: u32,
    /// A primary puts at most this many requests into a batch, and at most
    /// [`batch_bytes`](Config::batch_bytes).
    pub batch: u32,
    /// The primary proposes at most this many batches that it has not executed. Further requests wait, and
    /// form the next batch.
    pub in_flight: u64,
    /// A replica takes a checkpoint after this many sequence numbers.
    pub checkpoint_every: u64,
    /// The distance between the low and the high water mark.
    pub window: u64,
    /// State transfer sends pieces of this size.
    pub piece_bytes: u32,
    /// A backup starts a view change when a request has waited this long.
    pub view_timeout: Duration,
    /// The timeout doubles with each view that fails, at most this many times.
    pub doublings: u32,
    /// The gateway repeats a request, and a replica without progress asks for help, after this time.
    pub retransmit: Duration,
}

impl Config {
    /// Returns settings with batches of up to 16 requests, and a checkpoint after every 16 batches.
    pub fn new(replicas: u32) -> Config {
        Config {
            replicas,
            batch: 16,
            in_flight: 2,
            checkpoint_every: 16,
            window: 48,
            piece_bytes: 1024,
            view_timeout: Duration::from_millis(500),
            doublings: 3,
            retransmit: Duration::from_millis(150),
        }
    }

    /// Returns how many replicas may lie.
    pub fn f(&self) -> usize {
        (self.replicas.max(1) as usize - 1) / 3
    }

    /// Returns ⌈(n + f + 1) / 2⌉, so that two quorums share f + 1 replicas. The paper's 2f + 1 does that only
    /// if n = 3f + 1.
    pub fn quorum(&self) -> usize {
        (self.replicas as usize + self.f() + 1).div_ceil(2)
    }

    /// Returns the limit on the bytes of a batch with several requests. A new view has a quorum's copies of a
    /// window of batches, and real nodes accept 64 MiB in a message.
    pub fn batch_bytes(&self) -> usize {
        (48 << 20) / (self.window as usize).saturating_mul(self.quorum()).max(1)
    }

    /// Returns the replica that leads this view. They take turns, and n1 leads view 0.
    pub fn primary(&self, view: u64) -> NodeId {
        NodeId((view % u64::from(self.replicas.max(1))) as u32 + 1)
    }

    /// Returns the node after the last replica, which acts as the PBFT client.
    pub(crate) fn gateway(&self) -> NodeId {
        NodeId(self.replicas + 1)
    }

    /// Returns whether the node may vote, which the gateway may not.
    pub(crate) fn is_replica(&self, node: NodeId) -> bool {
        (1..=self.replicas).contains(&node.0)
    }

    /// Returns n1 to the last replica, in ascending order.
    pub fn replica_ids(&self) -> impl Iterator<Item = NodeId> + use<> {
        (1..=self.replicas).map(NodeId)
    }

    /// # Errors
    /// Names the setting that cannot work, and says why.
    pub fn validate(&self) -> Result<(), String> {
        let Config { replicas, checkpoint_every, window, .. } = *self;
        if replicas < 4 {
            return Err(format!(
                "{replicas} replicas tolerate no Byzantine one; PBFT needs four, and the gateway"
            ));
        }

        let counts = [
            ("batch", self.batch.into()),
            ("in_flight", self.in_flight),
            ("checkpoint_every", checkpoint_every),
            ("piece_bytes", self.piece_bytes.into()),
        ];
        if let Some((name, _)) = counts.iter().find(|(_, count)| *count == 0) {
            return Err(format!("{name} must be at least 1"));
        }

        if window / 2 < checkpoint_every || window > 100_000 {
            return Err(format!(
                "window is {window}; it must hold two checkpoints (2 × {checkpoint_every}), and be at most 100000"
            ));
        }
        if self.retransmit.is_zero() || self.view_timeout <= self.retransmit {
            return Err(format!(
                "view_timeout is {:?}, and retransmit is {:?}. retransmit must be shorter and not zero, or one lost message ends a view",
                self.view_timeout, self.retransmit
            ));
        }
        if self.doublings > 20 {
            return Err("doublings must be at most 20".into());
        }
        Ok(())
    }
}
