//! Runs of the real coordinator, with its log in real files, are behaviours of `Coordinator.tla`.
//!
//! The databases write down each call. The log's decision is not visible to them, so `Decide` is an unlogged
//! action: a kill shows whether it was on disk.
use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    fs,
    panic::{AssertUnwindSafe, catch_unwind, resume_unwind},
    rc::Rc,
};

use serde_json::{Value as Json, json};
use synod_atomic_commit_coordinator::{Coordinator, Error, Outcome, Resource, TxnId, Vote};
use synod_simulator::{Draws, Site};
use synod_tla::{LogOptions, Module, Status, validate_log};
use tempfile::{TempDir, tempdir};

const RESOURCES: [&str; 2] = ["east", "west"];
const STARTS: usize = 14;

/// The spec, with an action for each answer that the coordinator gives to its caller.
const ANSWERS: &str = r#"---- MODULE Answers ----
EXTENDS Coordinator
InDoubt(r) == {t \in prepared[address[r]] : ~ProvesAbort(r, t) /\ ~HasEntry(r, t, "commit")}
Recovered == (\A r \in Resource : IsRecovered(r)) /\ UNCHANGED vars
ReportsDoubt(r) == InDoubt(r) # {} /\ InDoubt(r) = prepared[address[r]] /\ UNCHANGED vars
ReportsLoss(r) == LacksCommit(r) /\ UNCHANGED vars
Answers(decision) == (\E r \in Resource : HasEntry(r, Len(sites), decision)) /\ UNCHANGED vars
NextOrAnswer == \/ Next \/ Recovered
                \/ \E r \in Resource : ReportsDoubt(r) \/ ReportsLoss(r)
                \/ \E decision \in {"commit", "abort"} : Answers(decision)
===="#;

