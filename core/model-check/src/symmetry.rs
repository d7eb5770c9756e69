//! Symmetry reduction: states that differ only by a permutation of the node ids get the same fingerprint, so
//! a search explores only one of them.
//!
//! That is sound if each step of a renamed node is the renamed form of the original's step. Then both states
//! have the same future, except for the names. The checker tests this for every step of a node and of the
//! watch that it computes, because a request or a tie-break may tell the nodes apart at any depth.
//!
//! Only the permutations that leave the initial state unchanged are used. After an opening that elects n1,
//! the others would merge hardly any states.
//!
//! Breadth-first search uses a symmetry for up to five nodes, and starts again without it if it is false, as
//! when the higher id wins. `--engine dfs --symmetry` takes seven nodes, and refuses a false symmetry.
use std::{
    hash::{Hash, Hasher},
    sync::{Arc, OnceLock, atomic::Ordering::Relaxed},
};

use synod_protocol::{Digest, Input, Names, Node, NodeId, Place, Renamed, Shared, mix64};

use crate::{
    CheckError, Cluster, CrashModel, State, Watch,
    choices::{Choosing, combinations},
    memo::Memo,
    network::{Content, Packet},
    server::Server,
    step::{StepResult, WatchResult, describe_step, input_digest},
};

/// Permutes the nodes of a state. It is available for each algorithm whose types can be renamed.
#[derive(Debug)]
pub struct Symmetry<N: Node, W> {
    server: fn(&Server<N>, &Names) -> Server<N>,
    input: fn(&Input<N>, &Names) -> Input<N>,
    timer: fn(&N::Timer, &Names) -> N::Timer,
    watch: fn(&W, &Names) -> W,
}

impl<N: Node, W> Clone for Symmetry<N, W> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<N: Node, W> Copy for Symmetry<N, W> {}

impl<N, W> Symmetry<N, W>
where
    N: Node<Message: Renamed, Timer: Renamed, Record: Renamed, Durable: Renamed> + Renamed,
    W: Watch<N> + Renamed,
{
    /// Declares that the nodes and the watch treat all node ids alike. A search tests that for each step.
    pub const fn new() -> Self {
        Symmetry { server: renamed_server, input: renamed_input, timer: N::Timer::renamed, watch: W::renamed }
    }
}

impl<N, W> Default for Symmetry<N, W>
where
    N: Node<Message: Renamed, Timer: Renamed, Record: Renamed, Durable: Renamed> + Renamed,
    W: Watch<N> + Renamed,
{
    fn default() -> Self {
        Symmetry::new()
    }
}

/// The permutations that a search uses.
#[derive(Debug)]
pub(crate) struct Group<N: Node> {
    /// The identity comes first.
    permutations: Vec<Names>,
    /// For a part of a state, the digest of its image under each permutation.
    images: Memo<Arc<[u64]>>,
    /// The image of a server under a permutation.
    servers: Memo<Shared<Server<N>>>,
    /// The first step that has proved the symmetry false.
    pub(crate) counterexample: OnceLock<String>,
}

impl<N: Node> Group<N> {
    pub(crate) fn of(permutations: Vec<Names>) -> Self {
        Group { permutations, images: Memo::large(), servers: Memo::large(), counterexample: OnceLock::new() }
    }

    /// Adds a part of a state to the sum of each permutation. A sum does not depend on the order of the parts,
    /// which a permutation changes. `detail` is what no permutation changes in the part.
    fn add(&self, sums: &mut [u64], key: u64, detail: u64, image: &dyn Fn(&Names) -> u64) {
        let images = self.images.get_or_insert_with(key, || self.permutations.iter().map(image).collect());
        for (sum, image) in sums.iter_mut().zip(&*images) {
            *sum = sum.wrapping_add(mix64(image ^ detail));
        }
    }
}

/// Takes a step of a server with the given random choices.
type RunStep<'a, N> = dyn Fn(NodeId, &Server<N>, Option<&Input<N>>, &[u32]) -> StepResult<N> + 'a;

fn digest(value: impl Hash) -> u64 {
    let mut digest = Digest::new(9);
    value.hash(&mut digest);
    digest.finish()
}

impl<N: Node, W: Watch<N>> Cluster<N, W> {
    /// Declares the symmetry of the nodes. Breadth-first search then uses it wherever it can, and
    /// [`Engine::Dfs`](crate::Engine::Dfs) on request.
    pub fn with_symmetry(mut self, symmetry: Option<Symmetry<N, W>>) -> Self {
        self.symmetry = symmetry;
        self
    }

