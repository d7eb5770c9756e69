//! A broker, which leads the partition or fetches from its leader.
use crate::*;

impl Server {
    pub(crate) fn leads(&self) -> bool {
        self.state.leader == Some(self.id)
    }

    pub(crate) fn end(&self) -> usize {
        self.disk.log.len()
    }

    /// The latest epoch of the log that is at most this one, and its end.
    pub(crate) fn end_of(&self, epoch: u64) -> (u64, usize) {
        let end = self.disk.log.partition_point(|it| it.0.0 <= epoch);
        (end.checked_sub(1).map_or(0, |last| self.disk.log[last].0.0), end)
    }

    pub(crate) fn check(&self) -> Option<u64> {
        self.disk.log.last().filter(|_| self.truncating).map(|it| it.0.0)
    }

    pub(crate) fn fetch(&self, out: &mut Out) {
        if let Some(leader) = self.state.leader.filter(|_| !self.leads()) {
            out.send(
                leader,
                Msg::Fetch {
                    epoch: self.state.epoch,
                    offset: self.end(),
                    check: self.check(),
                    life: self.life,
                },
            );
        }
    }

    pub(crate) fn awaits(&self, epoch: u64, offset: usize, check: Option<u64>) -> bool {
        !self.leads() && (epoch, offset, check) == (self.state.epoch, self.end(), self.check())
    }

    pub(crate) fn truncate(&mut self, end: usize, out: &mut Out) {
        if end < self.end() {
            self.disk.write(Record::Truncate(end), out);
            self.high_watermark = self.high_watermark.min(end);
        }
    }

    pub(crate) fn on_state(&mut self, new: &Partition, out: &mut Out) {
        let old = std::mem::replace(&mut self.state, new.clone());
        self.pending = None;
        if !self.rejoined && new.isr.contains(&self.id) {
            self.disk.write(Record::Rejoined, out);
            out.send(self.id, Msg::Synced { disk: self.life.0 });
        }
        if new.epoch > old.epoch {
            self.ends.clear();
            self.parked.clear();
            if self.config.bug != PurgatoryKept && !self.leads() {
                self.purgatory.drain(..).for_each(|(_, caller)| out.redirect(caller, new.leader));
            }
            for other in self.brokers().filter(|it| *it != self.id) {
                if self.leads() { arm(Timer::Lag(other), out) } else { out.cancel_timer(Timer::Lag(other)) }
            }
            self.epoch_start = if self.leads() { self.end() } else { 0 };
            match self.config.bug {
                _ if self.leads() || new.leader.is_none() => {}
                TruncatesToWatermark => self.truncate(self.high_watermark, out),
                SameLeaderSkips if old.leader == new.leader => {}
                _ => self.truncating = true,
            }
            self.fetch(out);
        }
        if self.leads() {
            self.advance(out);
        }
    }

    pub(crate) fn advance(&mut self, out: &mut Out) {
        if self.state.isr.len() >= self.config.min_isr {
            let joins = self.pending.as_ref().and_then(|it| it.1).filter(|_| self.config.bug != NoMaximalIsr);
            let others =
                self.state.isr.iter().copied().chain(joins.map(|it| it.0)).filter(|it| *it != self.id);
            let least = others.map(|it| self.ends.get(&it).map_or(0, |it| it.1)).fold(self.end(), usize::min);
            self.high_watermark = self.high_watermark.max(least);
        }
        let high_watermark = self.high_watermark;
        for (offset, caller) in self.purgatory.extract_if(.., |(offset, _)| *offset < high_watermark) {
            out.reply(caller, offset as i64);
        }
    }

    pub(crate) fn alter(&self, out: &mut Out) {
        if let Some((isr, joins)) = self.pending.clone() {
            out.send(CONTROLLER, Msg::AlterIsr { version: self.state.version, isr, joins });
        }
    }

    pub(crate) fn serve(&self, to: NodeId, epoch: u64, offset: usize, check: Option<u64>, out: &mut Out) {
        let entries = self.disk.log[offset..].iter().take(self.config.batch).map(|it| it.0).collect();
        out.send(to, Msg::Records { epoch, offset, check, entries, high_watermark: self.high_watermark });
    }

    pub(crate) fn on_fetch(
        &mut self,
        from: NodeId,
        epoch: u64,
        offset: usize,
        check: Option<u64>,
        life: Life,
        out: &mut Out,
    ) {
        let is_fenced = epoch != self.state.epoch && self.config.bug != FetchNotFenced;
        if !self.leads() || is_fenced || self.ends.get(&from).is_some_and(|it| it.0 > life) {
            return;
        }
        let (common, end) = self.end_of(check.unwrap_or(u64::MAX));
        if end < offset || check.is_some_and(|last| last != common) {
            out.send(from, Msg::Diverged { epoch, offset, check, common, end });
            if self.config.bug != DivergingCounts {
                return;
            }
        } else if offset < self.end()
            || check.is_some()
            || self.parked.insert(from, (epoch, offset)).is_some()
        {
            self.serve(from, epoch, offset, check, out);
        }
        self.ends.insert(from, (life, offset));
        arm(Timer::Lag(from), out);
        let has_caught_up = offset >= self.high_watermark
            && (offset >= self.epoch_start || self.config.bug == JoinsAtWatermark);
        if has_caught_up && self.pending.is_none() && !self.state.isr.contains(&from) {
            self.pending = Some((&self.state.isr | &[from].into(), Some((from, life))));
            self.alter(out);
        }
        self.advance(out);
    }
}
