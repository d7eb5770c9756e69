//! The clients' history, reduced to the order that matters.
use synod_protocol::{Borrowed, ClientCall, ClientId, Node, Violation};

/// A client that makes the requests of its script in order. A retry keeps the number of its call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Client {
    /// The id is assigned at the first call (1, 2, 3, …), so that replaying a list of actions gives the same
    /// ids.
    pub(crate) id: Option<ClientId>,
    /// How many calls it made.
    pub(crate) calls_made: u8,
    /// Whether its last call still awaits a response.
    pub(crate) is_open: bool,
}

impl Client {
    /// Packs the client's state into one number.
    pub(crate) fn packed(self) -> u64 {
        let id = self.id.map_or(0, |id| id.0);
        u64::from(id) << 32 | u64::from(self.calls_made) << 1 | u64::from(self.is_open)
    }
}

/// Calls and returns in the order in which they happened. The order of neighbouring calls does not matter,
/// nor that of neighbouring returns, so they are sorted: fewer histories, and the same verdicts.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct History<N: Node> {
    events: Vec<Event<N::Response>>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Event<R> {
    /// The index of the client's script.
    script: u8,
    /// The response, or `None` for an invocation.
    returned: Option<R>,
}

impl<N: Node> Default for History<N> {
    fn default() -> Self {
        History { events: Vec::new() }
    }
}

/// One call of a history. Its times are positions in the order of calls and returns.
pub type Call<'a, N> = ClientCall<Borrowed<'a, N>>;

/// A consistency guarantee, such as linearizability. `judge` returns what is wrong with the calls of a run,
/// if anything is.
#[derive(Debug)]
pub struct Promise<N: Node> {
    /// The guarantee is listed under this name among the invariants, if the scope has clients.
    pub name: &'static str,
    /// The checker calls this whenever a call returns, with all calls so far, including the open ones. It
    /// caches the results.
    pub judge: fn(&[Call<'_, N>]) -> Option<Violation>,
}

impl<N: Node> Clone for Promise<N> {
    fn clone(&self) -> Self {
        *self
    }
}
impl<N: Node> Copy for Promise<N> {}

/// Returns what is wrong with the calls of a run, if anything is. The error says why there is no verdict.
type FallibleJudge<N> = fn(&[Call<'_, N>]) -> Result<Option<Violation>, String>;

/// A consistency guarantee, with the checker of its histories.
#[derive(Debug)]
#[non_exhaustive]
pub enum Guarantee<N: Node> {
    /// The checker decides every history.
    Promise(Promise<N>),
    /// The guarantee has this name, and its checker may give up.
    Fallible(&'static str, FallibleJudge<N>),
}

impl<N: Node> Guarantee<N> {
    pub(crate) fn name(&self) -> &'static str {
        match self {
            Guarantee::Promise(promise) => promise.name,
            Guarantee::Fallible(name, _) => name,
        }
    }

    pub(crate) fn judge(&self, calls: &[Call<'_, N>]) -> Result<Option<Violation>, String> {
        match self {
            Guarantee::Promise(promise) => Ok((promise.judge)(calls)),
            Guarantee::Fallible(_, judge) => judge(calls),
        }
    }
}

impl<N: Node> History<N> {
    #[must_use]
    pub(crate) fn called(&self, script: u8) -> Self {
        self.with_event(Event { script, returned: None })
    }

    #[must_use]
    pub(crate) fn returned(&self, script: u8, response: N::Response) -> Self {
        self.with_event(Event { script, returned: Some(response) })
    }

    /// Appends an event, and keeps the trailing run of calls, or of returns, sorted by client.
    fn with_event(&self, event: Event<N::Response>) -> Self {
        let mut events = self.events.clone();
        let stays_before = |other: &Event<_>| {
            other.returned.is_some() != event.returned.is_some() || other.script <= event.script
        };
        let index = events.iter().rposition(stays_before).map_or(0, |before| before + 1);
        events.insert(index, event);
        History { events }
    }

    /// Pairs each invocation with its response, and returns the calls in the order in which they began.
    pub(crate) fn calls<'a>(
        &'a self,
        scripts: &'a [Vec<N::Request>],
        clients: &[Client],
    ) -> Vec<Call<'a, N>> {
        let mut calls: Vec<Call<'a, N>> = Vec::new();
        // For each script: the index in `calls` of its open call, and how many calls it has made.
        let mut open = vec![None; scripts.len()];
        let mut calls_made = vec![0_u64; scripts.len()];

        for (event, at) in self.events.iter().zip(0..) {
            let script = usize::from(event.script);
            match &event.returned {
                None => {
                    open[script] = Some(calls.len());
                    calls_made[script] += 1;
                    calls.push(ClientCall {
                        client: clients[script].id.unwrap_or(ClientId(0)),
                        number: calls_made[script],
                        request: &scripts[script][calls_made[script] as usize - 1],
                        called: at,
                        returned: None,
                        // Any request may have reached a node, so an open call may have taken effect.
                        reached: true,
                    });
                }
                Some(response) => {
                    if let Some(call) = open[script].take() {
                        calls[call].returned = Some((at, response));
                    }
                }
            }
        }
        calls
    }
}
