//! Plays fault schedules: first as they are written, and then with each attack on each node at each point.
//!
//! A *point* is the moment before a move of a schedule, or its end. An attack adds one kind of fault at
//! points. A schedule is *played* if the nodes reach each outcome that it needs, such as the election of a
//! certain leader.
use std::{path::Path, rc::Rc};

use synod_lab_maelstrom::{CheckedRun, Scripted, Verdict};

use crate::{
    cluster::{Attack, Cluster, Fault, Profile, RECOVERY_SECONDS, Reached, Release},
    endless::watched,
    late_timers::{self, Timers},
    lives::Pool,
    rules::{RECOVERY, broken_in, cite},
    schedules::{self, MANY, Schedule},
    store::Store,
    trial::{Result, Trial, files_in},
};

/// The attacks of a part stop after this many messages and timers. The labs' solutions need about half.
const MAX_STEPS: u64 = 120_000;

const RULES_FOR_MESSAGES: &str = "the grader cannot run its fault schedules with these nodes. It let only \
    the timers of n0 fire, and did not see n0 win an election and commit a write.\n\
    Check the handout's two rules for fault schedules. Use different message types for a leader and for a \
    candidate. If you reply to a message of another node, reply in the step that receives it.";

/// The moves of one run. They return whether the nodes still serve in the end.
type Moves<'a> = &'a mut dyn FnMut(&mut Cluster<'_, '_>) -> bool;

/// The cluster of one run.
#[derive(Clone)]
struct Setup {
    size: usize,
    clients_per_node: usize,
    attack: Option<Attack>,
}

impl Setup {
    fn of(size: usize) -> Setup {
        Setup { size, clients_per_node: 40, attack: None }
    }
}

/// How far a run has come in its schedule.
#[derive(Default)]
struct Played {
    /// For each point, the nodes that have acted since the one before.
    points: Vec<Vec<usize>>,
    /// The first point that the run's attack has not covered.
    next_point: usize,
    /// The outcome that did not come, if the schedule ended early.
    unreached: Option<String>,
}

struct Player<'a> {
    trial: &'a Trial,
    /// The number of all nodes, if they form groups of three. Only the first group is up.
    nodes: Option<usize>,
    profile: Profile,
    pool: Option<Pool>,
    steps: u64,
}

/// Plays the schedules. If the lab's nodes form groups of three, `nodes` is the number of all, and only the
/// first group is up.
pub(crate) fn play(trial: &Trial, schedules: &[Schedule], nodes: Option<usize>) -> Result {
    // A secret seed would only repeat the same runs.
    if trial.first_seed != 0 {
        return Ok(());
    }
    let pool = Pool::for_command(&trial.command);
    let mut player = Player { trial, nodes, profile: Profile::default(), pool, steps: 0 };
    player.learn()?;
    player.learn_to_replace_the_leader()?;
    let mut attacked = Vec::new();
    for schedule in schedules.iter().filter(|schedule| nodes.is_none() || schedule.size == 3) {
        let Played { points, unreached, .. } = player.play(schedule, None)?;
        if let Some(why) = unreached {
            trial.note(format!(
                "{}: this rule was not checked with {} nodes, which costs no points: {}\n\
                 The grader could not complete its schedule: {why}",
                trial.part, schedule.size, schedule.rule
            ));
        }
        if !schedule.is_long {
            attacked.push((schedule, points));
        }
    }
    for fault in Fault::ALL {
        for (schedule, points) in attacked.iter().filter(|(schedule, _)| fault.applies_to(schedule.size)) {
            for victim in 0..schedule.size {
                let attack = Attack { fault, victim, points: 0..points.len() };
                if player.steps > MAX_STEPS {
                    trial.note(format!(
                        "{}: some added faults were not tried, which costs no points: the nodes reached \
                         the limit of {MAX_STEPS} messages and timers\n\
                         The first fault that was not tried: {attack}. Its schedule tests this rule: {}",
                        trial.part, schedule.rule
                    ));
                    return Ok(());
                }
                player.attack(schedule, points, attack)?;
            }
        }
    }
    Ok(())
}

