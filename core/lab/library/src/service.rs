//! Libraries with requests and a model of their own, and the answers that a node can give to a call.
//!
//! `Request::Own` and `Response::Shows` carry a service's requests and replies as JSON.
use std::{any::Any, sync::Arc};

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use synod_lab_core::{
    ClientCall,
    promise::Judged,
    protocol::{Caller, ClientId, NodeId},
};
use synod_linearizability::{self as lin, Model, Verdict};

use crate::{
    Boot, Cluster, Io, Library,
    cluster::cluster_under_test,
    data::{Request, Response},
    library::{AnyAdapter, LibraryKind},
    node::Hosted,
};

/// A library that answers requests of its own, which must be linearizable by a [`Model`].
pub trait Service: Library {
    /// Clients send requests of this type, which is also the [`Model::Op`].
    type Request: DeserializeOwned;

    /// Takes a client's call, which [`Io::reply`] answers now or later. The same call may arrive again, also
    /// at other nodes, and must take effect only once.
    fn call(&mut self, call: Call, request: Self::Request, io: &mut Io);

    /// Says whether this node believes that it leads. Faults prefer leaders.
    fn leads(&self) -> bool {
        false
    }

    /// Returns the node's term, as [`Log::term`](crate::Log::term) does.
    fn term(&self) -> Option<u64> {
        None
    }
}

/// The identity of a client's call. An adapter may put it into messages and log entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Call {
    /// The client, which makes one call at a time.
    pub client: u32,
    /// The number of the call, which grows with each new call of the client.
    pub number: u64,
}

/// A [`Service`] whose requests are JSON, so that the simulator is compiled for none of its types.
pub(crate) trait AnyService: Library + Any {
    fn call_with(&mut self, request: &str, io: &mut Io);
    /// Returns whether the node believes that it leads, and its term.
    fn leadership(&self) -> (bool, Option<u64>);
}

impl<S: Service> AnyService for S {
    fn call_with(&mut self, request: &str, io: &mut Io) {
        self.call(io.call(), serde_json::from_str(request).expect("a request reads back from JSON"), io);
    }

    fn leadership(&self) -> (bool, Option<u64>) {
        (self.leads(), self.term())
    }
}

/// The workload and the model of a service, without their types.
pub(crate) trait ServiceWorkload: Send + Sync {
    fn request(&self, draw: u64) -> String;
    fn judge(&self, calls: &[&ClientCall<Hosted>]) -> Result<Judged, String>;
}

/// This limit ends the search in a history that is too hard to check. A sweep counts such seeds.
const MAX_CHECKER_STEPS: u64 = 2_000_000;

/// The pair holds the model, and the function that turns a random number into a request.
impl<M, F> ServiceWorkload for (M, F)
where
    M: Model<Op: Serialize + DeserializeOwned + Send + Sync, State: Send> + Send + Sync,
    M::Output: DeserializeOwned + Send + Sync,
    F: Fn(u64) -> M::Op + Send + Sync,
{
    fn request(&self, draw: u64) -> String {
        let (_, make_request) = self;
        serde_json::to_string(&make_request(draw)).expect("a request can be written as JSON")
    }

    fn judge(&self, calls: &[&ClientCall<Hosted>]) -> Result<Judged, String> {
        let mut history = Vec::new();
        for (call, ordinal) in calls.iter().zip(1..) {
            let Request::Own(request) = &call.request else {
                return Err("a call has no request of the service".into());
            };
            let op =
                serde_json::from_str(request).map_err(|why| format!("{request} is not an `Op`: {why}"))?;
            let (client, returned) = match &call.returned {
                Some((at, Response::Shows(text))) => {
                    let wrong = |why| format!("the reply {text} is not an `Output` of the model: {why}");
                    (call.client.0.into(), Some((at.0, serde_json::from_str(text).map_err(wrong)?)))
                }
                // A history allows a client only one open call, and this client may call again. So an
                // unanswered call gets a unique client id.
                _ => (ordinal << 32, None),
            };
            history.push(lin::Call { client, call: call.called.0, op, returned });
        }
        let (model, _) = self;
        let options = lin::Options::default().steps(MAX_CHECKER_STEPS);
        Ok(match lin::check_model(model, &history, &options).map_err(|why| why.to_string())? {
            Verdict::Linearizable { .. } => Judged::Kept("an order of the calls explains every reply".into()),
            Verdict::NotLinearizable(violation) => {
                let unexplained_call = calls[violation.stuck];
                Judged::Broken(describe_unexplained_call(unexplained_call))
            }
            _ => Judged::Undecided("the history is too hard to check".into()),
        })
    }
}

