//! Random histories as Jepsen and its neighbours write them, read back, and checked beside a search that
//! knows nothing of the crate.
//!
//! Clients call a real object, whose responses are true, or now and then one is not. What is written down
//! differs as it does in the wild: processes have numbers or names, the value may come with the response,
//! `:fail` and `:info`, independent keys, one event a line or all in a vector, JSON, the table of a log, or
//! two recorders' files one after the other.
use synod_linearizability::{Options, Verdict, check, generate::Random};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Kind {
    Register,
    Queue,
    Set,
    Counter,
    Bank,
    Lock,
}

const KINDS: [Kind; 6] = [Kind::Register, Kind::Queue, Kind::Set, Kind::Counter, Kind::Bank, Kind::Lock];
const ACCOUNTS: usize = 3;

/// A request with its response.
#[derive(Clone, Debug, PartialEq)]
enum Action {
    Read(Vec<i64>),
    Write(i64),
    Cas(i64, i64),
    Enqueue(i64),
    Dequeue(Option<i64>),
    Add(i64),
    Transfer(usize, usize, i64),
    Acquire,
    Release,
}

/// Jepsen's completion types: `:ok` took effect, `:fail` did not, and `:info` may have. `Never` has no
/// completion event.
#[derive(Clone, Copy, Debug, PartialEq)]
enum End {
    Ok,
    Fail,
    Info,
    Never,
}

#[derive(Clone, Debug)]
struct Operation {
    process: u64,
    key: usize,
    action: Action,
    call: usize,
    returned: usize,
    end: End,
    /// Whether the operation has been applied to its object.
    has_happened: bool,
}

/// One object: the values that it holds; of a bank, whether they are known, and else by how much they have
/// changed.
#[derive(Clone, Debug)]
struct Object {
    kind: Kind,
    is_known: bool,
    contents: Vec<i64>,
}

impl Object {
    fn new(kind: Kind) -> Self {
        let contents = match kind {
            Kind::Bank => vec![0; ACCOUNTS],
            Kind::Counter => vec![0],
            _ => Vec::new(),
        };
        Object { kind, is_known: kind != Kind::Bank, contents }
    }

    /// Applies an operation if it can return the recorded response. An unanswered operation may return any.
    fn accepts(&mut self, action: &Action, is_answered: bool) -> bool {
        match action {
            Action::Read(_) if !is_answered => true,
            Action::Read(found) if !self.is_known => {
                self.is_known = true;
                self.contents = found.clone();
                true
            }
            Action::Read(found) => *found == self.contents,
            Action::Write(value) => {
                self.contents = vec![*value];
                true
            }
            Action::Cas(from, to) => {
                let fits = self.contents == [*from];
                if fits {
                    self.contents = vec![*to];
                }
                fits || !is_answered
            }
            Action::Enqueue(value) => {
                self.contents.push(*value);
                true
            }
            Action::Dequeue(found) => {
                let first = (!self.contents.is_empty()).then(|| self.contents.remove(0));
                first == *found || !is_answered
            }
            Action::Add(value) if self.kind == Kind::Counter => {
                self.contents[0] += value;
                true
            }
            Action::Add(value) => {
                self.contents.push(*value);
                self.contents.sort_unstable();
                self.contents.dedup();
                true
            }
            Action::Transfer(from, to, amount) => {
                self.contents[*from] -= amount;
                self.contents[*to] += amount;
                true
            }
            Action::Acquire => {
                let was_free = self.contents.is_empty();
                self.contents = vec![1];
                was_free || !is_answered
            }
            Action::Release => {
                let was_held = !self.contents.is_empty();
                self.contents.clear();
                was_held || !is_answered
            }
        }
    }

    /// Stores the current response in the operation.
    fn answer(&mut self, action: &mut Action) {
        match action {
            Action::Read(found) => *found = self.contents.clone(),
            Action::Dequeue(found) => *found = self.contents.first().copied(),
            _ => {}
        }
    }
}

