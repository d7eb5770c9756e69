//! One test for each rule of OTP's supervisor. `scripts/compare-erlang` compares the same rules with Erlang
//! itself.
use std::time::Duration;

use synod_concurrency::{
    Command::{Crash, Finish, Start},
    Config, Restart,
    Strategy::{OneForAll, OneForOne, RestForOne},
    Timer,
};

use crate::tree::{check, flat, log, send_command, settle, started};

#[test]
fn one_for_one_restarts_only_the_child() {
    check(&mut started(flat(OneForOne, 1)), Crash, 3, "start n3");
}

/// The intensity is 1, so this also shows that the four starts count as one restart.
#[test]
fn one_for_all_stops_in_reverse_and_starts_in_order() {
    let expected = "shutdown n5, shutdown n4, shutdown n2, start n2, start n3, start n4, start n5";
    check(&mut started(flat(OneForAll, 1)), Crash, 3, expected);
}

#[test]
fn rest_for_one_leaves_earlier_children_alone() {
    check(
        &mut started(flat(RestForOne, 1)),
        Crash,
        3,
        "shutdown n5, shutdown n4, start n3, start n4, start n5",
    );
}

#[test]
fn the_intensity_counts_the_restarts_of_all_children() {
    let tree = &mut started(flat(OneForOne, 1));
    check(tree, Crash, 2, "start n2");
    check(tree, Crash, 4, "shutdown n5, shutdown n3, shutdown n2, shutdown n1");
    check(tree, Start, 1, "start n1, start n2, start n3, start n4, start n5");
    check(tree, Crash, 2, "start n2");
}

#[test]
fn a_restart_counts_for_one_period() {
    let tree = &mut started(flat(OneForOne, 2));
    check(tree, Crash, 2, "start n2");
    check(tree, Crash, 2, "start n2");
    tree.fire(1, Timer::Expire(0));
    check(tree, Crash, 2, "start n2");
    check(tree, Crash, 5, "shutdown n4, shutdown n3, shutdown n2, shutdown n1");
}

#[test]
fn the_restart_type_and_the_reason_decide_on_a_restart() {
    for (restart, after_finish, after_crash) in [
        (Restart::Permanent, "start n2", "start n2"),
        (Restart::Transient, "", "start n2"),
        (Restart::Temporary, "", ""),
    ] {
        let mut config = flat(OneForOne, 1);
        config.place(2).restart = restart;
        check(&mut started(config.clone()), Finish, 2, after_finish);
        check(&mut started(config), Crash, 2, after_crash);
    }
}

#[test]
fn a_siblings_restart_ends_a_temporary_child_and_revives_a_transient_one() {
    let mut config = flat(OneForAll, 1);
    config.place(3).restart = Restart::Transient;
    config.place(4).restart = Restart::Temporary;
    let tree = &mut started(config);
    check(tree, Finish, 3, "");
    check(tree, Crash, 2, "shutdown n5, shutdown n4, start n2, start n3, start n5");
}

#[test]
fn a_transient_supervisor_that_gives_up_is_not_restarted() {
    let mut config = Config::with_parents(&[1, 2]);
    config.place(2).restart = Restart::Transient;
    config.place(2).intensity = 0;
    check(&mut started(config), Crash, 3, "shutdown n2");
}

#[test]
fn nested_intensities_multiply() {
    let mut config = Config::with_parents(&[1, 2]);
    config.place(1).intensity = 10;
    config.place(2).intensity = 10;
    let tree = &mut started(config);
    let mut starts = 1;
    for _ in 0..200 {
        send_command(tree, Crash, 3);
        starts += settle(tree).matches("start n3").count();
    }
    assert_eq!((starts, tree.node(1).whereis()), (11 * 11, None));
}

#[test]
fn a_slow_child_is_killed_at_its_limit_and_brutal_kill_does_not_wait() {
    let mut config = flat(RestForOne, 1);
    config.place(4).cleanup = Duration::from_secs(9);
    config.place(5).cleanup = Duration::from_secs(9);
    config.place(5).shutdown = Some(Duration::ZERO);
    let tree = &mut started(config);
    send_command(tree, Crash, 3);
    assert_eq!(log(tree), "kill n5");
    tree.fire(1, Timer::Limit);
    assert_eq!(settle(tree), "kill n4, start n3, start n4, start n5");
    assert!(!tree.is_armed(4, Timer::Cleanup), "the new n4 would end the cleanup of the old one");
}

/// OTP's documentation warns of this: a supervisor with a time limit may be killed before its children have
/// stopped.
#[test]
fn a_supervisor_that_is_killed_at_its_limit_leaves_an_orphan() {
    let mut config = Config::with_parents(&[1, 1, 2]);
    config.place(1).strategy = OneForAll;
    config.place(1).intensity = 2;
    config.place(2).shutdown = Some(Duration::from_secs(1));
    config.place(4).cleanup = Duration::from_secs(2);
    let tree = &mut started(config);
    send_command(tree, Crash, 3);
    assert_eq!(log(tree), "");
    tree.fire(1, Timer::Limit);
    let failed_start = "start n2, taken n4, shutdown n2";
    assert_eq!(log(tree), format!("kill n2, {failed_start}, {failed_start}, shutdown n1"));
    tree.fire(4, Timer::Cleanup);
    assert_eq!(settle(tree), "shutdown n4");
}