impl Player<'_> {
    /// Learns the program's message types and its election timeout. Nodes that serve no request fail here.
    fn learn(&mut self) -> Result {
        let mut profile = None;
        let learned = self.check(&Setup::of(3), &mut |it| {
            profile = it.learn();
            profile.is_some() || it.recovers(&[0, 1, 2])
        });
        learned.map_err(|why| format!("the nodes fail in their first election and write\n{why}"))?;
        self.profile = profile.ok_or(RULES_FOR_MESSAGES)?;
        Ok(())
    }

    /// Tries the ways to steer an election until one works. If none does, the schedules report where they
    /// stop.
    fn learn_to_replace_the_leader(&mut self) -> Result {
        for keeps_terms in [true, false] {
            for (release, pre_votes) in Release::ALL.into_iter().flat_map(|it| [(it, 0), (it, 1)]) {
                self.profile.keeps_terms = keeps_terms;
                self.profile.release = release;
                self.profile.pre_votes = pre_votes;
                if self.reaches(&|it| schedules::follower_votes(it, keeps_terms))? {
                    self.profile.leader_is_sticky = !self.reaches(&schedules::leader_votes)?;
                    return Ok(());
                }
            }
        }
        // The grader's inability costs no points, but nodes that cannot replace their leader by themselves
        // have earned none.
        let moves = &mut |it: &mut Cluster<'_, '_>| it.learn().is_some() && it.recovers(&[1, 2]);
        self.check(&Setup::of(3), moves)
            .map_err(|why| format!("the nodes do not replace their leader\n{why}"))
    }

    fn reaches(&mut self, moves: &dyn Fn(&mut Cluster<'_, '_>) -> Reached) -> Result<bool> {
        let mut is_reached = false;
        let checked = self.check(&Setup::of(3), &mut |it| {
            is_reached = moves(it).is_ok();
            true
        });
        checked.map(|()| is_reached).map_err(|why| format!("the nodes fail in a change of leader\n{why}"))
    }

    /// Attacks at each of the schedule's points. One run covers many, and the next one begins where a fault
    /// has ended it.
    fn attack(&mut self, schedule: &Schedule, points: &[Vec<usize>], mut attack: Attack) -> Result {
        while let Some(first) = attack.points.clone().find(|point| attack.matters_after(&points[*point])) {
            attack.points.start = first;
            match self.play(schedule, Some(&attack)) {
                Ok(played) => attack.points.start = played.next_point.max(first + 1),
                // A single fault is easier to follow, if one is enough.
                Err(feedback) => {
                    for point in attack.points.clone() {
                        self.play(schedule, Some(&Attack { points: point..point + 1, ..attack.clone() }))?;
                    }
                    return Err(feedback);
                }
            }
        }
        Ok(())
    }

    /// Plays a schedule and the moves after it.
    fn play(&mut self, schedule: &Schedule, attack: Option<&Attack>) -> Result<Played> {
        let mut setup = Setup { attack: attack.cloned(), ..Setup::of(schedule.size) };
        if schedule.is_long {
            setup.clients_per_node += MANY as usize;
        }
        let mut played = Played::default();
        let checked = self.check(&setup, &mut |it| {
            let unreached = (schedule.moves)(it).map(|()| it.point()).err();
            played = Played { points: it.points.clone(), next_point: it.next_point(), unreached };
            it.end()
        });
        checked.map(|()| played).map_err(|why| match attack {
            None => format!(
                "the nodes fail the schedule that tests this rule: {}\n\
                 (Your code may keep this rule and have another bug, so follow the steps.)\n{why}",
                schedule.rule
            ),
            Some(attack) => format!(
                "the nodes fail if {attack}\n\
                 (They pass the schedule without this added fault, so your code may keep the rule that it \
                 tests: {}.)\n{why}",
                schedule.rule
            ),
        })
    }

    /// Fails if a run shows a bug. A failure in reused processes counts only if it repeats in new ones.
    fn check(&mut self, setup: &Setup, moves: Moves<'_>) -> Result {
        let pool = self.pool.clone();
        let Err(first) = self.run(setup, pool.as_ref(), None, moves) else { return Ok(()) };
        let folder = self.trial.folder.as_deref();
        if pool.is_none() && folder.is_none() {
            return Err(first);
        }
        match self.run(setup, None, folder, moves) {
            Err(why) => Err(why + &folder.map(files_in).unwrap_or_default()),
            Ok(()) if pool.is_none() => Err(first),
            // A program that reads its input without the library needs a process for each life.
            Ok(()) => {
                self.pool = None;
                Ok(())
            }
        }
    }

    fn run(&mut self, setup: &Setup, pool: Option<&Pool>, folder: Option<&Path>, moves: Moves<'_>) -> Result {
        // The test generates no load of its own (0 seconds at the rate 0), because the moves make all
        // requests.
        let mut test = self.trial.test(Store::with(1, 0), self.nodes.unwrap_or(setup.size), 0, 0.0, 0);
        test.clients = test.nodes.len() * setup.clients_per_node;
        let timers = Rc::new(Timers::default());
        let mut serves = true;
        let (mut result, watch) =
            watched(&|launch| late_timers::start(launch, &timers, pool), &mut |start| {
                timers.postpone("", Default::default());
                test.play_script(start, setup.size, folder, &mut |run: &mut Scripted<'_>| {
                    serves = moves(&mut Cluster::new(
                        run,
                        &timers,
                        &self.profile,
                        setup.size,
                        setup.attack.clone(),
                    ));
                })
            })?;
        if let Some(flood) = watch.flood {
            return Err(list_moves(&result) + &flood);
        }
        if setup.attack.is_none() {
            self.trial.note_endless_exchange(&watch);
        }
        self.steps += result.run.traffic.servers + result.run.traffic.wakes;
        // The notes are about late replies, which every schedule causes.
        result.findings.notes.clear();
        let why = if result.verdict == Verdict::Invalid || result.run.broken.is_some() {
            result.explain(&test)
        } else if !serves {
            format!("✗ none of these nodes serves a read within {RECOVERY_SECONDS} s{}", cite(RECOVERY))
        } else {
            return Ok(());
        };
        Err(list_moves(&result) + why.trim_end() + &broken_in(&result, &test))
    }
}

/// Lists the moves up to the last call that shows the violation.
fn list_moves(result: &CheckedRun) -> String {
    let calls = result.findings.violations.iter().flat_map(|finding| &finding.calls);
    let end = calls.map(|call| result.run.calls[*call].ended).max().unwrap_or(result.run.length);
    let moves = result.run.faults.iter().filter(|(at, _)| *at <= end);
    moves.map(|(at, what)| format!("  {:7.3} s  {what}\n", at.as_secs_f64())).collect()
}
