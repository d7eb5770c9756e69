//! A client's call, as history checkers see it.
use core::marker::PhantomData;

use crate::{ClientId, Node, Time};

/// One call of one client, with all its retries.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientCall<C: Calls> {
    /// The client that made the call.
    pub client: ClientId,
    /// 1, 2, 3, … within the client's session.
    pub number: u64,
    /// The request, which every retry repeats.
    pub request: C::Request,
    /// The time of the invocation, that is, of the first try.
    pub called: C::At,
    /// The time and value of the response. It is `None` if the client timed out or the run ended; the call
    /// may then still take effect.
    pub returned: Option<(C::At, C::Response)>,
    /// Whether a copy of the request has reached a node, or may still do so. If not, the call certainly did
    /// not take effect.
    pub reached: bool,
}

/// The types in a call. The calls of a [`Node`] own their values, and those of [`Borrowed`] borrow them.
pub trait Calls {
    /// The type of a call's request.
    type Request;
    /// The type of a call's response.
    type Response;
    /// The type of the times of invocation and return.
    type At;
}

impl<N: Node> Calls for N {
    type Request = N::Request;
    type Response = N::Response;
    type At = Time;
}

/// Calls that borrow their values, and whose times are positions in the history. They let the model checker
/// check histories in millions of states without copying.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Borrowed<'a, N>(PhantomData<&'a N>);

impl<'a, N: Node> Calls for Borrowed<'a, N> {
    type Request = &'a N::Request;
    type Response = &'a N::Response;
    type At = u64;
}

impl<N: Node> ClientCall<Borrowed<'_, N>> {
    /// Returns an owned copy of the call. `time` converts positions to times.
    pub fn to_owned_at(&self, time: impl Fn(u64) -> Time) -> ClientCall<N> {
        ClientCall {
            client: self.client,
            number: self.number,
            request: self.request.clone(),
            called: time(self.called),
            returned: self.returned.map(|(at, response)| (time(at), response.clone())),
            reached: self.reached,
        }
    }
}