/// The databases, the source of faults, and the calls so far.
struct World {
    draws: Draws,
    has_faults: bool,
    has_journal: bool,
    prepared: BTreeSet<(&'static str, TxnId)>,
    committed: BTreeSet<(&'static str, TxnId)>,
    /// The spec numbers the transactions in the order of their beginnings.
    numbers: BTreeMap<TxnId, usize>,
    /// The resources that the running call of `execute` names.
    participants: Vec<&'static str>,
    lines: Vec<Json>,
}

impl World {
    fn log(&mut self, action: &str, args: Json) {
        self.lines.push(json!({ "action": action, "args": args }));
    }

    /// Fails the call or kills the coordinator now and then.
    fn inject(&mut self, resource: &str) -> Result<(), String> {
        match self.draws.below(30) {
            0 if self.has_faults => resume_unwind(Box::new("killed")),
            1 | 2 if self.has_faults => {
                self.log("Fail", json!([resource]));
                Err("connection lost".into())
            }
            _ => Ok(()),
        }
    }
}

/// The resource `name`, whose address leads to `database`.
struct Connection {
    name: &'static str,
    database: &'static str,
    world: Rc<RefCell<World>>,
}

impl Connection {
    fn call<T>(&self, effect: impl FnOnce(&mut World) -> T) -> Result<T, String> {
        let world = &mut *self.world.borrow_mut();
        world.inject(self.name)?;
        let result = effect(world);
        world.inject(self.name)?;
        Ok(result)
    }

    fn finish(&self, action: &str, txn: TxnId) -> Result<(), String> {
        self.call(|world| {
            world.log(action, json!([self.name, world.numbers[&txn]]));
            world.prepared.remove(&(self.database, txn));
            if action == "Commit" {
                world.committed.insert((self.database, txn));
            }
        })
    }
}

impl Resource for Connection {
    /// The work says whether to vote yes.
    type Work = bool;
    type Output = u8;
    type Refusal = u8;
    type Error = String;

    fn prepare(&mut self, txn: TxnId, votes_yes: &bool) -> Result<Vote<u8, u8>, String> {
        if let mut world = self.world.borrow_mut()
            && !world.numbers.contains_key(&txn)
        {
            let (number, participants) = (world.numbers.len() + 1, json!([world.participants]));
            world.numbers.insert(txn, number);
            world.log("Begin", participants);
        }

        self.call(|world| {
            if !votes_yes {
                return Vote::No(0);
            }
            world.log("Prepare", json!([self.name, world.numbers[&txn]]));
            world.prepared.insert((self.database, txn));
            Vote::Yes(0)
        })
    }

    fn commit(&mut self, txn: TxnId) -> Result<(), String> {
        self.finish("Commit", txn)
    }

    fn abort(&mut self, txn: TxnId) -> Result<(), String> {
        self.finish("Abort", txn)
    }

    fn in_doubt(&mut self) -> Result<Vec<TxnId>, String> {
        self.call(|world| {
            world.log("Connect", json!([self.name]));
            world
                .prepared
                .iter()
                .filter(|(database, _)| *database == self.database)
                .map(|(_, txn)| *txn)
                .collect()
        })
    }

    fn has_committed(&mut self, txn: TxnId) -> Result<Option<bool>, String> {
        self.call(|world| world.has_journal.then(|| world.committed.contains(&(self.database, txn))))
    }
}

fn copy_of(folder: &TempDir) -> TempDir {
    let copy = tempdir().unwrap();
    for file in fs::read_dir(folder).unwrap().map(Result::unwrap) {
        fs::copy(file.path(), copy.path().join(file.file_name())).unwrap();
    }
    copy
}

/// Starts the coordinator with these addresses, and makes a few calls.
fn start(world: &Rc<RefCell<World>>, folder: &TempDir, databases: [&'static str; 2], calls: usize) {
    let log = |action: &str, args: Json| world.borrow_mut().log(action, args);
    let below = |bound: u64| world.borrow_mut().draws.below(bound);

    log("Open", json!([{ "east": databases[0], "west": databases[1] }]));
    let connections = RESOURCES.into_iter().zip(databases);
    let resources =
        connections.map(|(name, database)| (name, Connection { name, database, world: world.clone() }));
    let mut coordinator = Coordinator::open(folder, resources).unwrap();

    for _ in 0..calls {
        let participants = [&RESOURCES[..], &RESOURCES, &RESOURCES[..1], &RESOURCES[1..]][below(4) as usize];
        world.borrow_mut().participants = participants.to_vec();
        let work: Vec<_> = participants.iter().map(|name| (name, below(8) > 0)).collect();
        let begun = world.borrow().numbers.len();
        match coordinator.execute(work) {
            Ok(Outcome::Committed(_)) => log("Answers", json!(["commit"])),
            Ok(_) => log("Answers", json!(["abort"])),
            // An error tells the caller that the transaction has aborted, if it began at all.
            Err(_) if world.borrow().numbers.len() > begun => log("Answers", json!(["abort"])),
            Err(_) => {}
        }
    }

    match coordinator.recover() {
        Ok(()) => log("Recovered", json!([])),
        Err(Error::InDoubt { name, .. }) => log("ReportsDoubt", json!([name])),
        Err(Error::LostCommit { name, .. }) => log("ReportsLoss", json!([name])),
        // The spec has no acknowledgements, and lets a database without a journal go on.
        Err(Error::UnconfirmedCommit { name, .. }) => {
            assert!(!world.borrow().has_journal);
            _ = coordinator.accept_loss(&name);
        }
        Err(error) => assert!(matches!(error, Error::Resource { .. }), "{error}"),
    }
}

/// Records starts with faults, some of them on swapped databases or on the other copy of the folder. The
/// databases of an even seed have journals.
fn record(seed: u64) -> Vec<Json> {
    let world = Rc::new(RefCell::new(World {
        draws: Draws::new(seed, Site::Workload, 0, 0),
        has_faults: false,
        has_journal: seed.is_multiple_of(2),
        prepared: BTreeSet::new(),
        committed: BTreeSet::new(),
        numbers: BTreeMap::new(),
        participants: Vec::new(),
        lines: Vec::new(),
    }));
    let log = |action: &str| world.borrow_mut().log(action, json!([]));
    let below = |bound: u64| world.borrow_mut().draws.below(bound);

    // The first start gives the log its identity, which the copies share.
    let mut folder = tempdir().unwrap();
    start(&world, &folder, RESOURCES, 0);
    log("Crash");
    let mut other = copy_of(&folder);
    world.borrow_mut().has_faults = true;

    for _ in 0..STARTS {
        match below(6) {
            0 => {
                log("CopyFolder");
                other = copy_of(&folder);
            }
            1 | 2 => {
                log("UseOtherFolder");
                std::mem::swap(&mut folder, &mut other);
            }
            _ => {}
        }

        let databases = if below(4) == 0 { ["west", "east"] } else { RESOURCES };
        if let Err(panic) = catch_unwind(AssertUnwindSafe(|| start(&world, &folder, databases, 2))) {
            assert_eq!(panic.downcast_ref(), Some(&"killed"), "seed {seed}");
        }
        log("Crash");
    }
    world.borrow().lines.clone()
}

/// Returns why the spec rejects the lines of a seed, if it does.
fn rejection(seed: u64, lines: &[Json]) -> Option<String> {
    let folder = tempdir().unwrap();
    let module = Module { tla: folder.path().join("Answers.tla"), cfg: folder.path().join("Answers.cfg") };
    let cfg = format!(
        r#"INIT Init NEXT NextOrAnswer INVARIANTS Atomicity DecisionsHold
        CONSTANTS Resource = {{"east", "west"}} Database = {{"east", "west"}} MaxTxns = {} Capacity = 1000 HasJournal = {}"#,
        2 * STARTS,
        if seed.is_multiple_of(2) { "TRUE" } else { "FALSE" }
    );
    fs::copy(
        crate::tla_folder().join("atomic-commit/Coordinator.tla"),
        folder.path().join("Coordinator.tla"),
    )
    .unwrap();
    fs::write(&module.tla, ANSWERS).unwrap();
    fs::write(&module.cfg, cfg).unwrap();

    let log: String = lines.iter().map(|line| format!("{line}\n")).collect();
    let report = validate_log(&module, log.as_bytes(), &LogOptions::default().unlogged(["Decide"])).unwrap();
    assert!(!matches!(report.status, Status::NotChecked(_)), "seed {seed}: {report:?}");
    report.misfit.map(|misfit| format!("line {}: {} {:?}\n{log}", misfit.line, misfit.why, misfit.details))
}

#[test]
fn a_run_of_the_coordinator_is_a_behaviour_of_the_spec() {
    assert_eq!(rejection(0, &record(0)), None);
}

#[test]
#[ignore = "slow"]
fn runs_with_swapped_databases_and_old_copies_are_behaviours_of_the_spec() {
    let mut seen = BTreeMap::<String, usize>::new();
    for seed in 0..40 {
        let lines = record(seed);
        if let Some(why) = rejection(seed, &lines) {
            panic!("seed {seed}: {why}");
        }
        for line in lines {
            *seen.entry(line["action"].as_str().unwrap().to_owned()).or_default() += 1;
        }
    }

    for action in ["Commit", "Abort", "Fail", "Recovered", "ReportsDoubt", "ReportsLoss"] {
        assert!(seen.get(action).is_some_and(|times| *times >= 10), "{action} was hardly seen: {seen:?}");
    }
}

/// Presumed abort would end the transaction that the coordinator reports as in doubt.
#[test]
#[ignore = "slow"]
fn a_recovery_that_aborts_what_it_does_not_know_is_rejected() {
    let mut rejected = 0;
    for seed in 0..20 {
        let lines = record(seed);
        let Some(at) = lines.iter().position(|line| line["action"] == "ReportsDoubt") else { continue };

        for txn in 1..=lines[..at].iter().filter(|line| line["action"] == "Begin").count() {
            let abort = json!({ "action": "Abort", "args": [lines[at]["args"][0], txn] });
            assert!(rejection(seed, &[&lines[..at], &[abort]].concat()).is_some(), "seed {seed}, {txn}");
            rejected += 1;
        }
    }
    assert!(rejected >= 10, "only {rejected} aborts were tried");
}
