//! Reads a `Scenario`, a script for fault injection, from TOML. Errors name the line and say what would be
//! right.
//!
//! ```text
//! [[rule]]                                                  a `Rule`
//! every = "2s..4s"                                          its trigger, a `When`
//! pick = [{ do = "crash", who = "n4", lasts = "500ms" }]    the `Action`s among which it picks
//! ```
//!
//! The tables `[config]`, `[require]` and `[[call]]` all become settings, each a pair of a name and a text.
use std::ops::Range;
use std::time::Duration;

use synod_protocol::NodeId;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

use super::{Action, Moment, Rule, Scenario, Target, When, Who};
use crate::config::{KnobError, Override, parse_duration_range};
use crate::{Config, Fault, Shape};

/// The names that a scenario may use and the simulator does not know.
#[derive(Clone, Copy, Debug, Default)]
pub struct Vocabulary<'a> {
    /// The predicates that a rule may wait for. Any other name is an error.
    pub predicates: &'a [&'a str],
    /// Kinds of messages. If the list is empty, any name is accepted.
    pub kinds: &'a [&'a str],
}

/// An error in the text of a scenario.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {what}")]
pub struct ScenarioError {
    /// Counted from 1.
    pub line: usize,
    /// The mistake, and what would be right.
    pub what: String,
}

impl Scenario {
    /// Reads a scenario from TOML.
    ///
    /// # Errors
    /// Returns the first syntax error, unknown name or missing field.
    pub fn read(text: &str, vocabulary: Vocabulary<'_>) -> Result<Scenario, ScenarioError> {
        let reader = Reader { text, vocabulary };
        let document = DeTable::parse(text).map_err(|error| {
            reader.error(error.span().unwrap_or_default(), error.message().replace('\n', ", "))
        })?;
        reader.scenario(&Table { at: document.span(), fields: document.get_ref() })
    }
}

/// Converts parsed TOML to a [`Scenario`]. It keeps the text, so that it can turn offsets into line numbers.
struct Reader<'a> {
    text: &'a str,
    vocabulary: Vocabulary<'a>,
}

/// A table and its place in the text.
struct Table<'a> {
    at: Range<usize>,
    fields: &'a DeTable<'a>,
}

type Parsed<T> = Result<T, ScenarioError>;
type Value<'a> = &'a Spanned<DeValue<'a>>;

