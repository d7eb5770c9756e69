//! A short sweep and a small model check accept the template's register. The template's own tests are among
//! the slow ones.
use synod::prelude::*;

use crate::{Ask, Register};

#[test]
fn the_register_survives_faults() {
    Sweep::new::<Register>().check(0..30);
}

#[test]
fn the_register_holds_in_every_order() {
    let budget = Budget { crashes: 1, requests: 2, ..Budget::default() };
    ModelCheck::<Register>::new(budget).client([Ask::Put(7)]).client([Ask::Get]).check();
}
