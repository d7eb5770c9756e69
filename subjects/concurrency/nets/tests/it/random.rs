//! Random small nets, against the definitions.
//!
//! A plain breadth-first search is the oracle, and a net with 300 or more markings counts as unbounded. The
//! analysis must then give a pump: a prefix, and a cycle that adds tokens each time.
use std::collections::BTreeMap;

use synod_concurrency_nets::{
    Bound, End, Net, Reachability, analyse, models, place_invariants, transition_invariants,
};

use crate::{analysed, fired};

const PLACES: usize = 4;

fn net(mut seed: u64) -> Net {
    let mut below = |bound: usize| {
        seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (seed >> 33) as usize % bound
    };
    let mut net = Net::new("random");
    for place in 0..PLACES {
        net.place(&format!("p{place}"), below(3) as u32);
    }
    for transition in 0..3 + below(3) {
        let inputs: Vec<_> = (0..=below(2)).map(|_| below(PLACES)).collect();
        let outputs: Vec<_> = (0..inputs.len() + usize::from(below(8) == 0)).map(|_| below(PLACES)).collect();
        net.transition(&format!("t{transition}"), &inputs, &outputs);
    }
    net
}

/// Returns the markings that are reachable from one, each with its distance, up to about 300 of them.
fn reachable(net: &Net, from: &[u64]) -> BTreeMap<Vec<u64>, usize> {
    let mut distances = BTreeMap::from([(from.to_vec(), 0)]);
    let mut queue = vec![from.to_vec()];
    for at in 0..300 {
        let Some(marking) = queue.get(at).cloned() else { break };
        for transition in &net.transitions {
            let mut next = marking.clone();
            if transition.fire(&mut next) && !distances.contains_key(&next) {
                distances.insert(next.clone(), distances[&marking] + 1);
                queue.push(next);
            }
        }
    }
    distances
}

#[test]
fn verdicts_follow_the_definitions() {
    let mut live = 0;
    let mut dying = 0;
    let mut unbounded = 0;
    for net in (0..300).map(net) {
        let all = reachable(&net, &net.initial_marking());
        let max = |place: usize| all.keys().map(|marking| marking[place]).max().unwrap();
        if all.len() >= 300 {
            unbounded += 1;
            let found = analyse(&net, &[], &mut |states, _| states < 500);
            let pump = found.pump.expect("a pump");
            let [once, twice] =
                [1, 2].map(|times| fired(&net, &[&pump.prefix[..], &pump.cycle.repeat(times)].concat()));
            assert!(!pump.places.is_empty() && pump.places.iter().all(|place| twice[*place] > once[*place]));
            for (place, bound) in found.bounds.iter().enumerate().filter(|_| found.end == End::Covered) {
                assert!(
                    *bound == Bound::Exactly(max(place)) || *bound == Bound::Unbounded && max(place) > 3,
                    "{net:?}"
                );
            }
            continue;
        }
        let found = analysed(&net, &[]);
        let enabled = |marking: &[u64]| net.transitions.iter().filter(|it| it.is_enabled(marking)).count();
        assert_eq!((found.end, found.markings), (End::Complete, all.len() as u64));
        assert_eq!(found.firings, all.keys().map(|marking| enabled(marking) as u64).sum::<u64>());
        assert_eq!(found.bounds, (0..PLACES).map(|place| Bound::Exactly(max(place))).collect::<Vec<_>>());
        let nearest =
            all.iter().filter(|(marking, _)| enabled(marking) == 0).map(|(_, distance)| *distance).min();
        if let Reachability::Reachable(Some(witness)) = &found.deadlock {
            assert_eq!(
                (Some(witness.firings.len()), &fired(&net, &witness.firings)),
                (nearest, &witness.marking)
            );
            assert_eq!(enabled(&witness.marking), 0);
        } else {
            assert_eq!((nearest, &found.deadlock), (None, &Reachability::Unreachable));
        }
        if let Some((transition, witness)) = &found.dies {
            let later = reachable(&net, &fired(&net, &witness.firings));
            assert!(!later.keys().any(|marking| net.transitions[*transition].is_enabled(marking)), "{net:?}");
            dying += usize::from(nearest.is_none() && !witness.firings.is_empty());
        } else {
            for later in all.keys().map(|marking| reachable(&net, marking)) {
                assert!(
                    net.transitions.iter().all(|it| later.keys().any(|marking| it.is_enabled(marking))),
                    "{net:?}"
                );
            }
            live += 1;
        }
        assert_eq!(found.is_live, Some(found.dies.is_none()));
    }
    assert!(live >= 5 && dying >= 10 && unbounded >= 10, "{live} live, {dying} dying, {unbounded} unbounded");
}

#[test]
fn invariants_are_all_the_minimal_ones() {
    let mut count = 0;
    for net in
        (0..100).map(net).chain([models::kanban(1), models::philosophers(3), models::two_phase_commit(2)])
    {
        let change = |place: usize, t: usize| {
            net.transitions[t].effect().iter().find(|it| it.0 == place).map_or(0, |it| it.1)
        };
        let places = 0..net.places.len();
        let transitions = 0..net.transitions.len();
        let by_place: Vec<Vec<_>> =
            places.clone().map(|p| transitions.clone().map(|t| change(p, t)).collect()).collect();
        let by_transition = transitions.map(|t| places.clone().map(|p| change(p, t)).collect()).collect();
        let both = [
            (by_place, place_invariants(&net, &mut |_, _| true)),
            (by_transition, transition_invariants(&net, &mut |_, _| true)),
        ];
        for (matrix, found) in both {
            let found = found.unwrap();
            let holds = |sum: &[(usize, i64)]| {
                (0..matrix[0].len()).all(|c| sum.iter().map(|(r, k)| k * matrix[*r][c]).sum::<i64>() == 0)
            };
            let within = |sum: &[(usize, i64)]| {
                found.iter().filter(|it| it.iter().all(|a| sum.iter().any(|b| a.0 == b.0))).count()
            };
            assert!(
                found.iter().all(|sum| holds(sum) && within(sum) == 1 && sum.iter().all(|it| it.1 > 0)),
                "{net:?}"
            );
            // Every invariant of the first five rows, with factors up to 2, contains one that was found.
            for digits in 1..3i64.pow(matrix.len().min(5) as u32) {
                let sum: Vec<_> = (0..matrix.len().min(5))
                    .map(|r| (r, digits / 3i64.pow(r as u32) % 3))
                    .filter(|it| it.1 > 0)
                    .collect();
                assert!(!holds(&sum) || within(&sum) > 0, "{sum:?} in {net:?}");
            }
            count += found.len();
        }
    }
    assert!(count > 100, "{count}");
}