impl Reader<'_> {
    fn scenario(&self, table: &Table<'_>) -> Parsed<Scenario> {
        self.reject_unknown_fields(
            table,
            &["name", "faults", "heal_at", "config", "rule", "call", "require"],
        )?;

        let name = self.optional(table, "name", Reader::string)?.unwrap_or_default();
        let faults = self.optional(table, "faults", |reader, value| reader.list_of(value, Reader::fault))?;
        let heal_at = self.optional(table, "heal_at", Reader::moment)?;
        let rules = self.optional(table, "rule", |reader, value| reader.list_of(value, Reader::rule))?;

        let mut settings = Vec::new();
        self.optional(table, "config", |reader, value| {
            reader.collect_settings(&reader.table_of(value)?, "", &mut settings)
        })?;
        self.optional(table, "require", |reader, value| {
            reader.collect_settings(&reader.table_of(value)?, "require.", &mut settings)
        })?;
        let calls = self.optional(table, "call", |reader, value| reader.list_of(value, Reader::call))?;
        for (call, nth) in calls.into_iter().flatten().zip(1..) {
            settings.push((format!("client.call.{nth}"), call));
        }

        let faults = faults.unwrap_or_default();
        let (rules, targets): (Vec<_>, Vec<_>) = rules.into_iter().flatten().unzip();
        // `Who` cannot express a follower, a list of nodes or a link. Such a `Target` is stored among the
        // settings, as the calls are.
        for (targets, rule) in targets.iter().zip(1..) {
            for (target, action) in targets.iter().zip(1..) {
                if let Some(target) = target {
                    settings.push((format!("target.{rule}.{action}"), target.to_string()));
                }
            }
        }
        Ok(Scenario { name, faults, knobs: settings, rules, heal_at })
    }

    /// Reads all settings of a table and of the tables within it.
    fn collect_settings(&self, table: &Table<'_>, prefix: &str, settings: &mut Vec<Override>) -> Parsed<()> {
        for (name, value) in table.fields {
            let full_name = format!("{prefix}{}", name.get_ref());
            if let DeValue::Table(fields) = value.get_ref() {
                // An error that concerns the whole table is reported at its name.
                self.collect_settings(
                    &Table { at: name.span(), fields },
                    &format!("{full_name}."),
                    settings,
                )?;
                continue;
            }

            let text = match value.get_ref() {
                DeValue::String(text) => text.to_string(),
                DeValue::Integer(number) => number.as_str().to_owned(),
                DeValue::Float(number) => number.as_str().to_owned(),
                DeValue::Boolean(flag) => flag.to_string(),
                _ => return Err(self.expected("a setting", value)),
            };

            // Applying a setting to a scratch `Config` validates it. The simulator does not know the nodes'
            // own settings.
            let is_node_setting = full_name.starts_with(super::NODE_PREFIX);
            let validation =
                if is_node_setting { Ok(()) } else { Config::new(0).set_knob(&full_name, &text) };
            // An error about an unknown setting or a workload parameter (`Load`) points to the name, and any
            // other to the value.
            validation.map_err(|error| match error {
                KnobError::Unknown { .. } | KnobError::Load { .. } => {
                    self.error(name.span(), error.to_string())
                }
                KnobError::Value { .. } => self.error(value.span(), error.to_string()),
            })?;
            settings.push((full_name, text));
        }
        Ok(())
    }

    /// Returns the rule, and for each of its actions the target that replaces its `who`, if any.
    fn rule(&self, value: Value<'_>) -> Parsed<(Rule, Vec<Option<Target>>)> {
        let table = self.table_of(value)?;
        self.reject_unknown_fields(&table, &["every", "at", "when", "pause", "pick"])?;

        // A rule has exactly one trigger: a period, a moment, or a predicate with a pause.
        let every = self.optional(&table, "every", Reader::duration_range)?;
        let at = self.optional(&table, "at", Reader::moment)?;
        let predicate = self.optional(&table, "when", Reader::predicate)?;
        let pause = self.optional(&table, "pause", Reader::duration_range)?;
        let when = match (every, at, predicate, pause) {
            (Some(pause), None, None, None) => When::Every(pause),
            (None, Some(moment), None, None) => When::At(moment),
            (None, None, Some(predicate), Some(pause)) => When::Holds { predicate, pause },
            (None, None, Some(_), None) => {
                let what =
                    "\"when\" needs \"pause\" beside it: how long until it may fire again, \"5s..10s\"";
                return Err(self.error(table.at, what.into()));
            }
            _ => {
                let what = "a rule needs one of \"every\", \"at\", or \"when\" with \"pause\"";
                return Err(self.error(table.at, what.into()));
            }
        };

        let actions = self.required(&table, "pick", |reader, value| reader.list_of(value, Reader::action))?;
        let (pick, targets): (Vec<_>, Vec<_>) = actions.into_iter().unzip();
        if !matches!(when, When::Holds { .. }) && pick.iter().any(|action| action.who == Who::It) {
            let what = "\"it\" is the node for which a predicate holds; this rule has no \"when\"";
            return Err(self.error(table.at, what.into()));
        }
        let is_pause_too_short =
            matches!(&when, When::Every(pause) | When::Holds { pause, .. } if pause.start < MICROSECOND);
        if is_pause_too_short || pick.is_empty() {
            let what = "a rule needs a pause of at least a microsecond, and at least one action";
            return Err(self.error(table.at, what.into()));
        }
        Ok((Rule { when, pick }, targets))
    }

    /// Returns the value of the setting that makes this call.
    fn call(&self, value: Value<'_>) -> Parsed<String> {
        let table = self.table_of(value)?;
        self.reject_unknown_fields(&table, &["at", "who", "request"])?;
        let at = self.required(&table, "at", |reader, value| {
            reader.moment(value).and_then(|_| reader.string(value))
        })?;
        let request = self.required(&table, "request", Reader::string)?;
        let who = self.required(&table, "who", Reader::string)?;

        let call = format!("{} {who} {request}", at.replace(' ', ""));
        let what = "a call needs a request and one node, such as who = \"n5\"";
        let is_valid = !who.contains(' ') && Config::new(0).set_knob("client.call.1", &call).is_ok();
        if is_valid { Ok(call) } else { Err(self.error(table.at, what.into())) }
    }

    fn action(&self, value: Value<'_>) -> Parsed<(Action, Option<Target>)> {
        let table = self.table_of(value)?;
        self.reject_unknown_fields(&table, &["do", "who", "lasts", "shape", "kind", "link"])?;

        let fault = self.required(&table, "do", Reader::injectable_fault)?;
        let who = self.optional(&table, "who", Reader::who_or_target)?;
        let (who, target) = match (who, self.optional(&table, "link", Reader::link)?) {
            (None, link) => (Who::Any, link),
            (Some(who), None) => who,
            _ => return Err(self.error(table.at, "an action takes \"who\" or \"link\"; remove one".into())),
        };

        let lasts = self.required(&table, "lasts", Reader::duration_range)?;
        let shape = self.optional(&table, "shape", Reader::shape)?;
        let kind = self.optional(&table, "kind", Reader::message_kind)?;

        for (is_given, field, faults_with_field) in [
            (shape.is_some(), "shape", &[Fault::Partition, Fault::Flapping][..]),
            (kind.is_some(), "kind", &[Fault::Filter]),
        ] {
            if is_given && !faults_with_field.contains(&fault) {
                let faults_with_field = faults_with_field.iter().map(|fault| fault.name());
                return Err(self.error(
                    table.at,
                    format!("{fault} has no {field}; that applies to {}", comma_separated(faults_with_field)),
                ));
            }
        }

        let action = Action { does: fault, who, lasts, shape, kind };
        match target.as_ref().and_then(|target| target.conflict(&action)) {
            Some(why) => Err(self.error(table.at, why.into())),
            None => Ok((action, target)),
        }
    }
}

