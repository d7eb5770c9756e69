//! Old names still compile, and each of them warns. The file fails to compile if a warning is missing.
#![deny(unfulfilled_lint_expectations)]
use std::any::TypeId;

#[expect(deprecated)]
use synod::chronicle;
#[expect(deprecated)]
use synod::chronicle::Chronicle;
#[expect(deprecated)]
use synod::chronicle::Line;
#[expect(deprecated)]
use synod::simulator::Machine;
#[expect(deprecated)]
use synod::simulator::TimeTravel;
#[expect(deprecated)]
use synod::simulator::Turned;
use synod::{simulator::Override, summary};

use crate::Server;

#[test]
#[allow(deprecated, reason = "the imports above check the warnings")]
fn old_names_are_the_same_types() {
    fn same<Old: ?Sized + 'static, New: ?Sized + 'static>() {
        assert_eq!(TypeId::of::<Old>(), TypeId::of::<New>());
    }
    same::<dyn Chronicle<Server>, dyn summary::Summary<Server>>();
    same::<Line, summary::Line>();
    same::<chronicle::Untold, summary::Untold>();
    same::<Turned, Override>();
}

#[allow(deprecated, dead_code, reason = "this function only has to compile")]
fn position<M: Machine>(travel: &TimeTravel<M>) -> u64 {
    travel.position()
}