    /// Finds the permutations of the initial state, and turns the reduction on if there are any.
    ///
    /// # Errors
    /// The algorithm has no symmetry, or the scope rules it out.
    pub(crate) fn use_symmetry(&mut self) -> Result<(), CheckError> {
        // Byzantine nodes, skewed clocks and the ranks of timers depend on the ids, and a user's property may.
        let are_alike = self.scope.liars.is_empty()
            && N::clock_bound(&self.scope.config).is_none()
            && self.scope.due.is_none()
            && self.faults.is_symmetric()
            && self.conditions.is_empty();
        let Some(symmetry) = self.symmetry.filter(|_| are_alike) else { return Err(CheckError::NoSymmetry) };
        if self.scope.cursors != CrashModel::Records {
            return Err(CheckError::OutputsInOrder);
        }

        let all = Group::of(Names::all(self.scope.nodes));
        let sums = self.sums(&symmetry, &self.start, &all);
        let permutations = all.permutations.into_iter().zip(&sums).filter(|(_, sum)| **sum == sums[0]);
        self.group = Group::of(permutations.map(|(names, _)| names).collect());
        self.reductions.uses_symmetry.store(self.group.permutations.len() > 1, Relaxed);
        // The steps of the opening were cached without their test.
        self.step_cache = Memo::large();
        self.watch_cache = Memo::small();
        Ok(())
    }

    fn symmetry_in_use(&self) -> Option<&Symmetry<N, W>> {
        self.symmetry.as_ref().filter(|_| self.reductions.uses_symmetry.load(Relaxed))
    }

    /// Returns the number by which a search recognises a state, and all states that are symmetric to it.
    pub(crate) fn fingerprint(&self, state: &State<N, W>) -> u64 {
        let Some(symmetry) = self.symmetry_in_use() else { return state.fingerprint() };
        let least = self.sums(symmetry, state, &self.group).into_iter().min();
        // The message of a violation may name nodes.
        let violated = state.violation().map(|violation| &violation.property);
        digest((least, &state.clients, &state.history, state.budget_left.packed(), violated))
    }

    /// Gives up the symmetry unless each renamed form of this step has the renamed results.
    pub(crate) fn test_symmetry(
        &self,
        id: NodeId,
        server: &Server<N>,
        input: Option<&Input<N>>,
        run: &RunStep<'_, N>,
    ) {
        let Some(symmetry) = self.symmetry_in_use() else { return };
        // A choice may mean another peer after a renaming, so only all results together can be compared.
        let results = |id, server: &Server<N>, input: Option<&Input<N>>| -> Vec<StepResult<N>> {
            let all = combinations(&|values| run(id, server, input, values).effects.choices().to_vec());
            all.unwrap_or_default().iter().map(|values| run(id, server, input, values)).collect()
        };

        let originals = results(id, server, input);
        let (identity, others) = self.group.permutations.split_first().expect("a group has an identity");
        for names in others {
            let renamed_input = input.map(|input| (symmetry.input)(input, names));
            let renamed = results(names.of(id), &(symmetry.server)(server, names), renamed_input.as_ref());
            if symmetry.of_results(&originals, names) != symmetry.of_results(&renamed, identity) {
                return self.refute_symmetry(format!("{id}, {}", describe_step(input)));
            }
        }
    }

    /// Gives up the symmetry unless the watch has the renamed verdict on each renamed form of this step.
    pub(crate) fn test_symmetry_of_watch(
        &self,
        state: &State<N, W>,
        id: NodeId,
        input: Option<&Input<N>>,
        verdict: &WatchResult<W>,
    ) {
        let Some(symmetry) = self.symmetry_in_use() else { return };
        let mut renamed = state.clone();
        for (index, names) in self.group.permutations.iter().enumerate().skip(1) {
            for (id, server) in (1..).map(NodeId).zip(&state.servers) {
                let image = || Shared::new((symmetry.server)(server, names));
                renamed.servers[names.of(id).0 as usize - 1] =
                    self.group.servers.get_or_insert_with(digest((index, server)), image);
            }
            renamed.watch = Shared::new((symmetry.watch)(&state.watch, names));

            let node = names.of(id);
            let input = input.map(|input| (symmetry.input)(input, names));
            let input = input.as_ref();
            let step =
                |values: &[u32]| self.step_result(&renamed, node, input, input_digest(input), values).1;
            let expected = (symmetry.watch)(&verdict.watch, names);
            let agrees = |result: &StepResult<N>| {
                let other = self.show_to_watch(&renamed, node, input, result);
                (&*other.watch, other.reached_goals, other.violation.is_some())
                    == (&expected, verdict.reached_goals, verdict.violation.is_some())
            };

            let result = step(&[]);
            let has_match = match result.open_choices.as_deref() {
                Some(Choosing::Open(_, all)) => all.iter().any(|values| agrees(&step(values))),
                _ => agrees(&result),
            };
            if !has_match {
                return self.refute_symmetry(format!("the watch's view of {node}, {}", describe_step(input)));
            }
        }
    }