const MICROSECOND: Duration = Duration::from_micros(1);

/// Readers of single values.
impl Reader<'_> {
    fn string(&self, value: Value<'_>) -> Parsed<String> {
        self.text_of(value).map(ToOwned::to_owned)
    }

    fn fault(&self, value: Value<'_>) -> Parsed<Fault> {
        self.reject_setting_only_fault(value)?;
        let classes = Fault::WITH_WIPE.into_iter().chain([Fault::Disconnect]);
        self.one_of(value, "fault class", classes.map(|fault| (fault.name(), fault)))
    }

    /// Parses a fault that strikes at a moment, such as a crash. The other classes change links, disks or
    /// clocks all the time.
    fn injectable_fault(&self, value: Value<'_>) -> Parsed<Fault> {
        self.reject_setting_only_fault(value)?;
        self.one_of(value, "injectable fault", Fault::striking().map(|fault| (fault.name(), fault)))
    }

    /// Rejects the classes that a scenario cannot name, and says how to enable them.
    fn reject_setting_only_fault(&self, value: Value<'_>) -> Parsed<()> {
        let name = self.text_of(value)?;
        let remedy = match Fault::named(name) {
            Some(Fault::PowerFailure) => {
                "write nemesis.power-failure = \"every 2000ms..10000ms for 500ms..3000ms\" under [config]"
            }
            Some(Fault::OldDisk) => "only a sweep injects it, with --faults old-disk",
            _ => return Ok(()),
        };
        Err(self.error(value.span(), format!("{name} cannot be named here; {remedy}")))
    }

    /// Parses the shape of a partition, which decides the links that it cuts.
    fn shape(&self, value: Value<'_>) -> Parsed<Shape> {
        self.one_of(value, "shape", Shape::ALL.map(|shape| (shape.name(), shape)))
    }

    fn predicate(&self, value: Value<'_>) -> Parsed<String> {
        let known = self.vocabulary.predicates.iter().map(|name| (*name, (*name).to_owned()));
        self.one_of(value, "predicate", known)
    }

    fn message_kind(&self, value: Value<'_>) -> Parsed<String> {
        if self.vocabulary.kinds.is_empty() {
            return self.string(value);
        }
        let known = self.vocabulary.kinds.iter().map(|kind| (*kind, (*kind).to_owned()));
        self.one_of(value, "kind of message", known)
    }

    fn link(&self, value: Value<'_>) -> Parsed<Target> {
        let ends = self.list_of(value, Reader::string).unwrap_or_default();
        let link = if let [from, to] = &ends[..] { Target::link(from, to) } else { None };
        let what = r#"a link is two different nodes: ["n1", "n2"] or ["leader", "follower"]"#;
        link.ok_or_else(|| self.error(value.span(), what.into()))
    }

    /// Parses the field `who`. A list of nodes or `"follower"` gives a `Target`, and the `Who` is then only a
    /// placeholder.
    fn who_or_target(&self, value: Value<'_>) -> Parsed<(Who, Option<Target>)> {
        let names = match value.get_ref() {
            DeValue::Array(_) => self.list_of(value, Reader::string)?,
            DeValue::String(name) if name == "follower" => vec![name.to_string()],
            _ => return Ok((self.who(value)?, None)),
        };
        let what = r#"a list names different nodes, such as ["n1", "n3"] or ["leader", "follower"]"#;
        let target = Target::nodes(names.iter().map(String::as_str));
        Ok((Who::Any, Some(target.ok_or_else(|| self.error(value.span(), what.into()))?)))
    }

    fn who(&self, value: Value<'_>) -> Parsed<Who> {
        let number = self.text_of(value)?.strip_prefix('n').and_then(|number| number.parse().ok());
        if let Some(number @ 1..) = number {
            return Ok(Who::Node(NodeId(number)));
        }

        let words = [
            ("any", Who::Any),
            // The algorithm says at which nodes faults should be aimed, usually its leader.
            ("favourite", Who::Favourite),
            ("leader", Who::Favourite),
            ("it", Who::It),
            ("minority", Who::Minority),
            ("majority", Who::Majority),
            ("all", Who::All),
            // These were parsed before. The entry only adds them to the valid names in the error.
            ("follower, n1, n2, …, or a list", Who::Any),
        ];
        self.one_of(value, "\"who\"", words)
    }

    /// Parses a share such as `80%`, or a time.
    fn moment(&self, value: Value<'_>) -> Parsed<Moment> {
        let text = self.text_of(value)?;
        let expected = if text.ends_with('%') { "share; write" } else { "moment; write \"45s\" or" };
        Moment::parse(text)
            .ok_or_else(|| self.error(value.span(), format!("\"{text}\" is not a {expected} \"80%\"")))
    }

    /// Parses a range such as `2s..10s`, or a single duration.
    fn duration_range(&self, value: Value<'_>) -> Parsed<Range<Duration>> {
        let text = self.text_of(value)?;
        parse_duration_range(text).ok_or_else(|| {
            let what = format!("\"{text}\" is not a duration; write \"500ms\", \"2s\" or \"2s..10s\"");
            self.error(value.span(), what)
        })
    }
}

