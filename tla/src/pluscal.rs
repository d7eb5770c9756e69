//! Warns if a PlusCal algorithm has changed, or may have, since its translation to TLA+, which is all that
//! either engine reads.
//!
//! The translator records two CRC-32 checksums after `BEGIN TRANSLATION`: one of its printed syntax tree, and
//! one of the translation. The submodules reproduce that tree, except for procedures, added labels and
//! renamed symbols.
mod tokens;
mod parse;
mod print;

use std::path::Path;

use crate::{TlaError, module::texts_from};

/// Returns a warning for each algorithm in a module, or in one that it extends or instantiates. An algorithm
/// gets none if both checksums prove its translation current.
pub(crate) fn warnings(root: &Path) -> Result<Vec<String>, TlaError> {
    let mut warnings = Vec::new();
    for (file, text) in texts_from(root) {
        let begins =
            |rest: &str| rest.strip_prefix("fair").map_or(rest, str::trim_start).starts_with("algorithm");
        if !text.split("--").skip(1).any(begins) {
            continue;
        }
        let translate = format!(
            "`java -cp tla2tools.jar pcal.trans -nocfg {}`",
            synod_cli_shell::quote(&file.to_string_lossy())
        );
        // A module may keep an algorithm as a comment on a spec that was written by hand.
        if file == root
            && !["BEGIN TRANSLATION", "VARIABLE", "INSTANCE"].iter().any(|word| text.contains(word))
        {
            let why = format!("its PlusCal algorithm has no translation; run {translate}");
            return Err(TlaError::BadModule { path: file, why });
        }

        let name = file.display();
        match compare_checksums(&text).unwrap_or((Part::Unknown, Part::Unknown)) {
            (Part::Unchanged, Part::Unchanged) => {}
            (Part::Changed, translation) => warnings.push(format!(
                "the translation in {name} is stale, because the PlusCal algorithm has changed since; run {translate}{}",
                if translation == Part::Changed { ", which discards what was edited by hand in it" } else { "" }
            )),
            (_, Part::Changed) => warnings.push(format!(
                "the translation in {name} was edited by hand, and may differ from the PlusCal algorithm; to discard the edits, run {translate}"
            )),
            _ => warnings.push(format!(
                "the TLA+ of {name} was checked, and not the PlusCal algorithm; after each edit of that, run {translate}"
            )),
        }
    }
    Ok(warnings)
}

/// A checksum says this about the algorithm or the translation.
#[derive(PartialEq)]
enum Part {
    Unchanged,
    Changed,
    Unknown,
}

/// Returns what the checksums say about the algorithm and about its translation.
fn compare_checksums(text: &str) -> Option<(Part, Part)> {
    let (header, rest) = text.split_once("BEGIN TRANSLATION")?.1.split_once('\n')?;
    let translation = rest.split_once("END TRANSLATION")?.0.rsplit_once('\n').unwrap_or_default().0;
    let recorded = |name| {
        let digits = header.split_once(&format!("chksum({name}) = \""))?.1.split_once('"')?.0;
        u32::from_str_radix(digits, 16).ok()
    };

    let algorithm = recorded("pcal").and_then(|checksum| compare_algorithm(text, translation, checksum));
    let translation = match recorded("tla") {
        Some(checksum) if checksum == crc32fast::hash(translation.replace('\n', "").as_bytes()) => {
            Part::Unchanged
        }
        // The checksum of other text depends on Java's character set.
        Some(_) if translation.is_ascii() => Part::Changed,
        _ => Part::Unknown,
    };
    Some((algorithm.unwrap_or(Part::Unknown), translation))
}

fn compare_algorithm(text: &str, translation: &str, checksum: u32) -> Option<Part> {
    // Every `--fair algorithm` has the same checksum, and no checksum covers the options.
    let start = text.find("--algorithm")? + "--algorithm".len();
    let has_options = text.split("PlusCal").skip(1).any(|rest| rest.trim_start().starts_with("options"));
    if text[..start].contains("--fair") || has_options {
        return None;
    }
    let tokens = tokens::tokenize(text, start);
    let algorithm = parse::parse(&tokens)?;

    // If the translation's fairness is not the algorithm's, the cause is either an edit or the translator's
    // command line.
    let declares_fairness = algorithm.processes.iter().any(|process| process.fairness.is_some());
    let fairness_differs =
        translation.contains("WF_vars(Next)") || declares_fairness != translation.contains("F_vars(");
    for default_fairness in ["unfair", "wf", "sf"] {
        for prints_columns in [true, false] {
            let mut printer = print::Printer { prints_columns, default_fairness, is_lossy: false };
            if crc32fast::hash(printer.algorithm(&algorithm)?.as_bytes()) == checksum {
                let is_proof = !printer.is_lossy && default_fairness == "unfair" && !fairness_differs;
                return is_proof.then_some(Part::Unchanged);
            }
        }
    }

    // The translator lists the symbols that it renames, and numbers the labels that it adds.
    let may_be_added = |label: &str| {
        label.ends_with(|last: char| last.is_ascii_digit())
            && !tokens.windows(2).any(|pair| pair[0].text == label && pair[1].text == ":")
            && translation.contains(&format!("\"{label}\""))
    };
    let mut defined_names = translation.lines().filter_map(|line| line.split([' ', '(']).next());
    // The translator records a renamed label or variable only in a comment of this wording.
    let is_rewritten = translation.contains(" changed to ") || defined_names.any(may_be_added);
    (!is_rewritten).then_some(Part::Changed)
}
