//! The state graph that a model-based test walks: the states and labelled transitions of a model, computed on
//! demand.
//!
//! Unlike the model checker's search, this graph keeps self-loops, parallel edges, and edges that violate the
//! cfg's constraints.
use std::{
    collections::VecDeque,
    iter, mem,
    ops::Range,
    rc::Rc,
    sync::{Arc, atomic::Ordering::Relaxed},
};

use super::{SpecTest, Step, TestError, naming::Naming};
use crate::{
    Engine, Module, TlaError,
    eval::{Budget, EvalResult, Evaluator, Limits, Position, Predicate, Relation, Stop},
    expr::Name,
    log::LogQueries,
    search::Cause,
    store::{Codec, Rows, Store, hash_of, row_bytes},
    translate::{NamedFormulas, TranslatedModel},
    value::Value,
};

mod never_taken;

/// The pseudo-state whose edges lead to the initial states.
pub(super) const START: u32 = 0;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Edge {
    /// The number of the action with its arguments.
    pub(super) label: u32,
    pub(super) target: u32,
    /// Whether the constraints hold. The code may take any edge, but only these belong to the model.
    pub(super) is_within_constraints: bool,
    /// Whether the test has seen the code take this edge.
    pub(super) is_taken: bool,
}

pub(super) struct Graph<'a> {
    pub(super) model: &'a TranslatedModel,
    /// The edges of a state are adjacent, and sorted by label.
    pub(super) edges: Vec<Edge>,
    /// The edges of each state that has been expanded.
    edge_ranges: Vec<Option<Range<usize>>>,
    /// If the spec reads `TLCGet("level")` or draws random elements, a state's row ends with its level.
    states: Rows,
    /// A label has the index of its name, and then the tuple of its arguments if they are known.
    labels: Rows,
    /// Chooses the action that names a step, among the definitions that the step passes through.
    naming: Naming,
    pub(super) evaluator: Evaluator<'a>,
    /// The reason why the last expansion of a state failed.
    pub(super) failure: Option<Cause>,
    codec: Codec<'a>,
    /// The compiled initial predicate and next-state relation.
    init: Relation,
    next: Relation,
    /// The compiled formulas of the cfg's `CONSTRAINT` and `ACTION_CONSTRAINT`.
    constraints: Vec<Predicate>,
    action_constraints: Vec<Predicate>,
    /// Counts memory against its limit, and reports progress.
    budget: Arc<Budget>,
    /// The cfg's file name, for messages.
    pub(super) cfg: String,
}

impl<'a> Graph<'a> {
    pub(super) fn new(
        model: &'a TranslatedModel,
        store: &'a Store,
        module: &Module,
        test: &SpecTest,
    ) -> Result<Self, TestError> {
        let (Some(init), Some(next), [_, ..]) = (&model.spec.init, &model.spec.next, &model.spec.vars[..])
        else {
            return Err(test.model_error(
                "the model has no behaviour; it needs variables, and a SPECIFICATION in its cfg",
            ));
        };

        let cfg = module.cfg.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let progress = test.options.progress.map(|(after, on_progress)| (after, on_progress, cfg.clone()));
        let budget = Budget::new(Limits {
            progress,
            time: test.options.timeout,
            ..Limits::of_memory(test.options.memory)
        });

        let mut evaluator = Evaluator::new(model, budget.clone());
        let mut compile_all = |all: &NamedFormulas| {
            all.iter().map(|(_, formula)| evaluator.compile(|it| it.compile_predicate(formula))).collect()
        };
        let mut graph = Graph {
            model,
            edges: Vec::new(),
            edge_ranges: vec![None],
            states: Rows::default(),
            labels: Rows::default(),
            naming: Naming::new(model, &test.actions).map_err(|why| test.model_error(why))?,
            constraints: compile_all(&model.constraints),
            action_constraints: compile_all(&model.action_constraints),
            init: evaluator.compile(|it| it.relation(init, Position::Init)),
            next: evaluator.compile(|it| it.relation(next, Position::Top)),
            codec: Codec::new(store, &evaluator.compiler.literals, test.options.memory),
            evaluator,
            failure: None,
            budget,
            cfg,
        };

        // The empty row gets the number `START`.
        graph.states.add(&[], hash_of(&[]));
        for (at, assumption) in &model.assumptions {
            if !graph.evaluator.holds(assumption).map_err(|stop| graph.error(*stop))? {
                return Err(at.invalid("this ASSUME is false").into());
            }
        }
        Ok(graph)
    }

