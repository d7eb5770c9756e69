//! `synod check` on an algorithm that brings no scopes.
use synod::Entry;
use synod_lab::explore::Options;

use crate::Register;

#[test]
fn an_algorithm_without_scopes_is_explored() {
    let check = Entry::of::<Register>("").check.expect("every algorithm has a scope");
    let options = Options { budget: Some("crashes=0".into()), ..Options::default() };
    let explored = (check.explore)(&options, &|_| true).expect("it can be explored");
    assert!(explored.found.is_none() && explored.is_conclusive());
    let seen: Vec<_> = explored.sometimes.iter().filter(|about| about.did).map(|about| about.name).collect();
    assert_eq!(seen, ["a call returned"]);
    assert_eq!(explored.counts.unique, 19_014);
}
