//! Prints the heap bytes per element of the sets and maps that the group `crdt` measures.
//!
//! This is a program of its own because an allocator that counts bytes would slow down every benchmark.
#[expect(dead_code, reason = "only the benchmarks change a replica after it is filled")]
#[path = "../src/sets/replicas.rs"]
mod replicas;

use peak_alloc::PeakAlloc;

use replicas::{Map, PeerMap, PeerSet, Replicated, Set};

#[global_allocator]
static MEMORY: PeakAlloc = PeakAlloc;

const SIZE: u64 = 100_000;

fn main() {
    println!("set: synod {}, crdts {} bytes per element", bytes::<Set>(), bytes::<PeerSet>());
    println!("map: synod {}, crdts {} bytes per element", bytes::<Map>(), bytes::<PeerMap>());
}

fn bytes<R: Replicated>() -> usize {
    let before = MEMORY.current_usage();
    let _replica = std::hint::black_box(R::filled(SIZE));
    (MEMORY.current_usage() - before) / SIZE as usize
}
