//! The laws of all five placements (a function of the set, balance, which keys move), and what they refuse.
use std::collections::BTreeMap;

use proptest::{
    collection::btree_map,
    prelude::*,
    test_runner::{Config, RngSeed},
};
use synod_quorum_hashing::{HashingError, Maglev, Rendezvous, Ring, Servers, bounded, hash, jump};

/// Gives the servers of the keys 0, 1, 2, … below this number.
type Placement = fn(&Servers<u32>, u64) -> Vec<u32>;

/// Gives all servers in the order in which a key prefers them.
type Preference = fn(&Servers<u32>, u64) -> Vec<u32>;

const RING: Placement = |servers, keys| on(&Ring::new(servers, 200).expect("it has points"), keys);
const CROWDED: Placement = |servers, keys| on(&crowded(servers), keys);
const RENDEZVOUS: Placement = |servers, keys| {
    let rendezvous = Rendezvous::new(servers);
    (0..keys).map(|key| *rendezvous.server(key)).collect()
};
const MAGLEV: Placement = |servers, keys| {
    let maglev = Maglev::new(servers, 1_009).expect("it is prime");
    (0..keys).map(|key| *maglev.server(key)).collect()
};
const BOUNDED: Placement = |servers, keys| {
    bounded(&Ring::new(servers, 20).expect("it has points"), 0..keys, 10).into_values().copied().collect()
};

fn on(ring: &Ring<u32>, keys: u64) -> Vec<u32> {
    (0..keys).map(|key| *ring.server(key)).collect()
}

/// A ring of 16 places, on which servers often share a point.
fn crowded(servers: &Servers<u32>) -> Ring<u32> {
    Ring::placed_by(servers, 3, |server, nth| hash(&(server, nth)) << 60).expect("it has points")
}

fn weighted(servers: &[(u32, u32)]) -> Servers<u32> {
    Servers::weighted(servers.iter().copied()).expect("they are servers")
}

fn equal(servers: u32) -> Servers<u32> {
    Servers::equal(0..servers).expect("they are servers")
}

fn loads(placed: impl IntoIterator<Item = u32>) -> BTreeMap<u32, u64> {
    let mut loads = BTreeMap::new();
    placed.into_iter().for_each(|server| *loads.entry(server).or_default() += 1);
    loads
}

fn some_servers() -> impl Strategy<Value = Vec<(u32, u32)>> {
    btree_map(0..1_000u32, 1..4u32, 2..12).prop_map(Vec::from_iter).prop_shuffle()
}

proptest! {
    #![proptest_config(Config { cases: 24, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() })]

    #[test]
    fn a_placement_is_a_function_of_the_set(servers in some_servers()) {
        let reversed: Vec<_> = servers.iter().rev().copied().collect();
        for place in [RING, CROWDED, RENDEZVOUS, MAGLEV, BOUNDED] {
            prop_assert_eq!(place(&weighted(&servers), 200), place(&weighted(&reversed), 200));
        }
    }

    /// Read from right to left, this says that keys move only to a server that joins.
    #[test]
    fn only_the_keys_of_a_server_that_leaves_move(servers in some_servers()) {
        for place in [RING, CROWDED, RENDEZVOUS] {
            let (all, rest) = (place(&weighted(&servers), 200), place(&weighted(&servers[1..]), 200));
            prop_assert!(all.iter().zip(&rest).all(|(before, after)| before == after || *before == servers[0].0));
        }
    }

    #[test]
    fn the_second_of_a_preference_has_the_key_when_the_first_leaves(servers in some_servers(), key: u64) {
        let lists: [Preference; 2] = [
            |servers, key| crowded(servers).preference(key).copied().collect(),
            |servers, key| Rendezvous::new(servers).preference(key).copied().collect(),
        ];
        let all = weighted(&servers);
        let firsts = [*crowded(&all).server(key), *Rendezvous::new(&all).server(key)];
        for (list, first) in lists.into_iter().zip(firsts) {
            let preference = list(&all, key);
            prop_assert_eq!((preference[0], preference.len()), (first, servers.len()));
            let rest: Vec<_> = servers.iter().copied().filter(|(server, _)| *server != first).collect();
            prop_assert_eq!(&list(&weighted(&rest), key), &preference[1..]);
        }
    }

    #[test]
    fn a_key_stays_or_jumps_to_the_new_bucket(key: u64) {
        for buckets in 1..200 {
            prop_assert!([jump(key, buckets), Ok(buckets)].contains(&jump(key, buckets + 1)));
        }
        prop_assert!(jump(key, u32::MAX).is_ok());
    }

    #[test]
    fn no_server_has_more_than_its_bound(servers in some_servers(), keys in 0..300u64, slack in 0..50u32) {
        let all = weighted(&servers);
        let ring = crowded(&all);
        let placed = bounded(&ring, 0..keys, slack);
        prop_assert_eq!(&placed, &bounded(&ring, (0..keys).rev().chain(0..keys), slack));
        prop_assert_eq!(placed.len() as u64, keys);
        let loads = loads(placed.into_values().copied());
        for (server, weight) in servers {
            let bound = (keys * u64::from((100 + slack) * weight)).div_ceil(100 * all.total_weight());
            prop_assert!(loads.get(&server).is_none_or(|load| *load <= bound));
        }
    }
}

