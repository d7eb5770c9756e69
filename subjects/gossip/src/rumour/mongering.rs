//! Rumour mongering (§1.4): how a site spreads an update, and when it stops.
use alloc::vec::Vec;

use synod_protocol::{Effects, NodeId};

use super::{Exchange, Key, Rumour, RumourEvent, RumourMessage, Update, Version};

/// A site's state for one hot rumour. A crash loses this state, and anti-entropy then finishes the job.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Interest {
    /// Whether the rumour arrived in this cycle. The paper's cycles are simultaneous: a site spreads what it
    /// knew when the cycle began, and needed what it did not know then.
    is_fresh: bool,
    /// Whether some listener needed the rumour in this cycle; `None` if no listener has counted yet.
    was_needed: Option<bool>,
    /// The number of useless cycles since the last useful one.
    useless: u32,
}

impl Interest {
    pub(super) const FRESH: Interest = Interest { is_fresh: true, was_needed: None, useless: 0 };
}

impl Rumour {
    /// Ends one cycle and begins the next.
    pub(super) fn on_cycle(&mut self, out: &mut Effects<Self>) {
        self.lose_interest(out);
        let pushes = self.config.exchange != Exchange::Pull && !self.hot.is_empty();
        let pulls = self.config.exchange != Exchange::Push;
        if (pushes || pulls)
            && let Some(partner) = self.partner(out)
        {
            if pushes {
                self.tell(partner, out);
            }
            if pulls {
                out.send(partner, RumourMessage::Pull);
            }
        }
    }

    /// Evaluates the cycle that has ended. A useful cycle resets the counter, and a cycle without listeners
    /// leaves it alone.
    ///
    /// Spec: Rumour!LoseInterest
    fn lose_interest(&mut self, out: &mut Effects<Self>) {
        let Rumour { hot, config, database, .. } = self;
        hot.retain(|key, interest| {
            interest.is_fresh = false;
            let Some(was_needed) = interest.was_needed.take() else { return true };
            interest.useless = if was_needed { 0 } else { interest.useless.saturating_add(1) };
            let is_stale = match config.coin {
                true => !was_needed && out.choose(config.k) == 0,
                false => interest.useless >= config.k,
            };
            if is_stale && let Some(update) = database.update(*key) {
                out.note(RumourEvent::LostInterest { update });
            }
            !is_stale
        });
    }

    /// Sends the hot rumours to a partner that this site has picked, or that has asked.
    ///
    /// Spec: Rumour!Tell
    pub(super) fn tell(&mut self, to: NodeId, out: &mut Effects<Self>) {
        let mut rumours = Vec::new();
        for (key, interest) in self.hot.iter_mut().filter(|(_, interest)| !interest.is_fresh) {
            rumours.extend(self.database.update(*key));
            if !self.config.feedback {
                interest.was_needed = Some(false);
            }
        }
        if !rumours.is_empty() {
            out.note(RumourEvent::Told { to, rumours: rumours.len() as u64 });
            out.send(to, RumourMessage::Rumours(rumours));
        }
    }

    /// Stores the rumours that are news, which become hot here.
    ///
    /// Spec: Rumour!Hear
    pub(super) fn on_rumours(&mut self, from: NodeId, rumours: &[Update], out: &mut Effects<Self>) {
        let mut feedback = Vec::new();
        for &update in rumours {
            if self.database.lacks(&update) {
                out.note(RumourEvent::Heard { update, from });
                self.database.write(update, out);
                self.hot.insert(update.key, Interest::FRESH);
            }
            let is_fresh = self.hot.get(&update.key).is_some_and(|interest| interest.is_fresh);
            let was_needed = is_fresh && self.database.get(update.key) == Some(update.item);
            feedback.push((update.key, update.item.version, was_needed));
        }
        if self.config.feedback {
            out.send(from, RumourMessage::Feedback(feedback));
        }
    }

    pub(super) fn on_feedback(&mut self, feedback: &[(Key, Version, bool)]) {
        for &(key, version, was_needed) in feedback {
            // Late feedback about an older version says nothing about the rumour that has replaced it.
            if self.database.get(key).is_some_and(|item| item.version == version)
                && let Some(interest) = self.hot.get_mut(&key)
            {
                interest.was_needed = interest.was_needed.max(Some(was_needed));
            }
        }
    }
}
