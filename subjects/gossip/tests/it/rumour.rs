//! The claims of Demers et al. (1987), one test each. The lab's tests have the statistical ones.
//!
//! The tests fix a site's random choices: the index of its partner, or a coin toss in which 0 makes it stop.
//! By default a site stops after two useless cycles.
use insta::assert_snapshot;
use synod_gossip::rumour::{
    Config, Exchange, Request, Rumour, RumourMessage,
    Timer::{AntiEntropy, Cycle},
    invariants::Watch,
};
use synod_protocol::by_hand::Cluster;

type Sites = Cluster<Rumour, Watch>;

/// n1 has written 7 to key 0.
fn after_first_write(config: Config) -> Sites {
    let mut sites = Sites::with(config.clone(), config.sites, |_| Ok(()));
    sites.call(1, 1, 1, Request::Write { key: 0, value: 7 });
    sites
}

fn value(sites: &Sites, id: u32) -> Option<i64> {
    sites.node(id).database().get(0)?.value
}

/// n1 pushes to this one of its two partners, which then ends its own cycle silently.
fn push(sites: &mut Sites, to: u32) {
    // The partners of n1 are n2 and n3, with the indices 0 and 1.
    sites.choose_next(1, &[to - 2]);
    sites.fire(1, Cycle);
    sites.deliver();
    sites.fire(to, Cycle);
    sites.drop_if(|_| true);
}

/// §1.4
#[test]
fn a_site_loses_interest_after_k_useless_cycles_in_a_row() {
    let mut sites = after_first_write(Config::new(3));
    for to in [2, 2, 3, 2, 3] {
        push(&mut sites, to);
        assert!(sites.node(1).is_hot(0), "the push to n3 was useful, and has reset the counter");
    }
    sites.fire(1, Cycle);
    assert!(!sites.node(1).is_hot(0) && sites.network.is_empty());
}

/// §1.4
#[test]
fn a_blind_site_counts_useful_cycles_too() {
    let mut sites = after_first_write(Config { feedback: false, ..Config::new(3) });
    push(&mut sites, 2);
    push(&mut sites, 3);
    sites.fire(1, Cycle);
    assert!(!sites.node(1).is_hot(0));
}

/// §1.4
#[test]
fn a_coin_is_tossed_only_after_a_useless_cycle() {
    let mut sites = after_first_write(Config { coin: true, ..Config::new(2) });
    // The first push is useful. The second is useless, so the next cycle begins with a toss.
    for _ in 0..2 {
        sites.fire(1, Cycle);
        sites.deliver();
        sites.fire(2, Cycle);
        sites.drop_if(|_| true);
    }
    for (toss, is_hot) in [(1, true), (0, false)] {
        sites.choose_next(1, &[toss]);
        sites.fire(1, Cycle);
        sites.deliver();
        assert_eq!(sites.node(1).is_hot(0), is_hot);
    }
}

/// §1.4
#[test]
fn a_rumour_can_be_pulled_from_the_next_cycle_on() {
    let mut sites = after_first_write(Config { exchange: Exchange::Pull, ..Config::new(2) });
    for expected in [None, Some(7)] {
        sites.fire(2, Cycle);
        sites.deliver();
        assert_eq!(value(&sites, 2), expected);
        sites.fire(1, Cycle);
    }
}

/// §1.5
#[test]
fn anti_entropy_repairs_both_sites_when_the_rumours_are_gone() {
    let mut sites = after_first_write(Config::new(2));
    sites.call(2, 2, 1, Request::Write { key: 1, value: 8 });
    for id in [1, 2] {
        sites.crash(id);
        sites.restart(id);
    }
    sites.fire(1, AntiEntropy);
    sites.deliver();
    assert_eq!(sites.node(1).database().items.len(), 2);
    assert_eq!(sites.node(1).database(), sites.node(2).database());
    sites.fire(2, AntiEntropy);
    assert_eq!(sites.deliver(), 1, "equal databases cost one checksum");
}

/// §2
#[test]
fn a_death_certificate_removes_an_old_copy_and_is_not_replaced_by_it() {
    let mut sites = after_first_write(Config::new(2));
    sites.fire(1, Cycle);
    sites.deliver();
    sites.call(1, 1, 2, Request::Delete { key: 0 });
    sites.fire(2, Cycle);
    sites.deliver();
    assert_eq!((value(&sites, 1), value(&sites, 2)), (None, Some(7)));
    sites.fire(2, AntiEntropy);
    sites.deliver();
    assert_eq!((value(&sites, 1), value(&sites, 2)), (None, None));
}

/// §2
#[test]
fn a_death_certificate_survives_a_restart() {
    let mut sites = after_first_write(Config::new(2));
    let old = sites.node(1).database().update(0).expect("it was written");
    sites.call(1, 1, 2, Request::Delete { key: 0 });
    sites.crash(1);
    sites.restart(1);
    sites.hand(2, 1, RumourMessage::Rumours(vec![old]));
    assert_eq!(value(&sites, 1), None);
}

#[test]
fn feedback_about_an_old_version_does_not_cool_the_new_one() {
    let mut sites = after_first_write(Config { k: 1, ..Config::new(2) });
    let old = sites.node(1).database().get(0).expect("it was written").version;
    sites.call(1, 1, 2, Request::Write { key: 0, value: 8 });
    sites.hand(2, 1, RumourMessage::Feedback(vec![(0, old, false)]));
    sites.fire(1, Cycle);
    assert!(sites.node(1).is_hot(0));
}

#[test]
fn settings_that_cannot_work_are_refused() {
    let defaults = Config::new(3);
    assert_eq!(defaults.validate(), Ok(()));
    let mut messages = Vec::new();
    for config in [
        Config { k: 0, ..defaults.clone() },
        Config { sites: 0, ..defaults.clone() },
        Config { cycle: Default::default(), ..defaults },
    ] {
        messages.push(config.validate().unwrap_err().to_owned());
    }
    assert_snapshot!(messages.join("\n"), @"
    k must be at least 1: a site has to tell a rumour before it can lose interest
    sites must be at least 1
    cycle is 0ns, but must be between 1ms and 1h
    ");
}
