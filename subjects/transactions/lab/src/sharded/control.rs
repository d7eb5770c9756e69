//! The leader of group 0 runs the controller. A deposed leader may go on for a while beside its successor,
//! which does no harm.
use std::time::Duration;

use synod_transactions::sharded::{Controller, Entry, GroupId, Machine, Orders, Report, Stamped};

use super::{Data, Event, Message, ShardedNode, Timer, node::Out};

/// The timeout for a report doubles at most this many times. A large shard needs time on a slow link, and
/// copies of it would only add to that.
const MAX_BACKOFFS: u32 = 4;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Control {
    controller: Controller<Data>,
    backoffs: u32,
}

impl ShardedNode {
    /// Starts a controller for the change that is in progress, or stops one that has no work any more.
    pub(super) fn follow_configurations(&mut self, out: &mut Out) {
        let Machine::Configurations(all) = self.raft.state_machine() else { return };
        let next = all.next.as_ref().filter(|_| self.raft.is_leader());
        if next.map(|next| next.number) == self.control.as_ref().map(|it| it.controller.number()) {
            return;
        }
        let mut orders = Orders::default();
        let controller = next.map(|next| Controller::begin(&all.current, next, &mut orders));
        self.control = controller.map(|controller| Control { controller, backoffs: 0 });
        if self.control.is_none() {
            out.cancel_timer(Timer::Retry);
            self.announce_soon(out);
        }
        self.execute(orders, out);
    }

    pub(super) fn on_report(&mut self, from: GroupId, report: &Stamped<Report<Data>>, out: &mut Out) {
        let Some(control) = self.control.as_mut().filter(|it| !it.controller.is_done()) else { return };
        let mut orders = Orders::default();
        control.controller.on_report(from, report, &mut orders);
        if !orders.to_groups.is_empty() || control.controller.is_done() {
            control.backoffs = 0;
            self.execute(orders, out);
        }
    }

    pub(super) fn retry(&mut self, out: &mut Out) {
        let Some(control) = &mut self.control else { return };
        control.backoffs = (control.backoffs + 1).min(MAX_BACKOFFS);
        let mut orders = Orders::default();
        control.controller.repeat(&mut orders);
        self.execute(orders, out);
    }

    /// Sends each order to all servers of its group, of which the leader acts. When no move is left, it
    /// finishes the change.
    fn execute(&mut self, orders: Orders<Data>, out: &mut Out) {
        let Some(Control { controller, backoffs }) = &self.control else { return };
        orders.events.into_iter().for_each(|event| out.note(Event::Controller(event)));
        for (group, order) in orders.to_groups {
            self.config.members(group).for_each(|server| out.send(server, Message::Order(order.clone())));
        }
        let timeout = self.config.retry_interval.saturating_mul(1 << backoffs);
        out.set_timer(Timer::Retry, timeout..timeout);
        if controller.is_done() {
            self.propose(Entry::Finish { number: controller.number() }, out);
        }
    }

    pub(super) fn announce_soon(&self, out: &mut Out) {
        out.set_timer(Timer::Announce, Duration::ZERO..Duration::ZERO);
    }

    /// Tells all servers the current configuration. They keep it in memory only, so the leader repeats it.
    pub(super) fn announce(&mut self, out: &mut Out) {
        if !self.raft.is_leader() {
            return;
        }
        out.set_timer(Timer::Announce, self.config.announce_interval..self.config.announce_interval);
        let Machine::Configurations(all) = self.machine() else { return };
        // Every server knows the first configuration from its settings.
        let Some(routes) = Some(all.current.clone()).filter(|current| current.number > 0) else { return };
        let servers = (0..=self.config.groups()).flat_map(|group| self.config.members(GroupId(group)));
        for server in servers.filter(|server| *server != self.raft.id()) {
            out.send(server, Message::Routes(routes.clone()));
        }
        self.learn(&routes);
    }
}
