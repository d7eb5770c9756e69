//! Tells whether a PlusCal algorithm has changed since its translation to TLA+, which is all that either
//! engine reads.
//!
//! The translator records two checksums: one of its printed syntax tree, and one of the translation. The
//! submodules reproduce that tree, except for procedures, added labels and renamed symbols. For those, the
//! translator itself runs on a copy.
//!
//! It also runs for an algorithm with options. A line break within an expression counts as an edit, and a
//! translation made with `-debug` or `-version 1.4` may be called stale.
//!
//! If only the algorithm has changed, there is no verdict, and the exit code is 2. If only the translation
//! has changed, there is a warning. If the translator must run, and `TLA2TOOLS_JAR` is missing or the result
//! differs, the check is inconclusive.
mod tokens;
mod parse;
mod print;

use std::path::Path;

use crate::{TlaError, module::texts_from, tlc, translate::layout};
use print::Printer;

/// Returns a warning for each algorithm in a module, or in one that it extends or instantiates. An algorithm
/// gets none if its translation proves current.
///
/// # Errors
/// A translation is missing or stale, or it has a checksum and may be stale.
pub(crate) fn warnings(root: &Path) -> Result<Vec<String>, TlaError> {
    let mut warnings = Vec::new();
    for (file, text) in texts_from(root) {
        if start_of_algorithm(&text).is_none() {
            continue;
        }
        let jar = tlc::jar().unwrap_or_else(|_| "tla2tools.jar".into());
        let translate = format!(
            "`java -cp {} pcal.trans -nocfg {}`",
            synod_cli_shell::quote(&jar.to_string_lossy()),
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
        match compare_checksums(&text) {
            (Part::Unchanged, Part::Unchanged) => {}
            (Part::Changed, Part::Unchanged) => {
                let why = format!(
                    "the translation is stale, because the PlusCal algorithm has changed since; run {translate}"
                );
                return Err(TlaError::BadModule { path: file, why });
            }
            (Part::Unchanged, Part::Changed) => warnings.push(format!(
                "the translation in {name} was edited by hand, and may differ from the PlusCal algorithm; to discard the edits, run {translate}"
            )),
            // Without a checksum, nothing claims that the TLA+ follows the algorithm.
            (Part::Unchanged | Part::Unrecorded, _) => warnings.push(format!(
                "the TLA+ of {name} was checked, and not the PlusCal algorithm; after each edit of that, run {translate}"
            )),
            _ if translates_alike(&file, &text) => {}
            (_, translation) => {
                let edits = if translation == Part::Changed { ", which discards what was edited by hand" } else { "" };
                let why = format!(
                    "the translation may be stale; run {translate}{edits}, and set TLA2TOOLS_JAR to that jar. To check \
                     the TLA+ as it is, delete the checksums from the line `BEGIN TRANSLATION`"
                );
                return Err(TlaError::Inconclusive { path: file, why });
            }
        }
    }
    Ok(warnings)
}

/// Returns whether the translator is installed, and writes the translation that the module has.
fn translates_alike(file: &Path, text: &str) -> bool {
    let Some((_, old, _)) = split_translation(text) else { return false };
    // The copy lacks the translation, in case the translator leaves it as it is.
    let Some(fresh) = tlc::translate_pluscal(file, &text.replacen(old, "", 1)) else { return false };
    split_translation(&fresh).is_some_and(|(_, new, _)| layout(new) == layout(old))
}

/// A checksum says this about the algorithm or the translation. The most reassuring result is the least.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Part {
    Unchanged,
    Unknown,
    Unrecorded,
    Changed,
}

/// The two forms in which translators record their checksums.
#[derive(Clone, Copy, PartialEq)]
enum Form {
    /// `chksum(pcal) = "…" /\ chksum(tla) = "…"` covers the tree as the translation has left it.
    Crc32,
    /// Translator 1.9 writes `PCal-…` and `TLA-…`, and covers the tree as it was parsed.
    Md5,
}

impl Form {
    /// Returns the recorded checksums of the algorithm and of the translation. `header` and `footer` are the
    /// lines around the translation.
    fn recorded(self, header: &str, footer: &str) -> [Option<u128>; 2] {
        let places = match self {
            Form::Crc32 => [(header, "chksum(pcal) = \""), (header, "chksum(tla) = \"")],
            Form::Md5 => [(header, "PCal-"), (footer, "TLA-")],
        };
        places.map(|(line, prefix)| {
            let digits = line.rsplit_once(prefix)?.1.split(['"', ' ']).next()?;
            u128::from_str_radix(digits, 16).ok()
        })
    }

