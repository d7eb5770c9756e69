//! The clients of an untimed cluster: their calls, tries and answers.
//!
//! Actions refer to a client by a fixed `name`, while nodes see its `id`, which changes whenever it abandons
//! a call.
use std::borrow::Cow;

use synod_protocol::{
    Answer, Caller, ClientCall, ClientId, Input, Node, NodeId, Observer, PacketId, Place, StepKind,
};

use super::{Client, UntimedCluster, node_index};
use crate::untimed::Address;
use crate::untimed::flights::{Content, digest};

impl<N: Node, O: Observer<N>> UntimedCluster<N, O> {
    /// Begins a call, and sends its first attempt to the node `via`. A client whose previous call is still
    /// open gives that up.
    pub(super) fn call(&mut self, name: ClientId, via: NodeId, request: &N::Request, arrives_at_once: bool) {
        let client = match self.clients.get(&name).copied() {
            Some(Client { id, number, open: Some((_, via)) }) => {
                let caller = Caller { client: id, number, via };
                self.emit(Place::Client(id), StepKind::GaveUp { caller });
                self.new_client(name)
            }
            Some(client) => client,
            None => self.new_client(name),
        };

        let Client { id, number, .. } = client;
        let open = Some((self.calls.len(), via));
        self.calls.push(ClientCall {
            client: id,
            number: number + 1,
            request: request.clone(),
            called: self.now,
            returned: None,
            reached: false,
        });
        self.clients.insert(name, Client { id, number: number + 1, open });
        self.send_attempt(name, via, arrives_at_once);
    }

    /// Returns an unused id for the client with this name. The id and the name have the same remainder modulo
    /// the number of nodes, because some algorithms assign each client to a node by its id, and a replaced
    /// client should keep its node.
    fn free_id(&self, name: ClientId) -> ClientId {
        let is_free = |id: &u32| self.names.get(&ClientId(*id)).is_none();
        (name.0..=u32::MAX).step_by(self.size().max(1)).find(is_free).map_or(name, ClientId)
    }

    /// Returns the id of the client that currently has this name. A client that abandons a call is replaced.
    pub fn caller(&self, name: ClientId) -> ClientId {
        self.clients.get(&name).map_or(name, |client| client.id)
    }

    /// Returns the client and number of the next call under this name. A client that still waits gives up.
    #[doc(hidden)]
    pub fn next_call(&self, name: ClientId) -> (ClientId, u64) {
        match self.clients.get(&name) {
            Some(Client { id, number, open: None }) => (*id, number + 1),
            _ => (self.free_id(name), 1),
        }
    }

    /// Returns the node at which the client last tried its open call.
    #[doc(hidden)]
    pub fn node_of_open_call(&self, name: ClientId) -> Option<NodeId> {
        self.clients.get(&name)?.open.map(|(_, via)| via)
    }

    /// Returns the calls that are neither answered nor given up.
    pub fn open_calls(&self) -> Vec<&ClientCall<N>> {
        self.clients
            .iter()
            .filter_map(|(_, client)| client.open)
            .map(|(call, _via)| &self.calls[call])
            .collect()
    }

    fn new_client(&mut self, name: ClientId) -> Client {
        let id = self.free_id(name);
        self.names.insert(id, name);
        Client { id, number: 0, open: None }
    }

    /// Sends the client's open call to the node `via`. The request stays in flight unless it
    /// `arrives_at_once` and that node is up.
    pub(super) fn send_attempt(&mut self, name: ClientId, via: NodeId, arrives_at_once: bool) {
        let Some(Client { id, number, open: Some((call, asked_last)) }) = self.clients.get_mut(&name) else {
            return;
        };
        *asked_last = via;
        let caller = Caller { client: *id, number: *number, via };
        let request = self.calls[*call].request.clone();

        let packet = self.new_packet();
        let what = StepKind::Called { packet, caller, request: Cow::Borrowed(&request) };
        self.emit(Place::Client(caller.client), what);

        let input = Input::Request(caller, request);
        let is_up = self.nodes[node_index(via)].is_some();
        if arrives_at_once && is_up {
            self.mark_call_reached(&input);
            self.handle(via, Some(packet), &input);
        } else {
            let digest = digest(&input);
            let link = (Place::Client(name), Place::Node(via));
            // The request joins the packets in flight, where a later action finds it by its link, its kind
            // and the hash of its content.
            self.flights.add(link, Address::REQUEST, digest, Some(packet), Content::Input(input));
        }
    }

    /// Records that a copy of a request has arrived at a node, so that its call may take effect.
    pub(super) fn mark_call_reached(&mut self, input: &Input<N>) {
        let Input::Request(caller, _) = input else { return };
        let is_this =
            |call: &&mut ClientCall<N>| (call.client, call.number) == (caller.client, caller.number);
        if let Some(call) = self.calls.iter_mut().rev().find(is_this) {
            call.reached = true;
        }
    }

    /// Completes the client's open call with this response.
    pub(super) fn returned(
        &mut self,
        name: ClientId,
        packet: PacketId,
        caller: Caller,
        response: N::Response,
    ) {
        let Some(client) = self.clients.get_mut(&name) else { return };
        let Some((call, _)) = client.open.take() else { return };
        self.calls[call].returned = Some((self.now, response.clone()));
        let answer = Cow::Owned(Answer::Done(response));
        self.emit(Place::Client(caller.client), StepKind::Returned { packet, caller, answer });
    }
}
