//! The service that the replicas run, and the dispatch of their messages. The adapter and `alone` share both,
//! and neither uses Synod.
use std::sync::Arc;

use viewstamped_replication::{
    Protocol, Replica, Service,
    buffer::{BufferedMailbox, ProtocolPayload},
};

pub type Message = ProtocolPayload<History>;
pub type Mailbox = BufferedMailbox<History>;

/// A service that lists the requests that it has executed. Its checkpoints share the list, so they cost
/// nothing.
#[derive(Default)]
pub struct History(Arc<Vec<String>>);

impl Protocol for History {
    type Request = String;
    type Prediction = ();
    type Reply = ();
    type Checkpoint = Arc<Vec<String>>;
}

impl From<Arc<Vec<String>>> for History {
    fn from(checkpoint: Arc<Vec<String>>) -> History {
        History(checkpoint)
    }
}

impl Service for History {
    fn predict(&self, _: &String) {}

    fn checkpoint(&self) -> Arc<Vec<String>> {
        self.0.clone()
    }

    fn invoke(&mut self, request: &String, (): &()) {
        Arc::make_mut(&mut self.0).push(request.clone());
    }
}

pub fn handle(replica: &mut Replica<History>, message: Message, mailbox: &mut Mailbox) {
    match message {
        Message::Prepare(it) => replica.handle_prepare(it, mailbox),
        Message::PrepareOk(it) => replica.handle_prepare_ok(it, mailbox),
        Message::Commit(it) => replica.handle_commit(it, mailbox),
        Message::GetState(it) => replica.handle_get_state(it, mailbox),
        Message::NewState(it) => replica.handle_new_state(it, mailbox),
        Message::StartViewChange(it) => replica.handle_start_view_change(it, mailbox),
        Message::DoViewChange(it) => replica.handle_do_view_change(it, mailbox),
        Message::StartView(it) => replica.handle_start_view(it, mailbox),
        Message::Recovery(it) => replica.handle_recovery(it, mailbox),
        Message::RecoveryResponse(it) => replica.handle_recovery_response(it, mailbox),
    }
}
