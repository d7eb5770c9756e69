//! Suggests corrections for unknown names.

/// Returns the nearest known names, as in `did you mean network.loss?`, or all of them if none is near.
pub(crate) fn suggestion(name: &str, known: &[impl AsRef<str>]) -> String {
    did_you_mean(name, known).unwrap_or_else(|| {
        format!("valid names: {}", known.iter().map(AsRef::as_ref).collect::<Vec<_>>().join(", "))
    })
}

/// Returns the nearest known names, as in `did you mean network.loss?`, if any is near.
pub(crate) fn did_you_mean(name: &str, known: &[impl AsRef<str>]) -> Option<String> {
    let mut ranked: Vec<(usize, &str)> =
        known.iter().map(|known| (strsim::levenshtein(name, known.as_ref()), known.as_ref())).collect();
    ranked.sort_unstable();
    // People often remember only the part behind the last dot.
    let has_same_last_part = |known: &str| known.rsplit('.').next() == name.rsplit('.').next();
    let near: Vec<&str> = ranked
        .iter()
        .filter(|(distance, known)| *distance <= 2 || has_same_last_part(known))
        .map(|(_, known)| *known)
        .take(3)
        .collect();
    (!near.is_empty()).then(|| format!("did you mean {}?", near.join(" or ")))
}
