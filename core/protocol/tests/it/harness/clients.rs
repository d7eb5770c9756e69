//! Clients, with their calls and further tries.
//!
//! This is part of the harness that tests the contract checker. Each `Wrong` is a deliberate bug that the
//! checker must catch, and at most one is enabled.
use std::borrow::Cow;

use synod_protocol::*;

use super::{CLIENTS, Checked, Harness, NODES, Payload};
use crate::{
    toy::{Request, Toy},
    wrong::Wrong,
};

impl<O: Observer<Toy>> Harness<O> {
    /// Makes a new call, or retries or abandons the open one.
    pub(super) fn ask(&mut self) -> Checked {
        let i = self.random_below(CLIENTS) as usize;
        let id = ClientId(i as u32 + 1);
        let give_up = self.random_below(8) == 0;
        let via = NodeId(self.random_below(NODES) as u32 + 1);
        let value = self.random_below(3);

        let client = &mut self.clients[i];
        let was_open = client.open;
        if client.number > 0 && give_up && (was_open || self.wrong == Some(Wrong::GivesUpTwice)) {
            client.open = false;
            let caller = Caller { client: id, number: client.number, via };
            return self.emit(Place::Client(id), StepKind::GaveUp { caller });
        }

        let keeps_number = match self.wrong {
            Some(Wrong::RetriesAfterDone) => client.number > 0,
            Some(Wrong::OpensSecondCall) => false,
            _ => was_open,
        };
        if !keeps_number {
            let skips = self.wrong == Some(Wrong::SkipsNumber);
            client.number = client.number + 1 + u64::from(skips);
            client.put = value;
            client.open = true;
        }

        let mut number = client.number;
        let mut put = client.put;
        if was_open && self.wrong == Some(Wrong::RetriesWithAnotherRequest) {
            put += 1;
        }
        if was_open && self.wrong == Some(Wrong::RetriesSmallerNumber) {
            number -= 1;
        }

        let request = if put == 0 { Request::Read } else { Request::Put(put) };
        let caller = Caller { client: id, number, via };
        let packet = self.post(Place::Node(via), Payload::Input(Input::Request(caller, request.clone())));
        self.emit(Place::Client(id), StepKind::Called { packet, caller, request: Cow::Owned(request) })
    }
}