/// Returns whether some order of the rest explains all responses.
fn explains(operations: &[Operation], done: &mut [bool], objects: &[Object]) -> bool {
    let is_left = |&number: &usize| !done[number] && operations[number].end == End::Ok;
    let Some(first) = (0..operations.len()).filter(is_left).map(|number| operations[number].returned).min()
    else {
        return true;
    };

    for next in 0..operations.len() {
        let operation = &operations[next];
        if done[next] || operation.call > first || operation.end == End::Fail {
            continue;
        }
        let mut after = objects.to_vec();
        if !after[operation.key].accepts(&operation.action, operation.end == End::Ok) {
            continue;
        }
        done[next] = true;
        let found = explains(operations, done, &after);
        done[next] = false;
        if found {
            return true;
        }
    }
    false
}

/// Two or three clients call a few operations, each of which happens at some moment before it ends.
fn record(kind: Kind, keys: usize, random: &mut Random) -> Vec<Operation> {
    let mut objects = vec![Object::new(kind); keys];
    if kind == Kind::Bank {
        for object in &mut objects {
            object.is_known = true;
            object.contents = (0..ACCOUNTS).map(|_| random.below(20) as i64).collect();
        }
    }

    let mut operations: Vec<Operation> = Vec::new();
    let mut open: Vec<Option<usize>> = vec![None; 2 + random.below(2) as usize];
    let mut processes: Vec<u64> = (0..open.len() as u64).collect();
    let mut now = 0;
    let count = 2 + random.below(6) as usize;
    while operations.len() < count || open.iter().any(Option::is_some) {
        now += 1;
        let client = random.below(open.len() as u64) as usize;
        let Some(number) = open[client] else {
            if operations.len() < count {
                open[client] = Some(operations.len());
                let key = random.below(keys as u64) as usize;
                operations.push(Operation {
                    process: processes[client],
                    key,
                    action: random_request(kind, operations.len() as i64, random),
                    call: now,
                    returned: 0,
                    end: End::Never,
                    has_happened: false,
                });
            }
            continue;
        };

        let is_last = operations.len() == count;
        let operation = &mut operations[number];
        if !operation.has_happened && random.below(4) > 0 {
            let object = &mut objects[operation.key];
            object.answer(&mut operation.action);
            let mut after = object.clone();
            if after.accepts(&operation.action, true) {
                *object = after;
                operation.has_happened = true;
            }
            continue;
        }

        operation.returned = now;
        operation.end = match random.below(8) {
            0 if is_last => End::Never,
            0 | 1 => End::Info,
            _ if operation.has_happened => End::Ok,
            _ => End::Fail,
        };
        open[client] = None;

        // After an unknown outcome, a client may continue as a new process. A process whose call never ends
        // cannot call again.
        if matches!(operations[number].end, End::Info | End::Never) && random.below(2) == 0 {
            processes[client] += 10;
        } else if operations[number].end == End::Never {
            open.remove(client);
            processes.remove(client);
            if open.is_empty() {
                break;
            }
        }
    }

    for _ in 0..random.below(4) {
        corrupt(kind, &mut operations, random);
    }
    operations
}

/// Returns a random request. `number` is the operation's index, which makes a set element unique.
fn random_request(kind: Kind, number: i64, random: &mut Random) -> Action {
    let value = 1 + random.below(3) as i64;
    match (kind, random.below(4)) {
        (Kind::Queue, 0 | 1) => Action::Enqueue(value),
        (Kind::Queue, _) => Action::Dequeue(None),
        (Kind::Lock, 0 | 1) => Action::Acquire,
        (Kind::Lock, _) => Action::Release,
        (_, 0 | 1) => Action::Read(Vec::new()),
        (Kind::Register, 2) => Action::Cas(value, 1 + random.below(3) as i64),
        (Kind::Register, _) => Action::Write(value),
        // Some elements are added twice.
        (Kind::Set, 2) => Action::Add(value),
        (Kind::Set, _) => Action::Add(10 + number),
        (Kind::Counter, _) => Action::Add(value),
        (Kind::Bank, _) => Action::Transfer(random.below(3) as usize, random.below(3) as usize, value),
    }
}

