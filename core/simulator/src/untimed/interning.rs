//! Replaces the timers and requests of actions by numbers, so that the code that shrinks them is compiled
//! only once.
//!
//! A request may reuse an earlier response, such as a lock's token. Shrinking changes the responses, so such
//! a request is rebuilt each time. For example, `unlock(7)` is stored as "unlock with the latest token", and
//! becomes `unlock(1)` once the earlier locks are removed.
use synod_protocol::{Caller, ClientCall, Effects, Never, Node, NodeId};

use super::Action;
use super::cluster::have_same_name;
use super::flights::digest;
use crate::ReuseResponse;
use crate::repeat::with_each_response;

/// Stands for a node whose timers and requests are numbers: their indices in [`Interner`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct InternedNode;

pub(super) type InternedAction = Action<InternedNode>;

/// No such node runs. It only names the types of its actions.
impl Node for InternedNode {
    type Config = ();
    type Message = Never;
    type Timer = u32;
    type Request = u32;
    type Response = Never;
    type Event = Never;
    type Record = Never;
    type Durable = ();
    type View = ();

    fn boot(_: NodeId, (): &(), (): (), _: &mut Effects<Self>) -> Self {
        InternedNode
    }
    fn on_message(&mut self, _: NodeId, message: &Never, _: &mut Effects<Self>) {
        match *message {}
    }
    fn on_timer(&mut self, _: u32, _: &mut Effects<Self>) {}
    fn on_request(&mut self, _: Caller, _: &u32, _: &mut Effects<Self>) {}
    fn view(&self) {}
}

/// The timers and requests of a list of actions.
pub(super) struct Interner<N: Node> {
    /// In ascending order, so that numbers compare as timers do.
    timers: Vec<N::Timer>,
    /// Equal requests are here once, so that numbers are equal where requests are.
    requests: Vec<InternedRequest<N>>,
    /// Inserts an earlier response into a request, if the algorithm's requests reuse any.
    insert_response: Option<ReuseResponse<N>>,
}

struct InternedRequest<N: Node> {
    request: N::Request,
    /// The position of the reused response among those that fit the request, where 0 is the latest.
    reused_response: Option<usize>,
}

impl<N: Node> Interner<N> {
    /// Replaces timers and requests by numbers. `reused_response` gives the response that each action's
    /// request reuses.
    pub(super) fn intern(
        actions: &[Action<N>],
        insert_response: Option<ReuseResponse<N>>,
        reused_response: &[Option<usize>],
    ) -> (Self, Vec<InternedAction>) {
        let mut timers = Vec::new();
        let mut requests = Vec::<InternedRequest<N>>::new();
        let mut digests = Vec::new();
        // Timers are numbered in sorted order, so all are collected first.
        for action in actions {
            if let Action::Fire { timer, .. } = action
                && let Err(index) = timers.binary_search(timer)
            {
                timers.insert(index, *timer);
            }
        }

        let number_of_timer = |timer: &N::Timer| timers.binary_search(timer).unwrap_or_default() as u32;
        // Requests are numbered in order of appearance. The digest saves most full comparisons.
        let mut number_of_request = |request: &N::Request, reused_response: Option<usize>| {
            let digest = digest(request);
            let is_same = |(other, known): (&u64, &InternedRequest<N>)| {
                *other == digest && known.reused_response == reused_response && known.request == *request
            };
            let index = digests.iter().zip(&requests).position(is_same).unwrap_or(requests.len());
            if index == requests.len() {
                digests.push(digest);
                requests.push(InternedRequest { request: request.clone(), reused_response });
            }
            index as u32
        };

        let mut numbered = Vec::new();
        for (action, index) in actions.iter().zip(0..) {
            let reused_response = reused_response.get(index).copied().flatten();
            let number_of_request = |request: &N::Request| number_of_request(request, reused_response);
            numbered.push(map_action(action, number_of_timer, number_of_request));
        }
        (Interner { timers, requests, insert_response }, numbered)
    }

    /// Returns the real action, with a reused response taken from `calls`. Returns `None` if it needs such a
    /// response, and none fits.
    pub(super) fn action_after_calls(
        &self,
        action: &InternedAction,
        calls: &[ClientCall<N>],
    ) -> Option<Action<N>> {
        if let Action::Request { request, .. } = action
            && let InternedRequest { request, reused_response: Some(index) } =
                &self.requests[*request as usize]
        {
            // Each variant is the request with another earlier response in it. If too few are left, the
            // oldest is used.
            let mut variants = with_each_response(self.insert_response?, request, calls);
            let request = variants.swap_remove((*index).min(variants.len().checked_sub(1)?));
            return Some(self.action_with_request(action, |_| request.clone()));
        }
        Some(self.original_action(action))
    }

    /// Returns the action with the request as it was in the original list.
    pub(super) fn original_action(&self, action: &InternedAction) -> Action<N> {
        self.action_with_request(action, |request| self.requests[*request as usize].request.clone())
    }

    fn action_with_request(
        &self,
        action: &InternedAction,
        request: impl FnMut(&u32) -> N::Request,
    ) -> Action<N> {
        map_action(action, |timer| self.timers[*timer as usize], request)
    }

    /// Returns the number of this timer, or else of one with the same enum variant. Its fields may contain a
    /// call number, which shrinking changes.
    pub(super) fn timer_number(&self, timer: &N::Timer) -> Option<u32> {
        let exact = self.timers.binary_search(timer).ok();
        exact
            .or_else(|| self.timers.iter().position(|other| have_same_name(other, timer)))
            .map(|index| index as u32)
    }
}

fn map_action<N: Node, M: Node>(
    action: &Action<N>,
    new_timer: impl Fn(&N::Timer) -> M::Timer,
    mut new_request: impl FnMut(&N::Request) -> M::Request,
) -> Action<M> {
    match action {
        Action::Deliver(address) => Action::Deliver(address.clone()),
        Action::Drop(address) => Action::Drop(address.clone()),
        Action::Fire { node, timer } => Action::Fire { node: *node, timer: new_timer(timer) },
        Action::Crash { node, lose } => Action::Crash { node: *node, lose: *lose },
        Action::Boot { node } => Action::Boot { node: *node },
        Action::Wipe { node } => Action::Wipe { node: *node },
        Action::Choose { node, values } => Action::Choose { node: *node, values: values.clone() },
        Action::ChooseAtStart { node, values } => {
            Action::ChooseAtStart { node: *node, values: values.clone() }
        }
        Action::Request { client, via, request, arrives } => {
            Action::Request { client: *client, via: *via, request: new_request(request), arrives: *arrives }
        }
        Action::Retry { client, via, arrives } => {
            Action::Retry { client: *client, via: *via, arrives: *arrives }
        }
    }
}
