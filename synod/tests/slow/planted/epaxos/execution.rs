//! The execution of committed commands, in the order of their dependencies.
use super::replica::{Out, Replica};
use super::types::{Ask, Call, Id, Report, raise};

impl Replica {
    /// Any two commands of a key have an edge, so the smallest closure is the next strongly connected
    /// component.
    pub(super) fn execute(&mut self, key: u8, out: &mut Out) {
        let owners = 0..self.config.nodes as usize;
        while let Some(goal) =
            owners.clone().filter_map(|r| self.closure(key, r)).min_by_key(|goal| goal.iter().sum::<u32>())
        {
            let done = std::mem::replace(&mut self.key(key).executed, goal.clone());
            let of_owner =
                |r: usize| (done[r] + 1..=goal[r]).map(move |n| Id { key, owner: r as u32 + 1, n });
            let mut component = Vec::from_iter(owners.clone().flat_map(of_owner));
            component.sort_by_key(|id| (id.n, id.owner));
            for id in component {
                let Some(Call { client, number, ask }) = self.decision(id).and_then(|value| value.call)
                else {
                    continue;
                };
                out.note(Report::Executes { id });
                let state = self.key(key);
                if state.sessions.get(&client).is_some_and(|(latest, _)| *latest >= number) {
                    continue;
                }
                let response = match ask {
                    Ask::Get(_) => state.value,
                    Ask::Put(_, value) => state.value.replace(value).and(None),
                };
                state.sessions.insert(client, (number, response));
                if let Some(caller) = self.callers.remove(&(client, number)) {
                    out.reply(caller, response);
                }
            }
        }
    }

    /// Returns all that the next instance of `owner` depends on, if all of it is committed.
    fn closure(&self, key: u8, owner: usize) -> Option<Vec<u32>> {
        let mut done = self.keys[&key].executed.clone();
        let mut goal = done.clone();
        goal[owner] += 1;
        while let Some(r) = (0..done.len()).find(|r| done[*r] < goal[*r]) {
            done[r] += 1;
            raise(&mut goal, &self.decision(Id { key, owner: r as u32 + 1, n: done[r] })?.deps);
        }
        Some(goal)
    }
}
