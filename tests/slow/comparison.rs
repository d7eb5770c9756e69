//! The comparison page is up to date, and agrees with the papers.
use std::{fs, path::Path, sync::LazyLock, time::Duration};

use synod_cli::compare::{Figures, Page, Side, busy, contestants};
use synod_lab::comparison::{Load, Measured};

/// Measured once for all tests.
static FIGURES: LazyLock<Figures> = LazyLock::new(|| Figures::measure(&contestants()));

fn side(name: &str) -> &'static Side {
    FIGURES.0.iter().find(|side| side.name == name).unwrap_or_else(|| panic!("{name} is compared"))
}

#[test]
fn the_page_is_fresh() {
    let docs = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs");
    let all: Vec<_> = synod_lab::ALGORITHMS.iter().filter_map(|entry| entry.contestant).collect();
    let page = Page::of(&FIGURES).with_decisions(&all);
    let plots = page.plots.iter().map(|(name, svg)| (format!("comparison/{name}"), svg));
    assert_eq!(page.plots.len(), 4, "four figures");
    for (name, made) in plots.chain([("comparison.md".to_owned(), &page.text)]) {
        let written = fs::read_to_string(docs.join(&name)).unwrap_or_default();
        let line = written.lines().zip(made.lines()).position(|(old, new)| old != new);
        assert!(
            written == *made,
            "docs/{name} is stale, from line {} on: make it anew with `cargo x comparison`",
            line.unwrap_or(written.lines().count().min(made.lines().count())) + 1
        );
    }
}

/// CRAQ answers more reads the longer the chain is; of a plain chain only the tail answers. CRAQ §6.
#[test]
fn reads_grow_with_the_chain_only_where_all_servers_answer() {
    let reads = |name| side(name).by_servers.iter().map(|(_, measured)| measured.reads_per_second());
    let craq: Vec<f64> = reads("craq").collect();
    assert!(craq.windows(2).all(|pair| pair[1] > pair[0] * 1.1), "craq by servers: {craq:.0?}");
    let chain: Vec<f64> = reads("chain").collect();
    let (min, max) = chain.iter().fold((f64::MAX, 0.0f64), |(a, b), reads| (a.min(*reads), b.max(*reads)));
    assert!(min > max * 0.9, "chain by servers: {chain:.0?}");
}

/// The more is written, the more reads find an object dirty. CRAQ §6.
#[test]
fn more_writes_make_more_reads_dirty() {
    let dirty = |name, percent| side(name).with_writes(percent).map_or(0.0, Measured::dirty_share);
    let shares = [0, 5, 10, 20].map(|percent| dirty("craq", percent));
    assert!(shares[0] == 0.0 && shares.is_sorted_by(|less, more| less < more), "{shares:.2?}");
    assert_eq!(dirty("chain", 20), 0.0, "the tail of a chain has nothing dirty");
}

/// A dirty read waits for the tail's reply as well. CRAQ §2.3.
#[test]
fn dirty_reads_take_longer_than_clean_ones() {
    let craq = &side("craq").mixed;
    let [clean, dirty] = [&craq.clean, &craq.dirty].map(|took| Measured::percentile(took, 0.5));
    assert!(
        clean.is_some() && clean < dirty,
        "half of the clean reads took {clean:?}, of the dirty ones {dirty:?}"
    );
}

/// Batching explains why the page shows a tail that answers more calls than it could receive in separate
/// messages.
#[test]
fn one_message_down_the_chain_brings_several_writes() {
    let (writes, updates) = side("chain").writes_and_updates().unwrap_or_default();
    assert!(writes > updates && updates > 0, "{writes} writes in {updates} messages");
}

/// If a later window has the same figures, the window of the page lies after the warm-up.
#[test]
fn under_load_a_later_window_tells_the_same() {
    for one in contestants() {
        // Five servers, with 20 % writes.
        let load = busy(5, 20);
        let later = load.window.end..load.window.end + Duration::from_millis(400);
        let later = (one.measure)(&Load { window: later, ..load }).calls_per_second();
        let then = side(one.name).with_writes(20).map_or(0.0, Measured::calls_per_second);
        assert!(
            (later / then - 1.0).abs() < 0.05,
            "{}: {then:.0} calls a second, and later {later:.0}",
            one.name
        );
    }
}