#[test]
fn shares_follow_the_weights() {
    let servers = weighted(&[(1, 1), (2, 2), (3, 3), (4, 4)]);
    for place in [RING, RENDEZVOUS, MAGLEV] {
        let loads = loads(place(&servers, 10_000));
        assert_eq!(loads.len(), 4);
        let is_fair = |(server, load): (&u32, &u64)| load.abs_diff(u64::from(server * 1_000)) < load / 7;
        assert!(loads.iter().all(is_fair), "{loads:?}");
    }
    let loads = loads((0..12_000).map(|key| jump(hash(&key), 12).expect("there are buckets")));
    assert!(loads.len() == 12 && loads.values().all(|load| load.abs_diff(1_000) < 100), "{loads:?}");
}

/// Lamping & Veach, Figure 2: with k points each, the standard error of the shares is 1 / √k.
#[test]
fn more_points_even_the_shares_out() {
    for points in [1, 10, 100] {
        let shares = Ring::new(&equal(500), points).expect("it has points").shares();
        assert!((shares.iter().sum::<f64>() - 1.0).abs() < 1e-9);
        let variance = shares.iter().map(|share| (share * 500.0 - 1.0).powi(2)).sum::<f64>() / 500.0;
        assert!((0.75..1.25).contains(&(variance * f64::from(points))), "{points}: {variance}");
    }
}

#[test]
fn jump_gives_the_buckets_of_the_papers_function() {
    assert_eq!([jump(256, 1_000), jump(42, 10), jump(u64::MAX, 1_000)], [Ok(520), Ok(2), Ok(313)]);
}

/// Maglev §3.4: each of N servers has ⌊M/N⌋ or ⌈M/N⌉ of M slots, and a change moves a few slots too many.
#[test]
fn maglev_is_even_and_moves_a_few_slots_too_many() {
    let [before, after] = [20, 19].map(|servers| Maglev::new(&equal(servers), 10_007).expect("it is prime"));
    assert!(loads(before.slots().copied()).values().all(|slots| [500, 501].contains(slots)));
    let needless = before.slots().zip(after.slots()).filter(|(was, is)| was != is && **was != 19).count();
    assert!((1..200).contains(&needless), "{needless}");
}

#[test]
fn bounded_loads_move_few_keys_and_none_while_there_is_room() {
    let before = BOUNDED(&equal(20), 4_000);
    let after = BOUNDED(&equal(21), 4_000);
    let moved = before.iter().zip(&after).filter(|(was, is)| was != is).count();
    assert!(moved < 3 * 4_000 / 21, "{moved}");
    let ring = Ring::new(&equal(20), 20).expect("it has points");
    assert!(bounded(&ring, 0..500, u32::MAX).into_values().eq(&on(&ring, 500)));
}

#[test]
fn of_two_servers_on_one_point_the_lesser_name_comes_first() {
    let ring =
        Ring::placed_by(&Servers::equal(["b", "a"]).expect("two"), 1, |_, _| 7).expect("it has points");
    assert!((0..20).all(|key| ring.preference(key).eq(&["a", "b"])));
    assert_eq!(ring.shares(), [1.0, 0.0]);
}

#[test]
fn what_cannot_place_keys_is_refused() {
    use HashingError::{NamedTwice, NoPoints, NoServers, NotPrime, TooFewSlots, TooLarge, ZeroWeight};
    let refused = |servers: &[(u32, u32)]| Servers::weighted(servers.iter().copied()).err();
    assert_eq!(refused(&[]), Some(NoServers));
    assert_eq!(refused(&[(7, 1), (3, 0)]), Some(ZeroWeight { place: 1 }));
    assert_eq!(refused(&[(7, 1), (3, 1), (7, 2)]), Some(NamedTwice { place: 2 }));
    assert_eq!(refused(&[(7, u32::MAX)]), Some(TooLarge { places: u32::MAX.into() }));
    assert_eq!(Ring::new(&equal(3), 0), Err(NoPoints));
    assert!(matches!(Ring::new(&equal(3), u32::MAX), Err(TooLarge { .. })));
    assert!(matches!(Maglev::new(&equal(3), u32::MAX), Err(TooLarge { .. })));
    for slots in [0, 1, 9, 65_536] {
        assert_eq!(Maglev::new(&equal(1), slots), Err(NotPrime { slots }));
    }
    assert_eq!(Maglev::new(&equal(3), 2), Err(TooFewSlots { slots: 2, total_weight: 3 }));
    assert_eq!(jump(1, 0), Err(NoServers));
}
