//! Signals that cross, overtake each other, or come twice.
use std::time::Duration;

use synod_concurrency::{Command::Crash, Config, Strategy::OneForAll, Timer};
use synod_protocol::NodeId;

use crate::tree::{flat, log, send_command, settle, started};

#[test]
fn two_crashes_at_once_cost_one_restart() {
    let tree = &mut started(flat(OneForAll, 1));
    send_command(tree, Crash, 2);
    send_command(tree, Crash, 3);
    assert_eq!(settle(tree), "shutdown n5, shutdown n4, start n2, start n3, start n4, start n5");
}

/// The new n2 asks for a new n3, and that request overtakes the exit signal of the old n2.
#[test]
fn signals_are_handled_once_and_in_the_order_of_their_sender() {
    let tree = &mut started(Config::with_parents(&[1, 2]));
    send_command(tree, Crash, 2);
    tree.deliver_if(|envelope| envelope.to != NodeId(3));
    assert_eq!(tree.kinds_on_the_way(), [(2, 3, "Exit"), (2, 3, "Start")]);
    tree.network.reverse();
    tree.network.extend(tree.network.clone());
    assert_eq!(settle(tree), "start n2, killed n3, start n3");
}

/// The orphan ends while the new n2 waits for the answer to its `Start`.
#[test]
fn an_orphans_exit_is_no_answer_to_the_new_supervisor() {
    let mut config = Config::with_parents(&[1, 2]);
    config.place(3).cleanup = Duration::from_secs(1);
    let tree = &mut started(config);
    send_command(tree, Crash, 2);
    tree.deliver_link(2, 3);
    tree.deliver_if(|envelope| envelope.to != NodeId(3));
    tree.fire(3, Timer::Cleanup);
    assert_eq!(settle(tree), "start n2, killed n3, start n3");
}

#[test]
fn a_child_that_is_starting_learns_of_its_supervisors_end() {
    let tree = &mut started(Config::with_parents(&[1]));
    send_command(tree, Crash, 2);
    tree.deliver_link(2, 1);
    send_command(tree, Crash, 1);
    assert_eq!(log(tree), "start n2, killed n2");
}