    fn refute_symmetry(&self, step: String) {
        self.group.counterexample.get_or_init(|| step);
        self.reductions.give_up(&self.reductions.uses_symmetry);
    }

    /// Returns a digest of the state's servers, packets and watch under each permutation.
    fn sums(&self, symmetry: &Symmetry<N, W>, state: &State<N, W>, group: &Group<N>) -> Vec<u64> {
        let mut sums = vec![0; group.permutations.len()];
        for (id, server) in (1..).map(NodeId).zip(&state.servers) {
            group.add(&mut sums, digest((id, server)), 0, &|names| {
                let image = (symmetry.server)(server, names);
                let (fires, has_rejoined) = (self.scope.fires, self.faults.has_rejoined);
                let are_alike = server.node().map(has_rejoined) == image.node().map(has_rejoined)
                    && server
                        .timers
                        .iter()
                        .all(|timer| fires(timer) == fires(&(symmetry.timer)(timer, names)));
                if !are_alike && self.symmetry_in_use().is_some() {
                    self.refute_symmetry(format!("`fires` or `has_rejoined`, for {id}"));
                }
                digest((names.of(id), image))
            });
        }
        for flight in state.network.iter() {
            let detail = digest((flight.copies, flight.awaited_records, flight.position));
            group.add(&mut sums, flight.packet.digest(), detail, &|names| {
                symmetry.of_packet(&flight.packet, names)
            });
        }
        group.add(&mut sums, digest(&state.watch), 0, &|names| digest((symmetry.watch)(&state.watch, names)));
        sums
    }
}

impl<N: Node, W: Watch<N>> Symmetry<N, W> {
    /// Returns a digest of these renamed results of steps, which does not depend on any order.
    fn of_results(&self, results: &[StepResult<N>], names: &Names) -> u64 {
        let mut sum = 0_u64;
        for result in results {
            let mut parts = digest(result.after.as_ref().map(|server| (self.server)(server, names)));
            for output in &result.outputs {
                let packet = self.of_packet(&output.packet, names);
                parts = parts.wrapping_add(digest((packet, output.awaited_records)));
            }
            sum = sum.wrapping_add(mix64(parts));
        }
        sum
    }

    fn of_packet(&self, packet: &Packet<N>, names: &Names) -> u64 {
        let renamed = |place| if let Place::Node(id) = place { Place::Node(names.of(id)) } else { place };
        let content = match &packet.content {
            Content::Input(input) => Content::Input((self.input)(input, names)),
            Content::Answer(caller, answer) => Content::Answer(caller.renamed(names), answer.clone()),
        };
        digest((renamed(packet.from), renamed(packet.to), content))
    }
}

fn renamed_input<N: Node<Message: Renamed, Timer: Renamed>>(input: &Input<N>, names: &Names) -> Input<N> {
    match input {
        Input::Message(from, message) => Input::Message(names.of(*from), message.renamed(names)),
        Input::Timer(timer) => Input::Timer(timer.renamed(names)),
        Input::Request(caller, request) => Input::Request(caller.renamed(names), request.clone()),
    }
}

fn renamed_server<N>(server: &Server<N>, names: &Names) -> Server<N>
where
    N: Node<Timer: Renamed, Record: Renamed, Durable: Renamed> + Renamed,
{
    let mut other = Server::down(Shared::new(server.disk.renamed(names)), server.wipes);
    other.unsynced = server.unsynced.renamed(names);
    for timer in &server.timers {
        other.arm(timer.renamed(names));
    }
    if let Some(node) = server.node() {
        other.set_node(node.renamed(names));
    }
    other
}
