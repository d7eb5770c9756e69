//! Sweeps give nodes different values of their free settings. The algorithm here is a lease, which n1 grants
//! to one other node at a time.
//!
//! With the bug, a holder takes the length of its lease from its own settings. That is safe as long as all
//! nodes have the same ones.
use insta::assert_snapshot;
use synod::{harness::Deployment, prelude::*, simulator::Config};
use synod_lab::Subject;
use synod_lab::{
    draw::{draw, try_draw},
    sweep::{Options, Report, plan::Seeds},
};

use crate::test;

const CORRECT: u8 = 0;
/// A holder relies on its own `lease`.
const OWN_LENGTH: u8 = 1;
/// After a restart, n1 waits for its current `lease`, although it may have granted a longer one.
const FORGETS_LENGTH: u8 = 2;
/// The algorithm has the first bug, and declares that nodes must agree.
const DECLARED: u8 = 3;

const GRANTOR: NodeId = NodeId(1);

#[data]
struct Settings {
    variant: u8,
    lease: Duration,
    /// The remaining settings have no effect on the lease.
    batch: u32,
    is_verbose: bool,
    clock_error: Duration,
}

#[data(Message)]
enum Msg {
    Acquire,
    Grant { length: Duration },
}

#[data(Copy, PartialOrd, Ord)]
struct Expiry;

#[data(Default)]
struct LastGrant(Duration);

impl Durable for LastGrant {
    type Record = Duration;

