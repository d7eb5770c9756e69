//! Prints three tables that show how even each placement is, and how many keys it moves.
//!
//! The first has a ring of 1,000 servers with 1, 10, 100 and 1,000 points each. Figure 2 of Lamping & Veach
//! has the standard errors 0.998, 0.315, 0.0997 and 0.0316.
//!
//! The second shows how much more than the mean the fullest of 1,000 servers has, with 65,537 and 655,373
//! slots. §5.3 of Maglev has 29.7 % and 10.3 % for the ring, and 49.5 % and 12.3 % for rendezvous. These
//! maxima move by some points with the hash function. The ring here hashes slots onto 1,000 points a server,
//! which is not the paper's way of filling a table. The third table is in the README.
use synod_quorum_hashing::{HashingError, Maglev, Rendezvous, Ring, Servers, bounded, hash, jump};

const KEYS: u64 = 200_000;

fn main() -> Result<(), HashingError> {
    let thousand = Servers::equal(0..1_000)?;
    println!("| points | standard error | 99 % of the servers | fullest |");
    for points in [1, 10, 100, 1_000] {
        let shares = Ring::new(&thousand, points)?.shares();
        let mut loads: Vec<f64> = shares.iter().map(|share| share * 1_000.0).collect();
        loads.sort_by(f64::total_cmp);
        let error = (loads.iter().map(|load| (load - 1.0).powi(2)).sum::<f64>() / 1_000.0).sqrt();
        println!("| {points} | {error:.4} | {:.3} to {:.2} | {:.2} |", loads[5], loads[994], loads[999]);
    }

    println!("\n| slots | ring | rendezvous | Maglev |");
    let ring = Ring::new(&thousand, 1_000)?;
    let rendezvous = Rendezvous::new(&thousand);
    for slots in [65_537, 655_373] {
        let each = |server: &dyn Fn(u64) -> u32| (0..slots.into()).map(server).collect::<Vec<_>>();
        let maglev = Maglev::new(&thousand, slots)?.slots().copied().collect();
        let tables = [each(&|slot| *ring.server(slot)), each(&|slot| *rendezvous.server(slot)), maglev];
        let [ring, rendezvous, maglev] = tables.map(|table| (fullest(&table, 1_000) - 1.0) * 100.0);
        println!("| {slots} | {ring:.1} % | {rendezvous:.1} % | {maglev:.1} % |");
    }

    println!("\n| placement | fullest | keys moved |");
    for ((name, before), (_, after)) in placements(100)?.into_iter().zip(placements(101)?) {
        let moved = before.iter().zip(&after).filter(|(was, is)| was != is).count();
        println!("| {name} | {:.2} | {:.2} % |", fullest(&before, 100), moved as f64 * 100.0 / KEYS as f64);
    }
    Ok(())
}

/// Returns the server of each key, by each method.
fn placements(count: u32) -> Result<Vec<(&'static str, Vec<u32>)>, HashingError> {
    let servers = Servers::equal(0..count)?;
    let sparse = Ring::new(&servers, 1)?;
    let dense = Ring::new(&servers, 100)?;
    let rendezvous = Rendezvous::new(&servers);
    let maglev = Maglev::new(&servers, 65_537)?;
    let each = |server: &dyn Fn(u64) -> u32| (0..KEYS).map(server).collect();
    Ok(vec![
        ("hash modulo n", each(&|key| (hash(&key) % u64::from(count)) as u32)),
        ("ring, 1 point", each(&|key| *sparse.server(key))),
        ("ring, 100 points", each(&|key| *dense.server(key))),
        ("the same, bounded at 10 %", bounded(&dense, 0..KEYS, 10).into_values().copied().collect()),
        ("rendezvous", each(&|key| *rendezvous.server(key))),
        ("jump", (0..KEYS).map(|key| jump(hash(&key), count)).collect::<Result<_, _>>()?),
        ("Maglev, 65,537 slots", each(&|key| *maglev.server(key))),
    ])
}

/// Returns the load of the fullest server over the mean.
fn fullest(placed: &[u32], servers: usize) -> f64 {
    let mut loads = vec![0; servers];
    placed.iter().for_each(|server| loads[*server as usize] += 1);
    f64::from(loads.into_iter().max().unwrap_or(0)) * servers as f64 / placed.len() as f64
}
