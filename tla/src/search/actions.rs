//! Names the action of a step, and the actions that have no step.
//!
//! `entered` lists the sites that the evaluation of a step passed through, the outermost first. An `Action` has the name and location of
//! a definition or disjunct, and may occur at several sites.
use crate::translate::Action;

/// One use of a definition or an unnamed disjunct in the next-state relation.
pub(super) struct Site {
    /// Its index in the list of the translation's actions.
    pub(super) action: usize,
    pub(super) parent: Option<usize>,
    /// Whether only disjunctions, `\E` and definitions enclose it.
    pub(super) is_top: bool,
    /// Whether it is a choice of its own, and neither a conjunct nor a mere list of named actions.
    pub(super) is_alternative: bool,
    /// Whether it gives a variable its next value.
    pub(super) assigns: bool,
    pub(super) has_fired: bool,
}

/// TLC names a step after the innermost definition that contains all of it.
pub(super) fn of_step(entered: &[usize], sites: &[Site], actions: &[Action]) -> Option<usize> {
    let named = || entered.iter().map(|it| &sites[*it]).filter(|it| actions[it.action].name.is_some());
    named().rfind(|it| it.is_top).or_else(|| named().next()).map(|it| it.action)
}

/// Returns the names of the alternatives that produced no step at any of their sites.
pub(super) fn never_fired(sites: &[Site], actions: &[Action]) -> Vec<String> {
    let is_dead = |site: &Site| !sites.iter().any(|it| it.action == site.action && it.has_fired);
    let title = |site: &Site| actions[site.action].title();
    let mut all = Vec::new();
    for (number, site) in sites.iter().enumerate() {
        let mut outer = std::iter::successors(site.parent, |it| sites[*it].parent).map(|it| &sites[it]);
        // An unnamed disjunct is not reported if an enclosing action never fires either.
        let is_covered = title(site).is_none() && outer.clone().any(is_dead);
        if !site.is_alternative || !site.assigns || !is_dead(site) || is_covered {
            continue;
        }
        let mut parts = sites.iter().filter(|it| it.parent == Some(number) && it.assigns);
        let only = parts.next().filter(|first| is_dead(first) && parts.all(|it| it.action == first.action));
        let name = title(site).or_else(|| only.and_then(title)).unwrap_or_else(|| {
            let owner = outer.find_map(title).map_or(String::new(), |name| format!(" of {name}"));
            format!("a disjunct{owner} in line {}", actions[site.action].at.line)
        });
        if !all.contains(&name) {
            all.push(name);
        }
    }
    all
}