    /// Explores breadth first, up to this number of edges or half of the memory. Returns whether that was the
    /// whole model.
    pub(super) fn explore(&mut self, max_edges: usize) -> Result<bool, TestError> {
        self.edges_of(START)?;
        let mut next_edge = 0;
        let mut expanded = 1;
        while let Some(&Edge { target, is_within_constraints, .. }) = self.edges.get(next_edge) {
            if is_within_constraints && self.edge_ranges[target as usize].is_none() {
                if self.edges.len() > max_edges || self.budget.fits(self.budget.limits.memory / 2).is_err() {
                    return Ok(false);
                }
                self.edges_of(target)?;
                expanded += 1;
                let found_states = self.states.len() - 1;
                let unexplored_states = self.states.len() - expanded;
                self.budget.set_progress(found_states, Some(unexplored_states));
            }
            next_edge += 1;
        }
        Ok(true)
    }

    /// Returns the indices of a state's edges, and expands the state first if necessary.
    pub(super) fn edges_of(&mut self, state: u32) -> Result<Range<usize>, TestError> {
        if let Some(range) = &self.edge_ranges[state as usize] {
            return Ok(range.clone());
        }
        let mut edges = self.expand(state).map_err(|stop| {
            self.failure = Some(Cause::Stopped(self.evaluator.failed_action(), stop.clone()));
            self.error(*stop)
        })?;
        edges.sort_unstable();
        edges.dedup();
        let range = self.edges.len()..self.edges.len() + edges.len();
        self.edges.extend(edges);
        self.edge_ranges.resize(self.states.len(), None);
        self.edge_ranges[state as usize] = Some(range.clone());
        let value_bytes = mem::take(&mut self.codec.added_bytes);
        self.take_memory(
            value_bytes + 2 * (range.len() * size_of::<Edge>() + size_of::<Option<Range<usize>>>()),
        )?;
        Ok(range)
    }

    /// Returns the edges with this label of a state that has been expanded.
    pub(super) fn edges_with_label(&self, state: u32, label: u32) -> Range<usize> {
        let all = self.edge_ranges[state as usize].clone().unwrap_or_default();
        let first = |label| all.start + self.edges[all.clone()].partition_point(|it| it.label < label);
        first(label)..first(label + 1)
    }

    /// Evaluates the spec to list the edges that leave a state.
    fn expand(&mut self, state: u32) -> EvalResult<Vec<Edge>> {
        let level = self.states.get(state as usize).get(self.model.spec.vars.len());
        self.evaluator.machine.level = Some(level.copied().unwrap_or(0));
        if state == START {
            // Without a state to start from, `states` lists the initial ones. Their edges all have the name
            // `Init`, and no arguments.
            let all = self.evaluator.states(&self.init, None)?;
            return all
                .iter()
                .map(|it| self.intern_edge(None, self.naming.init(), Some(Vec::new()), it))
                .collect();
        }
        let from = self.state(state);
        let mut edges = Vec::new();
        for step in self.evaluator.steps(&self.next, &from)? {
            // One of the operator calls that the step passed through, such as `Send(n1)`, gives the edge its
            // name and arguments.
            let call = self.naming.call(&step);
            let arguments = call.map_or(Some(Vec::new()), |it| it.arguments.clone());
            edges.push(self.intern_edge(Some(&from), self.naming.index(call), arguments, &step.state)?);
        }
        Ok(edges)
    }

    /// Numbers the label and the target of a step, and evaluates the constraints. `from` is `None` for an
    /// initial state.
    fn intern_edge(
        &mut self,
        from: Option<&[Value]>,
        name: usize,
        arguments: Option<Vec<Value>>,
        to: &[Value],
    ) -> EvalResult<Edge> {
        let mut label = vec![name as u32];
        if let Some(arguments) = arguments {
            label.push(self.codec.encode(&Value::tuple(arguments))?);
        }

        let machine = &mut self.evaluator.machine;
        let mut is_within_constraints = true;
        let level = machine.level.unwrap_or(0);
        machine.level = Some(level + 1);
        for constraint in &self.constraints {
            machine.load(to);
            is_within_constraints = is_within_constraints && constraint(machine)?;
        }

        machine.level = Some(level);
        for constraint in &self.action_constraints {
            let Some(from) = from else { break };
            machine.load(from);
            machine.load_next(Some(to));
            is_within_constraints = is_within_constraints && constraint(machine)?;
        }

        let label = intern(&mut self.labels, &label, &self.budget);
        let mut row = self.codec.encode_row(to)?;
        if self.model.reads_level || self.model.draws_at.is_some() {
            row.push(level + 1);
        }
        let target = intern(&mut self.states, &row, &self.budget);
        Ok(Edge { label, target, is_within_constraints, is_taken: false })
    }

