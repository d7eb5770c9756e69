//! Identifies the property that TLC found violated.
//!
//! TLC names a violated invariant. It names an action property only if its definition is a single `[][A]_v`.
//! For a definition with several parts, such as `Refines == A!Init /\ [][A!Next]_v`, it gives the part's
//! location. TLC 2.15 does not say which temporal property failed, and current versions do.
use std::path::Path;

/// Returns the name of the violated property, as far as it can be known.
///
/// `reported` is TLC's description of it, `cfg` is the text of the model's cfg, and `folder` contains the
/// modules.
pub(super) fn name_of(reported: Option<&str>, cfg: &str, folder: &Path) -> Option<String> {
    let properties = properties(cfg);
    // With only one candidate, TLC's description does not matter.
    if let [only] = properties[..] {
        return Some(only.to_owned());
    }
    let reported = reported?;
    if properties.contains(&reported) {
        return Some(reported.to_owned());
    }
    Some(definition_at(reported, folder).unwrap_or_else(|| reported.to_owned()))
}

/// Returns the names below `PROPERTY` or `PROPERTIES`.
fn properties(cfg: &str) -> Vec<&str> {
    crate::cfg::checked_properties(cfg)
        .filter(|(section, _)| section.starts_with("PROPERT"))
        .map(|(_, name)| name)
        .collect()
}

/// Returns the name of the definition that this place is in:
/// `line 122, col 23 to line 122, col 41 of module TwoPhase`.
fn definition_at(place: &str, folder: &Path) -> Option<String> {
    let (line, rest) = place.strip_prefix("line ")?.split_once(',')?;
    let (_, module) = rest.rsplit_once(" of module ")?;
    let text = synod_cli_encoding::read(folder.join(format!("{module}.tla"))).ok()?;
    let before: Vec<&str> = text.lines().take(line.parse().ok()?).collect();
    before.into_iter().rev().find_map(|line| {
        let (head, _) = line.split_once("==")?;
        let name = head.split('(').next()?.trim_end();
        let is_name = !name.is_empty() && name.chars().all(|c| c.is_alphanumeric() || c == '_');
        is_name.then(|| name.to_owned())
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::constants::checkout_specs;

    const SEVERAL: &str = "SPECIFICATION Spec\nINVARIANT TypeOK\nPROPERTIES\n  Refines \\* as GrowsOnly\n  Agreement\nCONSTANTS\n  RM = {r1}";

    #[test]
    fn a_property_is_named_whatever_tlc_calls_it() {
        let specs = checkout_specs();
        let folder = specs.folder().join("atomic-commit");
        let spec = std::fs::read_to_string(folder.join("TwoPhase.tla")).expect("it is there");
        let line = 1 + spec.lines().position(|line| line.starts_with("Refines ==")).expect("it refines");
        let place = format!("line {line}, col 23 to line {line}, col 41 of module TwoPhase");
        let name = |reported: Option<&str>, cfg| name_of(reported, cfg, &folder);

        assert_eq!(name(Some(&place), SEVERAL).as_deref(), Some("Refines"));
        assert_eq!(name(Some("Agreement"), SEVERAL).as_deref(), Some("Agreement"));
        assert_eq!(name(None, SEVERAL), None, "it may be either");
        for reported in [None, Some("Part"), Some(&*place)] {
            assert_eq!(name(reported, "PROPERTY Whole\nCONSTANT N = 1").as_deref(), Some("Whole"));
        }
        // A location that cannot be resolved is still reported.
        let elsewhere = "line 1, col 1 to line 1, col 2 of module Nowhere";
        assert_eq!(name(Some(elsewhere), SEVERAL).as_deref(), Some(elsewhere));
    }
}