/// Changes one successful operation at random, which may make the history non-linearizable.
fn corrupt(kind: Kind, operations: &mut [Operation], random: &mut Random) {
    let index = random.below(operations.len() as u64) as usize;
    let other = random.below(operations.len() as u64) as usize;
    if operations[index].end != End::Ok || operations[other].end != End::Ok {
        return;
    }

    let other = operations[other].action.clone();
    let number = random.below(4) as i64;
    match (&mut operations[index].action, other) {
        (Action::Read(found), _) if kind == Kind::Bank => found[0] += number,
        (Action::Read(found), _) if found.len() == 1 => *found = vec![number],
        (Action::Dequeue(found), _) if number > 0 => *found = Some(number),
        (Action::Read(found), Action::Read(other)) => *found = other,
        (Action::Dequeue(found), Action::Dequeue(other)) => *found = other,
        (Action::Write(value), _) => *value = 1 + *value % 3,
        (action @ (Action::Acquire | Action::Release), _) => {
            *action = if *action == Action::Acquire { Action::Release } else { Action::Acquire };
        }
        _ => {}
    }
}

/// How a history is written down.
#[derive(Clone, Copy, Debug)]
struct Style {
    naming: Naming,
    is_keyed: bool,
    /// The value comes with the response.
    is_late: bool,
    syntax: Syntax,
}

/// How processes are named.
#[derive(Clone, Copy, Debug)]
enum Naming {
    Numbers,
    Keywords,
    Strings,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Syntax {
    EdnLines,
    EdnVector,
    JsonLines,
    Table,
    /// Lines of EDN whose second half comes first.
    SwappedHalves,
}

const NAMINGS: [Naming; 3] = [Naming::Numbers, Naming::Keywords, Naming::Strings];
const SYNTAXES: [Syntax; 5] =
    [Syntax::EdnLines, Syntax::EdnVector, Syntax::JsonLines, Syntax::Table, Syntax::SwappedHalves];

impl Style {
    fn process(self, process: u64) -> String {
        match self.naming {
            Naming::Numbers => process.to_string(),
            Naming::Keywords if self.syntax != Syntax::JsonLines => format!(":p{process}"),
            Naming::Keywords | Naming::Strings => format!("\"p{process}\""),
        }
    }

    /// Returns the function, what it is called with, and what comes back.
    fn values(self, kind: Kind, action: &Action) -> (&'static str, String, String) {
        let is_json = self.syntax == Syntax::JsonLines;
        let nil = if is_json { "null" } else { "nil" };
        let map = |from: &usize, to: &usize, amount: &i64| {
            if is_json {
                format!("{{\"from\":{from},\"to\":{to},\"amount\":{amount}}}")
            } else {
                format!("{{:from {from}, :to {to}, :amount {amount}}}")
            }
        };
        let list = |found: &[i64], open: &str, close: &str| {
            let found: Vec<String> = found.iter().map(i64::to_string).collect();
            format!("{open}{}{close}", found.join(if is_json { "," } else { " " }))
        };
        let nothing = || nil.to_owned();
        let same = |function, value: String| (function, value.clone(), value);

        match action {
            Action::Read(found) => {
                let found = match kind {
                    Kind::Set if is_json => list(found, "[", "]"),
                    Kind::Set => list(found, "#{", "}"),
                    Kind::Bank => {
                        let balances = found.iter().enumerate().map(|(account, balance)| {
                            if is_json {
                                format!("\"{account}\":{balance}")
                            } else {
                                format!("{account} {balance}")
                            }
                        });
                        format!("{{{}}}", balances.collect::<Vec<_>>().join(","))
                    }
                    _ => found.first().map_or_else(nothing, i64::to_string),
                };
                ("read", nothing(), found)
            }
            Action::Write(value) if self.is_late => ("write", nothing(), value.to_string()),
            Action::Write(value) => same("write", value.to_string()),
            Action::Cas(from, to) => same("cas", list(&[*from, *to], "[", "]")),
            Action::Enqueue(value) => same("enqueue", value.to_string()),
            Action::Dequeue(found) => {
                ("dequeue", nothing(), found.map_or_else(nothing, |value| value.to_string()))
            }
            Action::Add(value) => same("add", value.to_string()),
            Action::Transfer(from, to, amount) => same("transfer", map(from, to, amount)),
            Action::Acquire => ("acquire", nothing(), nothing()),
            Action::Release => ("release", nothing(), nothing()),
        }
    }

