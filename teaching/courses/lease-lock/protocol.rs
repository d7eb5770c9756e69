//! The state graph of the handout's protocol, and those of its variants. The grader compares the student's
//! module with these graphs.
use std::{collections::BTreeMap, fmt};

use crate::variants::Variant;

pub const NAMES: [&str; 3] = ["ann", "bob", "cy"];

/// The constants of a model.
#[derive(Clone, Copy)]
pub struct Size {
    pub clients: usize,
    pub max_token: u8,
}

/// The values of the module's variables. A client is an index of `NAMES`.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct State {
    pub holders: Vec<usize>,
    pub issued: u8,
    pub token: Vec<u8>,
    pub fence: u8,
    pub value: Option<usize>,
}

pub const VARIABLES: [&str; 5] = ["holders", "issued", "token", "fence", "value"];

#[derive(Clone, Copy, PartialEq)]
pub enum Action {
    Acquire(usize),
    Expire,
    Release(usize),
    Write(usize),
}

impl Size {
    pub fn actions(self) -> impl Iterator<Item = Action> {
        let of_client = |c| [Action::Acquire(c), Action::Release(c), Action::Write(c)];
        (0..self.clients).flat_map(of_client).chain([Action::Expire])
    }
}

impl State {
    /// Returns the state after an action, if that is enabled.
    fn after(&self, action: Action, size: Size) -> Option<State> {
        let mut next = self.clone();
        match action {
            Action::Acquire(c) if self.holders.is_empty() => return self.granted(c, size),
            Action::Expire if !self.holders.is_empty() => next.holders.clear(),
            Action::Acquire(_) | Action::Expire => return None,
            Action::Release(c) | Action::Write(c) if self.token[c] == 0 => return None,
            Action::Write(c) if self.token[c] >= self.fence => {
                (next.fence, next.value) = (self.token[c], Some(c))
            }
            Action::Release(c) | Action::Write(c) => {
                next.token[c] = 0;
                next.holders.retain(|holder| action != Action::Release(*holder));
            }
        }
        Some(next)
    }

    /// Returns the state in which this client alone holds the lock, with the next token.
    pub fn granted(&self, client: usize, size: Size) -> Option<State> {
        let mut next = State { holders: vec![client], issued: self.issued + 1, ..self.clone() };
        next.token[client] = next.issued;
        (next.issued <= size.max_token).then_some(next)
    }

    /// Returns the value of each of `VARIABLES` in TLA+ syntax.
    pub fn values(&self) -> [String; 5] {
        let tokens = NAMES.iter().zip(&self.token).map(|(name, token)| format!("{name} |-> {token}"));
        [
            format!("{{{}}}", list(self.holders.iter().map(|c| format!("{:?}", NAMES[*c])))),
            self.issued.to_string(),
            format!("[{}]", list(tokens)),
            self.fence.to_string(),
            format!("{:?}", self.value.map_or("none", |c| NAMES[c])),
        ]
    }
}

pub struct Graph {
    pub size: Size,
    /// The reachable states in breadth-first order, so the initial state is the first.
    pub states: Vec<State>,
    /// For each state, the enabled actions with the indexes of their results.
    pub steps: Vec<Vec<(Action, usize)>>,
}

impl Graph {
    pub fn of(variant: &Variant, size: Size) -> Graph {
        let mut states = vec![State { token: vec![0; size.clients], ..State::default() }];
        let mut indexes = BTreeMap::from([(states[0].clone(), 0)]);
        let mut steps = Vec::new();
        while let Some(state) = states.get(steps.len()).cloned() {
            let step = |action| {
                let next = (variant.step)(&state, action, size, state.after(action, size))?;
                let index = indexes.entry(next.clone()).or_insert_with(|| {
                    states.push(next);
                    states.len() - 1
                });
                Some((action, *index))
            };
            steps.push(size.actions().filter_map(step).collect());
        }
        Graph { size, states, steps }
    }

    /// Draws a shortest path to a state.
    pub fn path_to(&self, mut state: usize) -> String {
        let mut path = vec![state];
        while state != 0 {
            state = (0..state).find(|from| self.action(*from, state).is_some()).expect("it is reachable");
            path.insert(0, state);
        }
        self.drawn(&path)
    }

    /// Draws a path from the initial state as a table.
    pub fn drawn(&self, path: &[usize]) -> String {
        let mut table = row("", VARIABLES.map(String::from)) + &row("1. Init", self.states[0].values());
        for (step, number) in path.windows(2).zip(2..) {
            let action = self.action(step[0], step[1]).map_or("no step".into(), |it| it.to_string());
            table += &row(&format!("{number}. {action}"), self.states[step[1]].values());
        }
        table
    }

    fn action(&self, from: usize, to: usize) -> Option<Action> {
        self.steps[from].iter().find(|step| step.1 == to).map(|step| step.0)
    }
}

pub fn row(label: &str, [holders, issued, token, fence, value]: [String; 5]) -> String {
    format!("\n  {label:<19} {holders:<15} {issued:<7} {token:<33} {fence:<6} {value}")
}

pub fn list(items: impl IntoIterator<Item = impl ToString>) -> String {
    items.into_iter().map(|item| item.to_string()).collect::<Vec<_>>().join(", ")
}

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Action::Acquire(c) => write!(f, "Acquire({:?})", NAMES[c]),
            Action::Expire => write!(f, "Expire"),
            Action::Release(c) => write!(f, "Release({:?})", NAMES[c]),
            Action::Write(c) => write!(f, "Write({:?})", NAMES[c]),
        }
    }
}