/// Helpers that track positions in the text.
impl Reader<'_> {
    fn error(&self, at: Range<usize>, what: String) -> ScenarioError {
        let before = &self.text.as_bytes()[..at.start.min(self.text.len())];
        ScenarioError { line: 1 + before.iter().filter(|&&byte| byte == b'\n').count(), what }
    }

    fn expected(&self, what: &str, value: Value<'_>) -> ScenarioError {
        self.error(value.span(), format!("expected {what}, found {}", value.get_ref().type_str()))
    }

    fn table_of<'a>(&self, value: Value<'a>) -> Parsed<Table<'a>> {
        let DeValue::Table(fields) = value.get_ref() else { return Err(self.expected("a table", value)) };
        Ok(Table { at: value.span(), fields })
    }

    fn text_of<'a>(&self, value: Value<'a>) -> Parsed<&'a str> {
        value.get_ref().as_str().ok_or_else(|| self.expected("a string", value))
    }

    fn list_of<T>(&self, value: Value<'_>, read: fn(&Self, Value<'_>) -> Parsed<T>) -> Parsed<Vec<T>> {
        let list = value.get_ref().as_array().ok_or_else(|| self.expected("a list", value))?;
        list.iter().map(|value| read(self, value)).collect()
    }

    fn optional<T>(
        &self,
        table: &Table<'_>,
        field: &str,
        read: impl FnOnce(&Self, Value<'_>) -> Parsed<T>,
    ) -> Parsed<Option<T>> {
        let found = table.fields.iter().find(|(name, _)| name.get_ref().as_ref() == field);
        found.map(|(_, value)| read(self, value)).transpose()
    }

    fn required<T>(
        &self,
        table: &Table<'_>,
        field: &str,
        read: impl FnOnce(&Self, Value<'_>) -> Parsed<T>,
    ) -> Parsed<T> {
        self.optional(table, field, read)?
            .ok_or_else(|| self.error(table.at.clone(), format!("\"{field}\" is missing")))
    }

    fn reject_unknown_fields(&self, table: &Table<'_>, known: &[&str]) -> Parsed<()> {
        match table.fields.keys().find(|name| !known.contains(&name.get_ref().as_ref())) {
            Some(name) => {
                let what = format!(
                    "there is no field \"{}\"; valid names: {}",
                    name.get_ref(),
                    comma_separated(known.iter().copied())
                );
                Err(self.error(name.span(), what))
            }
            None => Ok(()),
        }
    }

    fn one_of<'a, T>(
        &self,
        value: Value<'_>,
        what: &str,
        known: impl IntoIterator<Item = (&'a str, T)>,
    ) -> Parsed<T> {
        let text = self.text_of(value)?;
        let mut names = Vec::new();
        for (name, parsed) in known {
            if name == text {
                return Ok(parsed);
            }
            names.push(name);
        }
        let known = if names.is_empty() { "none".into() } else { comma_separated(names.into_iter()) };
        Err(self.error(value.span(), format!("there is no {what} \"{text}\"; valid names: {known}")))
    }
}

fn comma_separated<'a>(names: impl Iterator<Item = &'a str>) -> String {
    names.collect::<Vec<_>>().join(", ")
}