    fn text(self, kind: Kind, operations: &[Operation]) -> String {
        let mut events = Vec::new();
        for operation in operations {
            let (function, asked, found) = self.values(kind, &operation.action);
            // An unanswered operation can only have its value in the call.
            let asked = if operation.end == End::Ok || function != "write" { asked } else { found.clone() };
            let keyed = |value: String| match (self.is_keyed, self.syntax) {
                (false, _) => value,
                (true, Syntax::JsonLines) => format!("[\"k{}\",{value}]", operation.key),
                (true, _) => format!("[:k{} {value}]", operation.key),
            };
            let asked = keyed(asked);
            let found = keyed(found);

            let process = self.process(operation.process);
            events.push((operation.call, process.clone(), "invoke", function, asked.clone()));
            let (end, value) = match operation.end {
                End::Ok => ("ok", found),
                End::Fail => ("fail", asked),
                End::Info => ("info", asked),
                End::Never => continue,
            };
            events.push((operation.returned, process, end, function, value));
        }

        events.sort();
        let mut lines: Vec<String> = Vec::new();
        for (index, (_, process, end, function, value)) in events.iter().enumerate() {
            lines.push(match self.syntax {
                Syntax::JsonLines => format!(
                    "{{\"type\":\"{end}\",\"process\":{process},\"f\":\"{function}\",\"value\":{value},\"index\":{index}}}"
                ),
                Syntax::Table => format!("{process}\t:{end}\t:{function}\t{value}"),
                _ => format!("{{:type :{end}, :process {process}, :f :{function}, :value {value}, :index {index}}}"),
            });
        }

        match self.syntax {
            Syntax::EdnVector => format!("[{}]", lines.join("\n ")),
            Syntax::SwappedHalves => {
                let half = lines.split_off(lines.len() / 2);
                half.into_iter().chain(lines).collect::<Vec<_>>().join("\n")
            }
            _ => lines.join("\r\n"),
        }
    }
}

fn is_linearizable(text: &str) -> bool {
    match check(&crate::read(text), &Options::default()) {
        Verdict::Linearizable { .. } => true,
        Verdict::NotLinearizable(_) => false,
        other => panic!("no bound was set: {other:?}"),
    }
}

/// CI checks six thousand histories; `SYNOD_HISTORIES=100000 cargo test --release -- --include-ignored`
/// checks more.
#[test]
#[ignore = "slow"]
fn histories_in_jepsens_forms_agree_with_a_search() {
    let asked = std::env::var("SYNOD_HISTORIES").map(|count| count.parse::<u64>().expect("a number"));
    let count = asked.unwrap_or(6_000).div_ceil(KINDS.len() as u64);
    for kind in KINDS {
        let mut random = Random::new(22);
        let mut checked = 0;
        let mut linearizable = 0;
        while checked < count {
            let is_keyed = random.below(3) == 0;
            let operations = record(kind, if is_keyed { 2 } else { 1 }, &mut random);
            // Reads alone do not determine the data type.
            let is_update = |operation: &Operation| !matches!(operation.action, Action::Read(_));
            if !operations.iter().any(is_update) {
                continue;
            }

            let style = Style {
                naming: NAMINGS[random.below(3) as usize],
                is_keyed,
                is_late: random.below(3) == 0,
                syntax: SYNTAXES[random.below(5) as usize],
            };

            let text = style.text(kind, &operations);
            let objects = vec![Object::new(kind); 2];
            let expected = explains(&operations, &mut vec![false; operations.len()], &objects);
            assert_eq!(is_linearizable(&text), expected, "{kind:?}, {style:?}:\n{text}\n{operations:#?}");
            checked += 1;
            linearizable += u64::from(expected);
        }

        assert!((count / 8..count * 39 / 40).contains(&linearizable), "{kind:?}: {linearizable} of {count}");
        println!("{kind:?}: {count} histories, {linearizable} linearizable, no disagreement");
    }
}
