//! Finds the call that waited longest across a change of leader.
use std::{collections::BTreeMap, fmt::Display, time::Duration};

use synod_protocol::{Answer, Caller, ClientId, Node, NodeId, Step, StepKind, Time};

use super::Leaders;

/// Follows the calls of all clients, and remembers the longest wait over a change of leader.
#[derive(Debug)]
pub struct Waits<R> {
    /// The open call of each client.
    open: BTreeMap<ClientId, Call<R>>,
    leader: Option<NodeId>,
    longest: Option<Wait<R>>,
    now: Time,
}

#[derive(Clone, Debug)]
struct Call<R> {
    number: u64,
    since: Time,
    request: R,
    /// The old and the new leader of the first change since the call began.
    leader_change: Option<(NodeId, NodeId)>,
}

#[derive(Clone, Debug)]
struct Wait<R> {
    client: ClientId,
    call: Call<R>,
    took: Duration,
    is_answered: bool,
}

/// A derive would require `R: Default`.
impl<R> Default for Waits<R> {
    fn default() -> Self {
        Waits { open: BTreeMap::new(), leader: None, longest: None, now: Time::ZERO }
    }
}

impl<R: Clone> Waits<R> {
    /// Observes the next step of the run.
    pub fn watch<N: Node<Request = R>>(&mut self, step: &Step<'_, N>) {
        self.now = step.at;
        match &step.what {
            // A retry belongs to the call that is already open, so it does not restart the wait.
            StepKind::Called { caller, request, .. } if !self.is_open(*caller) => {
                let request = R::clone(request);
                let call = Call { number: caller.number, since: step.at, request, leader_change: None };
                self.open.insert(caller.client, call);
            }
            StepKind::Returned { caller, answer, .. } if matches!(**answer, Answer::Done(_)) => {
                self.close_call(*caller, true);
            }
            StepKind::GaveUp { caller } => self.close_call(*caller, false),
            _ => {}
        }
    }

    /// Copies the latest leader from `leaders`. Call it after each event.
    pub fn follow(&mut self, leaders: &Leaders) {
        if let Some(latest) = leaders.elected().last() {
            self.leads(latest.node);
        }
    }

    /// Records that this node is now the leader.
    pub fn leads(&mut self, node: NodeId) {
        if let Some(before) = self.leader.replace(node).filter(|before| *before != node) {
            for call in self.open.values_mut() {
                call.leader_change.get_or_insert((before, node));
            }
        }
    }

    fn is_open(&self, caller: Caller) -> bool {
        self.open.get(&caller.client).is_some_and(|call| call.number == caller.number)
    }

    fn close_call(&mut self, caller: Caller, is_answered: bool) {
        if self.is_open(caller)
            && let Some(call) = self.open.remove(&caller.client)
        {
            self.longest = self.wait_if_longest(caller.client, &call, is_answered).or(self.longest.take());
        }
    }

    /// Returns the wait until now, if it was over a change of leader and is the longest so far.
    fn wait_if_longest(&self, client: ClientId, call: &Call<R>, is_answered: bool) -> Option<Wait<R>> {
        let took = Duration::from_nanos(self.now.0 - call.since.0);
        let is_longer = self.longest.as_ref().is_none_or(|longest| took > longest.took);
        (call.leader_change.is_some() && is_longer).then(|| Wait {
            client,
            call: call.clone(),
            took,
            is_answered,
        })
    }

    /// Appends a line about the longest wait to `summary`, if a call spanned a change of leader. `describe`
    /// formats a request.
    pub fn below(&self, summary: String, describe: fn(&R) -> String) -> String {
        match self.longest_wait_text(describe) {
            Some(line) => format!("{summary}\n{line}"),
            None => summary,
        }
    }

    fn longest_wait_text(&self, describe: fn(&R) -> String) -> Option<String> {
        // A call that is still pending may have waited longer than all finished ones.
        let pending =
            self.open.iter().filter_map(|(client, call)| self.wait_if_longest(*client, call, false));
        let longest = pending.max_by_key(|wait| wait.took).or_else(|| self.longest.clone())?;
        let Wait { client, call: Call { request, leader_change, .. }, took, is_answered } = longest;
        let (before, after) = leader_change?;
        let took = took.as_secs_f64();
        let call = waiting_call(client, &describe(&request));
        let in_vain = if is_answered { "" } else { " without a response" };
        Some(format!(
            "longest wait over a change of leader: {took:.3} s{in_vain}, {call}, while {after} took over from {before}"
        ))
    }
}

/// Names the call in the line about the longest wait. `synod run --otlp` finds that line by this text, to add
/// the id of the call's trace.
#[doc(hidden)]
pub fn waiting_call(client: impl Display, request: &str) -> String {
    format!("by {client} for `{request}`")
}

#[cfg(test)]
mod tests {
    use std::borrow::Cow;

    use synod_kv::{Command, Store};
    use synod_protocol::{PacketId, Place};
    use synod_raft::Raft;

    use super::*;

    /// Returns the line about the longest wait in a run in which n1 leads from 1 s on, and n2 from 10 s on.
    /// Each call is given as its client, and the seconds at which it begins and ends.
    fn longest_wait_line(calls: &[(u32, u64, Option<u64>)]) -> Option<String> {
        let mut waits = Waits::<Command>::default();
        for second in 0..20 {
            for &(client, since, until) in calls {
                let caller = Caller { client: ClientId(client), number: since, via: NodeId(1) };
                let packet = PacketId(0);
                let what = match (second == since, until == Some(second)) {
                    (true, _) => {
                        StepKind::Called { packet, caller, request: Cow::Owned(Command::Get { key: 7 }) }
                    }
                    (_, true) => StepKind::GaveUp { caller },
                    _ => continue,
                };
                let at = Time(second * 1_000_000_000);
                waits.watch(&Step::<Raft<Store>> {
                    number: 0,
                    at,
                    place: Place::Client(caller.client),
                    what,
                });
            }
            match second {
                1 => waits.leads(NodeId(1)),
                10 => waits.leads(NodeId(2)),
                _ => {}
            }
        }
        waits.longest_wait_text(|_| "it".to_owned())
    }

    #[test]
    fn the_longest_wait_over_a_change_of_leader_is_told() {
        // The first election is not a change of leader, and neither call spans the second.
        assert_eq!(longest_wait_line(&[(1, 0, Some(9)), (2, 11, Some(19))]), None);
        let longest = "longest wait over a change of leader: 4.000 s without a response, by c2 for `it`, while n2 took over from n1";
        assert_eq!(
            longest_wait_line(&[(1, 9, Some(12)), (2, 8, Some(12)), (3, 0, Some(9))]).as_deref(),
            Some(longest)
        );
        // A call that is still pending at the end counts too.
        let pending =
            longest_wait_line(&[(1, 9, Some(12)), (2, 7, None), (3, 19, None)]).expect("a call waits");
        insta::assert_snapshot!(pending, @"longest wait over a change of leader: 12.000 s without a response, by c2 for `it`, while n2 took over from n1");
    }
}