    fn checksum(self, text: &str) -> u128 {
        match self {
            Form::Crc32 => crc32fast::hash(text.as_bytes()).into(),
            Form::Md5 => u128::from_be_bytes(md5::compute(text).0),
        }
    }
}

/// Returns what the checksums say about the algorithm and about its translation.
fn compare_checksums(text: &str) -> (Part, Part) {
    let Some((header, translation, footer)) = split_translation(text) else {
        return (Part::Unrecorded, Part::Unrecorded);
    };

    let mut results = Vec::new();
    for form in [Form::Crc32, Form::Md5] {
        let [of_algorithm, of_translation] = form.recorded(header, footer);
        if of_algorithm.is_none() && of_translation.is_none() {
            continue;
        }

        let algorithm = match of_algorithm {
            Some(sum) => compare_algorithm(text, translation, form, sum).unwrap_or(Part::Unknown),
            None => Part::Unrecorded,
        };
        let translation = match of_translation {
            Some(sum) if sum == form.checksum(&translation.replace('\n', "")) => Part::Unchanged,
            // The checksum of other text depends on Java's character set.
            Some(_) if translation.is_ascii() => Part::Changed,
            _ => Part::Unknown,
        };
        results.push((algorithm, translation));
    }

    // A file that has met both translators has both forms, and the one that fits the translation is the
    // later.
    let later = results.into_iter().min_by_key(|(algorithm, translation)| (*translation, *algorithm));
    later.unwrap_or((Part::Unrecorded, Part::Unrecorded))
}

/// Returns the rest of the line `BEGIN TRANSLATION`, the translation, and the rest of the line that ends it.
fn split_translation(text: &str) -> Option<(&str, &str, &str)> {
    let (header, rest) = text.split_once("BEGIN TRANSLATION")?.1.split_once('\n')?;
    let (translation, rest) = rest.split_once("END TRANSLATION")?;
    Some((
        header,
        translation.rsplit_once('\n').unwrap_or_default().0,
        rest.lines().next().unwrap_or_default(),
    ))
}

fn compare_algorithm(text: &str, translation: &str, form: Form, checksum: u128) -> Option<Part> {
    let (start, is_fair) = start_of_algorithm(text)?;
    let has_options = text.split("PlusCal").skip(1).any(|rest| rest.trim_start().starts_with("options"));
    // Every `--fair algorithm` has the same CRC, and no checksum covers the options.
    if is_fair && form == Form::Crc32 || has_options {
        return None;
    }
    let tokens = tokens::tokenize(text, start);
    let algorithm = parse::parse(&tokens)?;

    // If the translation's fairness is not the algorithm's, the cause is either an edit or the translator's
    // command line.
    let declares_fairness = is_fair || algorithm.processes.iter().any(|process| process.fairness.is_some());
    let fairness_differs = is_fair != translation.contains("WF_vars(Next)")
        || declares_fairness != translation.contains("F_vars(");
    let is_translated = form == Form::Crc32;
    for default_fairness in ["unfair", "wf", "sf"] {
        for prints_columns in [true, false] {
            let mut printer = Printer { is_translated, prints_columns, default_fairness, is_lossy: false };
            if form.checksum(&printer.algorithm(&algorithm)?) == checksum {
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
    let is_renamed = is_translated && translation.contains(" changed to ");
    let is_rewritten = is_renamed || defined_names.any(may_be_added);
    (!is_rewritten).then_some(Part::Changed)
}

/// Returns the position after the first `--algorithm` or `--fair algorithm`, and whether it is the latter.
fn start_of_algorithm(text: &str) -> Option<(usize, bool)> {
    for (at, _) in text.match_indices("--") {
        let rest = &text[at + 2..];
        // An odd number of dashes leaves one over.
        let rest = rest.strip_prefix('-').unwrap_or(rest);
        let after_fair = rest.strip_prefix("fair").map(str::trim_start);
        if let Some(rest) = after_fair.unwrap_or(rest).strip_prefix("algorithm") {
            return Some((text.len() - rest.len(), after_fair.is_some()));
        }
    }
    None
}