    /// Counts these bytes as used, and fails if that exceeds the memory limit.
    pub(super) fn take_memory(&self, bytes: usize) -> Result<(), TestError> {
        self.budget.used_bytes.fetch_add(bytes, Relaxed);
        let further_bytes = 0;
        self.budget.fits(further_bytes).map_err(|stop| self.error(*stop))
    }

    /// Converts the reason why the evaluator stopped to an error at the action that it was evaluating.
    fn error(&self, stop: Stop) -> TestError {
        let action = self.evaluator.failed_action().map(|it| &self.model.actions[it]);
        let at = action.map_or(&self.model.at, |it| &it.at);
        if let Stop::Assertion(message) = stop {
            return at
                .invalid(format!("the Assert {message} fails; a model check shows the path to it"))
                .into();
        }
        match stop.into_spec_error(action.and_then(|it| it.qualified_name()).as_deref(), at) {
            Ok(spec_error) => spec_error.into(),
            Err(limit) => TestError::Spec(TlaError::LimitReached {
                engine: Engine::TlaChecker,
                cfg: self.cfg.clone(),
                limit,
                distinct: self.states.len() as u64 - 1,
            }),
        }
    }

    /// Returns the place of a `CHOOSE` with several candidates in the initial predicate, or in a step from
    /// the target of one of these edges.
    pub(super) fn open_choice(&mut self, edges: impl Iterator<Item = usize>) -> Option<String> {
        let spec = &self.model.spec;
        // The steps are evaluated again with the hooks of log validation, which record such a `CHOOSE`.
        let choice_recorder = Rc::new(LogQueries::new(spec));
        let mut evaluator = Evaluator::new(self.model, self.budget.clone());
        evaluator.compiler.host = Some(choice_recorder.clone());
        let (init, next) = spec.init.as_ref().zip(spec.next.as_ref())?;
        let (init, next) =
            evaluator.compile(|it| (it.relation(init, Position::Init), it.relation(next, Position::Top)));
        evaluator.states(&init, None).ok()?;
        for edge in edges {
            evaluator.states(&next, Some(&self.step(edge).state)).ok()?;
        }
        choice_recorder.open_choice.take().map(|at| format!("{}:{}", at.file, at.line))
    }

    /// Says whether the edge leads back to the state that it leaves.
    pub(super) fn is_loop(&self, edge: usize) -> bool {
        self.edge_ranges[self.edges[edge].target as usize].as_ref().is_some_and(|it| it.contains(&edge))
    }

    pub(super) fn action(&self, edge: usize) -> &Name {
        &self.naming.names[self.labels.get(self.edges[edge].label as usize)[0] as usize]
    }

    pub(super) fn state(&mut self, number: u32) -> Vec<Value> {
        self.codec.decode_row(&self.states.get(number as usize)[..self.model.spec.vars.len()])
    }

    pub(super) fn used_bytes(&self) -> usize {
        self.budget.used_bytes.load(Relaxed)
    }

    /// Returns the states of a shortest path to this one, along the edges that are known and within the
    /// constraints.
    pub(super) fn shortest_path_to(&mut self, goal: u32) -> Vec<Vec<Value>> {
        let mut parents = vec![None; self.states.len()];
        let mut queue = VecDeque::from([START]);
        while let Some(state) = queue.pop_front() {
            for edge in &self.edges[self.edge_ranges[state as usize].clone().unwrap_or_default()] {
                if edge.is_within_constraints && parents[edge.target as usize].is_none() {
                    parents[edge.target as usize] = Some(state);
                    queue.push_back(edge.target);
                }
            }
        }

        let backwards: Vec<_> = iter::successors(Some(goal), |state| parents[*state as usize]).collect();
        backwards.into_iter().rev().skip(1).map(|state| self.state(state)).collect()
    }

    /// Returns a variable of an edge's target.
    pub(super) fn value(&mut self, edge: usize, var: usize) -> Value {
        self.codec.decode(self.states.get(self.edges[edge].target as usize)[var])
    }

    /// Decodes an edge to the action, arguments and state that the driver of the test gets.
    pub(super) fn step(&mut self, edge: usize) -> Step {
        let Edge { label, target, .. } = self.edges[edge];
        let vars = self.model.spec.vars.clone();
        Step {
            action: self.action(edge).clone(),
            arguments: self.labels.get(label as usize).get(1).map(|it| self.codec.decode(*it).items().into()),
            state: self.state(target),
            // The step tracks which variables the driver reads.
            was_read: vec![false.into(); vars.len()],
            vars,
        }
    }
}

fn intern(rows: &mut Rows, row: &[u32], budget: &Budget) -> u32 {
    let hash = hash_of(row);
    rows.find(row, hash).unwrap_or_else(|| {
        budget.used_bytes.fetch_add(row_bytes(row.len()), Relaxed);
        rows.add(row, hash)
    }) as u32
}
