//! The part of a page's legend that depends on the run. It names only the bands and cells that the run has.
use std::collections::BTreeSet;

use serde::Serialize;

use crate::{interpreter::Rank, recording::Recording, rows::Status};

/// The maximum number of roles that the legend lists for one look.
const MAX_ROLES: usize = 3;

#[derive(Debug, Serialize)]
pub(crate) struct Legend {
    /// A sentence for each look of a band.
    bands: Vec<String>,
    /// The kinds of cells, by their classes in `page/page.css`.
    cells: Vec<&'static str>,
}

impl Legend {
    pub(crate) fn of(recording: &Recording) -> Legend {
        Legend { bands: bands(recording), cells: cells(recording) }
    }
}

fn bands(Recording { views, names, .. }: &Recording) -> Vec<String> {
    // A name that is a value, such as a balance, would explain nothing.
    let sentence = |meaning: &str, examples: BTreeSet<u32>, max: usize| {
        let examples = examples.into_iter().map(|name| &names.texts[name as usize]);
        let words = examples.filter(|name| name.starts_with(char::is_alphabetic)).take(max);
        let words: Vec<_> = words.map(|name| format!("“{}”", name.replace('_', " "))).collect();
        if words.is_empty() { format!("{meaning}.") } else { format!("{meaning}: {}.", words.join(", ")) }
    };
    let mut sentences = Vec::new();
    for (rank, meaning) in [
        (Rank::Leads, "A full band marks a leader"),
        (Rank::Tries, "A hatched band is in transition"),
        (Rank::Waits, "A framed band waits for another node"),
    ] {
        let roles: BTreeSet<_> =
            views.iter().filter(|view| view.rank == rank).filter_map(|view| view.role).collect();
        sentences.extend((!roles.is_empty()).then(|| sentence(meaning, roles, MAX_ROLES)));
    }
    let epochs: BTreeSet<_> = views.iter().filter_map(|view| view.epoch).collect();
    sentences.extend(
        (!epochs.is_empty()).then(|| sentence("The end of a band’s label gives its colour", epochs, 1)),
    );
    sentences
}

fn cells(recording: &Recording) -> Vec<&'static str> {
    let slots = &recording.holdings.slots;
    let has = |status| slots.iter().flat_map(|slot| &slot.cell).any(|cell| cell.status == status);
    let kinds = [
        ("committed", has(Status::Committed)),
        ("pending", has(Status::Pending)),
        ("aborted", has(Status::Aborted)),
        ("gone", slots.iter().any(|slot| slot.gone.is_some())),
    ];
    kinds.into_iter().filter_map(|(class, exists)| exists.then_some(class)).collect()
}
