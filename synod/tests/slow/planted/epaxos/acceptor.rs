//! The acceptor, which votes in the rounds of every coordinator.
use super::replica::{Out, Replica};
use super::types::{Id, Msg, Value, Vote, raise};

impl Replica {
    /// Returns the reply to a coordinator's request for an instance that is not committed here.
    pub(super) fn vote(&mut self, request: &Msg, out: &mut Out) -> Option<Msg> {
        let id = request.id();
        let mut slot = self.slots.get(&id).cloned().unwrap_or_default();
        let reply = match request {
            Msg::PreAccept { value, .. } if slot.promised == 0 && slot.vote == Vote::None => {
                let mut deps = value.deps.clone();
                raise(&mut deps, &self.key(id.key).seen);
                let unchanged = deps == value.deps;
                slot.vote =
                    Vote::PreAccepted { value: Value { call: value.call, deps: deps.clone() }, unchanged };
                slot.proposal = Some(value.clone());
                Msg::PreAcceptOk { id, deps }
            }
            Msg::Accept { ballot, value, .. } if *ballot >= slot.promised => {
                slot.promised = *ballot;
                slot.vote = Vote::Accepted { ballot: *ballot, value: value.clone() };
                Msg::AcceptOk { id, ballot: *ballot }
            }
            Msg::Recover { ballot, .. } if *ballot > slot.promised => {
                let mut vote = slot.vote.clone();
                if self.has("one-ballot")
                    && let Vote::Accepted { ballot, .. } = &mut vote
                {
                    *ballot = slot.promised;
                }
                slot.promised = *ballot;
                Msg::RecoverOk { id, ballot: *ballot, vote }
            }
            Msg::Validate { ballot, value, .. } if *ballot == slot.promised => {
                if !self.has("validate-forgets") {
                    slot.proposal = Some(value.clone());
                }
                let (doomed, rivals) = self.rivals(id, value);
                Msg::ValidateOk { id, ballot: *ballot, doomed, rivals }
            }
            Msg::PreAccept { .. } => return None,
            _ => return Some(Msg::Refuse { id, promised: slot.promised }),
        };
        if self.has("preaccept-not-stored")
            && matches!(request, Msg::PreAccept { .. })
            && id.owner != self.me.0
        {
            self.remember(id, slot);
        } else {
            self.store(id, slot, out);
        }
        self.postpone(id, out);
        Some(reply)
    }

    /// Looks at the commands that `value` does not cover, for those that do not cover `id` either.
    fn rivals(&self, id: Id, value: &Value) -> (bool, Vec<Id>) {
        let (mut doomed, mut rivals) = (false, Vec::new());
        for (owner, last) in (1..).zip(&value.deps) {
            let later = Id { key: id.key, owner, n: last + 1 }..Id { key: id.key, owner, n: u32::MAX };
            for (other, slot) in self.slots.range(later) {
                match (&slot.vote, &slot.proposal) {
                    (Vote::Committed(theirs), _) => doomed |= theirs.call.is_some() && !theirs.covers(id),
                    (_, Some(theirs)) if !theirs.covers(id) => rivals.push(*other),
                    _ => {}
                }
            }
        }
        (doomed, rivals)
    }
}