    fn apply(&mut self, length: &Duration) {
        self.0 = *length;
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Server {
    settings: Settings,
    disk: Stable<LastGrant>,
    may_grant: bool,
    has_lease: bool,
}

/// Lets the grantor wait until a lease has ended. The margin covers the fsync and the delivery of the grant.
fn wait_out(length: Duration, out: &mut Effects<Server>) {
    let wait = length + Duration::from_millis(100);
    out.set_timer(Expiry, wait..wait);
}

impl Node for Server {
    type Config = Settings;
    type Message = Msg;
    type Timer = Expiry;
    type Request = ();
    type Response = bool;
    type Event = Never;
    type Record = Duration;
    type Durable = LastGrant;
    type View = bool;

    fn boot(id: NodeId, settings: &Settings, disk: LastGrant, out: &mut Effects<Self>) -> Self {
        if id == GRANTOR {
            wait_out(if settings.variant == FORGETS_LENGTH { settings.lease } else { disk.0 }, out);
        }
        Server {
            settings: settings.clone(),
            disk: Stable::recovered(disk),
            may_grant: false,
            has_lease: false,
        }
    }

    fn on_request(&mut self, from: Caller, (): &(), out: &mut Effects<Self>) {
        if from.via != GRANTOR && !self.has_lease {
            out.send(GRANTOR, Msg::Acquire);
        }
        out.reply(from, self.has_lease);
    }

    fn on_message(&mut self, from: NodeId, message: &Msg, out: &mut Effects<Self>) {
        let Settings { variant, lease, .. } = self.settings;
        match *message {
            Msg::Acquire if self.may_grant => {
                self.may_grant = false;
                self.disk.write(lease, out);
                out.send(from, Msg::Grant { length: lease });
                wait_out(lease, out);
            }
            Msg::Acquire => {}
            Msg::Grant { length } => {
                let length = if matches!(variant, OWN_LENGTH | DECLARED) { lease } else { length };
                self.has_lease = true;
                out.set_timer(Expiry, length..length);
            }
        }
    }

    fn on_timer(&mut self, Expiry: Expiry, _: &mut Effects<Self>) {
        self.has_lease = false;
        self.may_grant = true;
    }

    fn view(&self) -> bool {
        self.has_lease
    }

    fn clock_bound(settings: &Settings) -> Option<Duration> {
        Some(settings.clock_error)
    }
}

struct Lease<const VARIANT: u8>;

impl<const VARIANT: u8> Algorithm for Lease<VARIANT> {
    type Node = Server;
    const NAME: &'static str = "lease";

    fn config(_: u32) -> Settings {
        let ms = Duration::from_millis;
        Settings { variant: VARIANT, lease: ms(300), batch: 8, is_verbose: false, clock_error: ms(1) }
    }

    fn resized(settings: &Settings, _: u32) -> Settings {
        settings.clone()
    }

    fn validate(settings: &Settings, _: u32) -> Result<(), String> {
        if settings.batch > 16 { Err("batch must be at most 16".to_owned()) } else { Ok(()) }
    }
}

impl<const VARIANT: u8> Simulated for Lease<VARIANT> {
    const TRUSTS_TIMERS: bool = true;
    const FAULTS: &'static [Fault] = &[Fault::Partition, Fault::Crash];
    const SAME_ON_ALL_NODES: &'static str = if VARIANT == DECLARED { "lease" } else { "" };

    fn request(_: ClientId, _: u64, _: &mut Draws) {}

    fn invariants() -> Box<dyn Invariants<Server>> {
        Box::new(invariant::<Server>("One Holder", |nodes| {
            match nodes.iter().filter(|(_, it)| it.has_lease).count() {
                0 | 1 => Ok(()),
                count => Err(format!("{count} nodes hold the lease")),
            }
        }))
    }

    /// The variants with bugs draw nothing, as most algorithms do at first.
    fn random_config(nodes: u32, draws: &mut Draws) -> Settings {
        Settings { is_verbose: VARIANT == CORRECT && draws.chance(0.5), ..Self::config(nodes) }
    }

    fn deployment() -> Deployment<Server> {
        Deployment::new().fixed("variant").free("lease batch is_verbose clock_error")
    }
}

const BUGGY: Subject = Subject::of::<Lease<OWN_LENGTH>>();

fn options(set: &[(&str, &str)]) -> Options {
    let mut options = Options::new(&BUGGY, Seeds { from: 0, to: 1 });
    options.overrides.set =
        set.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
    options
}

/// Returns the lines of a report that name the violation and the settings.
fn settings_in(result: Result<(), String>) -> String {
    let report = result.expect_err("it fails");
    let is_wanted = |line: &&str| ["✗ seed", "· node.", "starts with the"].iter().any(|it| line.contains(it));
    report.lines().filter(is_wanted).collect::<Vec<_>>().join("\n")
}

#[test]
fn a_holder_that_relies_on_its_own_setting_is_found() {
    assert_snapshot!(settings_in(Sweep::of::<Lease<OWN_LENGTH>>(test("mixed-own")).run(0..1000)), @"
    ✗ seed 172: One Holder violated: 2 nodes hold the lease
        · node.lease changes from 300ms to 600ms
        · n1 starts with the old values
        · n2 starts with the old values
        · n3 starts with the new values
    ");
}

#[test]
fn a_setting_that_changes_at_a_restart_is_found() {
    let sweep = Sweep::of::<Lease<OWN_LENGTH>>(test("mixed-restart")).set("node.variant", FORGETS_LENGTH);
    assert_snapshot!(settings_in(sweep.run(0..100)), @"
    ✗ seed 36: One Holder violated: 2 nodes hold the lease
        · node.lease changes from 300ms to 2400ms
        · n1 starts with the new values, gets the old ones at restart 1
        · n2 starts with the old values
        · n3 starts with the old values
        · n4 starts with the old values
    ");
}

#[test]
fn a_lease_that_rests_on_the_grant_holds() {
    assert_eq!(Sweep::of::<Lease<CORRECT>>(test("mixed-correct")).set("mixed.share", 1).run(0..100), Ok(()));
}

#[test]
fn a_setting_stays_the_same_if_the_user_or_the_algorithm_says_so() {
    let sweep = || Sweep::of::<Lease<OWN_LENGTH>>(test("mixed-off"));
    assert_eq!(sweep().set("mixed.share", 0).run(0..100), Ok(()));
    assert_eq!(sweep().set("node.lease", "300ms").run(0..100), Ok(()));
    assert_eq!(sweep().faults(&[]).run(0..100), Ok(()));
    assert_eq!(Sweep::of::<Lease<DECLARED>>(test("mixed-declared")).run(0..100), Ok(()));
}

#[test]
fn a_failure_repeats_from_its_seed_and_from_its_file() {
    let report = |seed| Report::of(&BUGGY, &options(&[("mixed.share", "100%")]), "found".as_ref(), seed);
    let first = (0..400).find_map(report).expect("a seed fails");
    assert_eq!(report(first.seed).expect("it fails again").files, first.files);
    let file = first.counterexample().text(&BUGGY);
    let replayed = synod::check_replay::<Lease<OWN_LENGTH>>(&file).expect_err("the replay fails");
    assert_eq!(replayed.to_string(), first.counterexample().violation.to_string());
}

#[test]
fn new_values_are_valid_and_only_drawn_ones_must_make_progress() {
    let subject = Subject::of::<Lease<CORRECT>>();
    let options = options(&[("mixed.share", "100%")]);
    let describe = |seed| {
        let timed = draw(&subject, seed, subject.faults, &options.overrides);
        assert!(!timed.mixed.is_on());
        let mixed = options.mixed_config(&subject, &timed).expect("each seed has one");
        format!(
            "{:?}, liveness: {}\n",
            Vec::from_iter(&mixed.mixed.new_values),
            mixed.liveness.operations > 0
        )
    };
    assert_snapshot!(String::from_iter((0..40).map(describe).collect::<BTreeSet<_>>()), @r#"
    [("batch", "16"), ("lease", "600ms")], liveness: false
    [("is_verbose", "false")], liveness: true
    [("is_verbose", "true")], liveness: false
    [("is_verbose", "true")], liveness: true
    [("lease", "1200ms")], liveness: false
    [("lease", "2400ms")], liveness: false
    "#);
    assert_snapshot!(options.notes(&BUGGY)[1], @"in a sample of 100 seeds, no mixed run changes clock_error");
}

#[test]
fn a_sweep_fails_on_request_if_a_free_setting_never_differs() {
    let sweep = Sweep::new::<Lease<CORRECT>>().set("mixed.share", "100%").varying_all_settings();
    let error = sweep.seeds(0..40).expect_err("one setting is left out");
    assert!(error.starts_with("no run changes these free settings node by node: clock_error."), "{error}");
}

#[test]
fn numbers_differ_although_a_duration_cannot_be_scaled() {
    let options = options(&[("mixed.share", "100%"), ("node.clock_error", "400ms")]);
    let mixed = |seed| options.mixed_config(&BUGGY, &draw(&BUGGY, seed, BUGGY.faults, &options.overrides));
    let changes = (0..40).filter_map(mixed).map(|it| format!("{:?}", Vec::from_iter(&it.mixed.new_values)));
    let changes: BTreeSet<_> = changes.collect();
    assert!(changes.contains(r#"[("batch", "16")]"#), "{changes:?}");
    assert!(changes.iter().all(|it| !it.contains("lease")), "{changes:?}");
}

#[test]
fn invalid_mixed_settings_are_refused() {
    let error = |(name, value)| {
        Config::new(0).set_knob(name, value).map_err(|error| error.to_string())?;
        let (config, _) = try_draw(&BUGGY, 0, &[], &options(&[("nodes", "3"), (name, value)]).overrides)?;
        config.check().map_err(|error| error.to_string())
    };
    let settings = [
        ("mixed.share", "2"),
        ("mixed.n1", "newer"),
        ("mixed.n4", "new"),
        ("mixed.node.leash", "1s"),
        ("mixed.node.lease", "long"),
        ("mixed.node.variant", "2"),
        ("mixed.node.batch", "17"),
        ("mixed.node.clock_error", "2ms"),
    ];
    assert_snapshot!(settings.map(|it| error(it).expect_err("it is invalid")).join("\n"), @r#"
    mixed.share cannot be "2"; write a share of the seeds, such as 0, 0.5 or 100%, or default
    mixed.n1 cannot be "newer"; write old or new for each boot of the node, such as "old new"
    the settings of the nodes are invalid: mixed.n4 is set, and the nodes are n1 to n3
    mixed.node.leash=1s: a node has no setting "leash" there; there are batch, clock_error, is_verbose, lease, variant
    mixed.node.lease=long: invalid value: write a time, such as 300ms
    mixed.node.variant=2: nodes may differ only in settings that are `free` and not in `SAME_ON_ALL_NODES`
    with mixed.node.*, batch must be at most 16
    mixed.node.* changes the fault model or the properties, which all nodes of a run share
    "#);
}
