//! Finds ports for a cluster on this machine.
use std::net::TcpListener;

/// Finds `count` consecutive loopback ports that are free now, and returns the first.
///
/// They lie below the ports that the system gives to outgoing connections, one of which could take the port
/// of a node while it is down.
pub fn free_ports(count: u16) -> Option<u16> {
    let random = |attempt| std::hash::BuildHasher::hash_one(&std::hash::RandomState::new(), attempt);
    let are_free =
        |first: &u16| (*first..first + count).all(|port| TcpListener::bind(("127.0.0.1", port)).is_ok());
    (0..100).map(|attempt| 10_000 + (random(attempt) % 20_000) as u16).find(are_free)
}