fn describe_unexplained_call(ClientCall { client, request, returned, .. }: &ClientCall<Hosted>) -> String {
    let reply = returned.as_ref().map(|(_, reply)| format!("{reply:?}")).unwrap_or_default();
    format!("{request:?} of {client} returned {reply}, which the model allows in no order of the calls")
}

impl Cluster {
    /// Tests a service against a model. `boot` starts a node, also after a crash, and `request` turns a
    /// random number into a request.
    pub fn service<S, M>(
        name: &'static str,
        boot: impl Fn(&Boot) -> S + Send + Sync + 'static,
        model: M,
        request: impl Fn(u64) -> S::Request + Send + Sync + 'static,
    ) -> Cluster
    where
        S: Service<Request: Serialize + Send + Sync>,
        M: Model<Op = S::Request, State: Send> + Send + Sync + 'static,
        M::Output: DeserializeOwned + Send + Sync,
    {
        let boot = Arc::new(move |it: &Boot| AnyAdapter::Service(Box::new(boot(it))));
        let mut cluster = Cluster::new::<S>(name, LibraryKind::Service, boot);
        cluster.clients = Some(Arc::new((model, request)));
        cluster
    }

    /// Returns the service's request generator and history checker.
    pub(crate) fn clients(&self) -> &dyn ServiceWorkload {
        self.clients.as_deref().expect("a service has its clients")
    }
}

/// The answers to a call. Each does nothing at a node where the call does not wait, so every replica may
/// reply when it applies one.
impl Io {
    /// Returns the call that this node got last: within [`Log::propose`](crate::Log::propose) and
    /// [`Log::read`](crate::Log::read), the present one.
    pub fn call(&self) -> Call {
        self.latest_call
    }

    /// Answers a call to a [`Service`] with a [`Model::Output`].
    ///
    /// # Panics
    /// Panics if the cluster is not a service, or the output cannot be written as JSON.
    #[track_caller]
    pub fn reply(&mut self, call: Call, output: &impl Serialize) {
        assert!(
            cluster_under_test().kind == LibraryKind::Service,
            "only a `Service` replies: Synod answers all other calls itself"
        );
        if let Some(caller) = self.take_waiting(call) {
            self.answer(
                caller,
                Response::Shows(serde_json::to_string(output).expect("a reply can be written as JSON")),
            );
        }
    }

    /// Refuses a call, so that its client tries again without waiting for its timeout: at the node `to` at
    /// once, or with `None` at the next node after a pause. This promises nothing about the call, which may
    /// still take effect.
    ///
    /// # Panics
    /// Panics if there is no such node.
    #[track_caller]
    pub fn redirect(&mut self, call: Call, to: Option<u64>) {
        let to = to.map(|to| self.checked_node_id(to, "a client"));
        if let Some(caller) = self.take_waiting(call) {
            // Like every output, the redirect must wait for the records whose sync has begun.
            self.persist();
            self.out.redirect(caller, to);
        }
    }

    /// Records that this call waits for an answer here. A delayed copy of an older call does not replace its
    /// client's newer one.
    pub(crate) fn note_call(&mut self, caller: Caller) {
        self.latest_call = Call { client: caller.client.0, number: caller.number };
        if self.waiting.get(&caller.client).is_none_or(|other| other.number <= caller.number) {
            self.waiting.insert(caller.client, caller);
        }
    }

    pub(crate) fn take_waiting(&mut self, Call { client, number }: Call) -> Option<Caller> {
        self.waiting.get(&ClientId(client)).filter(|caller| caller.number == number)?;
        self.waiting.remove(&ClientId(client))
    }

    /// Converts an adapter's node number to an id, and panics if there is no such node. `what` names the
    /// thing being sent there.
    #[track_caller]
    pub(crate) fn checked_node_id(&self, to: u64, what: &str) -> NodeId {
        let nodes = self.nodes;
        assert!(
            (1..=nodes).contains(&to),
            "the adapter sends {what} to node {to}, and nodes are numbered 1 to {nodes}"
        );
        NodeId(to as u32)
    }
}
