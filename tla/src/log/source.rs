//! Reads the steps of one log, and records what was skipped or not compared, so that the verdict can say so.
use std::{
    collections::{BTreeMap, BTreeSet},
    io::Read,
    rc::Rc,
};

use serde_json::Value as Json;
use synod_cli_shell::quote;

use super::{
    LogError, abbreviated,
    input::{EXAMPLE, Object, Objects, Occurrences},
    legend::{Legend, Role, as_key, find, json_or_text, take},
    line::{INIT, LogLine, is_alike},
    members::{is_of_logger, position, read_step},
};
use crate::{explain::shortened, expr::Expr};

/// A log may have a new message or member in each line, so only this many are listed.
const MAX_MESSAGES: usize = 8;
const MAX_MEMBERS: usize = 200;

const NAMES_OF_ARGUMENTS: [&str; 4] = ["args", "arguments", "params", "parameters"];

pub(super) struct Source<'a> {
    /// The name for messages, if there are several logs.
    pub(super) name: Option<String>,
    legend: &'a Legend<'a>,
    objects: Objects<'a>,
    node: Option<Json>,
    has_lines: bool,
    /// Whether some step has a variable, or an action other than the whole `Next`. A log without such a step
    /// proves nothing.
    pub(super) has_specific_step: bool,
    /// Whether some line has had arguments or variables.
    pub(super) has_values: bool,
    /// For each action, the members that one of its lines had and that were not compared.
    pub(super) not_compared: BTreeMap<String, BTreeSet<String>>,
    /// The indices of the legend's members that some line had.
    pub(super) found_members: BTreeSet<usize>,
    /// For each action, whether some line has given each of its parameters.
    pub(super) given_parameters: BTreeMap<(String, &'a str), bool>,
    without_action: Occurrences,
    other_messages: Occurrences,
    other_texts: BTreeSet<String>,
    /// For each action, the first skipped line whose message mentions it, with that message.
    mentions: BTreeMap<&'a String, (u64, String)>,
    /// The first skipped line in which some member names an action, and the path of that member.
    likely_action: Option<(u64, String)>,
    /// The first line without an action that looks like a step, and the path of the member that shows it.
    likely_step: Option<(u64, String)>,
    /// The first skipped object that has a step within it, as in a string that Docker has wrapped.
    wrapped_step: Option<u64>,
    /// The doubt about the first member that may be meant as `args` or `state`.
    pub(super) misnamed_member: Option<String>,
    /// The indices of the variables that some line has given.
    compared_variables: BTreeSet<usize>,
}

impl<'a> Source<'a> {
    pub(super) fn new(
        name: Option<String>,
        log: Box<dyn Read + 'a>,
        node: Option<&String>,
        legend: &'a Legend<'a>,
    ) -> Result<Self, LogError> {
        Ok(Source {
            objects: Objects::new(log, legend).map_err(|error| error.in_log(name.as_deref()))?,
            name,
            legend,
            node: node.map(|node| json_or_text(node)),
            has_lines: false,
            has_specific_step: false,
            has_values: false,
            not_compared: BTreeMap::new(),
            found_members: BTreeSet::new(),
            given_parameters: BTreeMap::new(),
            without_action: Occurrences::default(),
            other_messages: Occurrences::default(),
            other_texts: BTreeSet::new(),
            mentions: BTreeMap::new(),
            likely_action: None,
            likely_step: None,
            wrapped_step: None,
            misnamed_member: None,
            compared_variables: BTreeSet::new(),
        })
    }

    pub(super) fn next(&mut self) -> Result<Option<Rc<LogLine>>, LogError> {
        self.next_step().map_err(|error| error.in_log(self.name.as_deref()))
    }

    fn next_step(&mut self) -> Result<Option<Rc<LogLine>>, LogError> {
        while let Some((number, object)) = self.objects.next()? {
            if let Some(line) =
                self.read(number, object).map_err(|why| LogError::BadLine { line: number, why })?
            {
                return Ok(Some(line.into()));
            }
        }

        match &self.likely_action {
            Some((line, path)) if !self.has_lines => {
                let option = format!("{path}=action");
                let why = format!(
                    "no line is a step, but `{path}` names an action here; pass --member {}",
                    quote(&option)
                );
                Err(LogError::BadLine { line: *line, why })
            }
            _ => Ok(None),
        }
    }

    /// Returns `None` for an object that is not about the spec.
    fn read(&mut self, number: u64, mut object: Object) -> Result<Option<LogLine>, String> {
        let legend = self.legend;
        let logged_node = self.node.clone().and_then(|node| object.insert("node".into(), node));
        for (index, member) in legend.members.iter().enumerate() {
            if find(&mut object, &member.path).is_some() {
                self.found_members.insert(index);
            }
        }

        let Some((name, path)) = self.action(number, &mut object)? else {
            if !self.has_lines && self.likely_action.is_none() {
                self.likely_action = self.member_with_action(&object).map(|path| (number, path));
            }
            return Ok(None);
        };
        let action = legend.vocabulary.parameters.contains_key(&name).then_some(&*name);
        if action.is_none() && self.has_lines {
            return Err("Init may only be the first action; give each run a log of its own".into());
        }

        if let Some((logged, given)) = logged_node.zip(self.node.as_ref())
            && as_key(&logged) != as_key(given)
        {
            return Err(format!(
                "`node` is {}, but --nodes gives {given}; list the nodes in the order of the logs, or drop --nodes and rename them with --value",
                abbreviated(&logged)
            ));
        }

        let group = path.rsplit_once('.').map_or("", |(group, _)| group);
        let line = LogLine { number, ..read_step(legend, &mut object, action, group)? };
        self.has_lines = true;
        self.has_values |=
            !line.state.is_empty() || line.arguments.as_ref().is_some_and(|all| !all.is_empty());
        if !self.has_specific_step && action.is_some() {
            self.has_specific_step = !line.state.is_empty() || line.action != self.name_of_next();
        }
        self.compared_variables.extend(line.state.keys());
        if self.misnamed_member.is_none() {
            self.misnamed_member = self.find_misnamed_member(&line, &object);
        }
        self.note_unused(&line, name, object);
        Ok(Some(line))
    }

    /// Removes the member that names the action. Returns the action, and the path of the member.
    fn action(&mut self, number: u64, object: &mut Object) -> Result<Option<(String, &'a str)>, String> {
        let legend = self.legend;
        let mut other_text = None;
        for path in legend.paths(Role::Action, None).chain(["action"]) {
            // A logger's message may be any text, but a member of this name promises an action.
            let is_promised = path == "action" && other_text.is_none();
            let text = match find(object, path) {
                Some(Json::String(text)) => text.clone(),
                Some(other) if is_promised && !other.is_null() => {
                    return Err(format!("`action` must be a name in quotes, and not {}", abbreviated(other)));
                }
                _ => continue,
            };

            let name = match legend.declared_action(&text) {
                Some(declared) => declared.clone(),
                None if text == INIT => Some(text),
                None if legend.is_partial
                    && let Some(name) = legend.vocabulary.action_like(&text) =>
                {
                    Some(name.clone())
                }
                None if is_promised => Some(legend.vocabulary.action(&text).map_err(|why| {
                    format!(
                        "{why}\n  pass --action {}, with an action of the spec or `ignore`",
                        quote(&format!("{}=ACTION", abbreviated(&text)))
                    )
                })?),
                None => {
                    other_text.get_or_insert(text);
                    continue;
                }
            };
            take(object, path);
            return Ok(name.map(|name| (name, path)));
        }

        if let Some(text) = other_text {
            self.other_messages.add(number);
            for action in legend.vocabulary.parameters.keys().filter(|action| mentions(&text, action)) {
                self.mentions.entry(action).or_insert_with(|| (number, text.clone()));
            }
            if self.other_texts.len() < MAX_MESSAGES {
                self.other_texts.insert(format!("{:?}", shortened(text, 40)));
            }
        } else if object.get("args").is_some_and(Json::is_array)
            || object.get("state").is_some_and(Json::is_object)
        {
            let path = self.member_with_action(object).unwrap_or("PATH".into());
            return Err(format!(
                "`action` is missing; a line looks like {EXAMPLE}. If another member has it, pass --member {path}=action"
            ));
        } else {
            self.without_action.add(number);
            if self.likely_step.is_none() {
                self.likely_step = self.sign_of_a_step(object.clone()).map(|path| (number, path));
            }
        }

        if self.wrapped_step.is_none() && self.wraps_step(object) {
            self.wrapped_step = Some(number);
        }
        Ok(None)
    }

    /// Returns whether a skipped object has a step within it. Its own message may begin with an action's name.
    fn wraps_step(&self, object: &mut Object) -> bool {
        let legend = self.legend;
        for path in legend.paths(Role::Ignored, None) {
            take(object, path);
        }
        let messages = Vec::from_iter(legend.paths(Role::Action, None).filter_map(|path| take(object, path)));
        legend.names_action(&serde_json::to_string(&(messages, object)).unwrap_or_default())
    }

    /// Looks among the unused members of a step for the arguments or variables that the step lacks. A logger's
    /// lines have many other members, so there the name must fit too.
    fn find_misnamed_member(&self, line: &LogLine, unused: &Object) -> Option<String> {
        let Legend { vocabulary, is_partial, .. } = self.legend;
        let parameters = line.action.as_ref().map_or(0, |action| vocabulary.parameters[action].len());
        let lacks_arguments = parameters > 0 && line.arguments.as_ref().is_none_or(|all| all.contains(&None));
        let is_lacking =
            |name: &String| self.variable_like(name).is_some_and(|it| !line.state.contains_key(&it));

        for (name, member) in unused {
            let has_their_name = || position(&NAMES_OF_ARGUMENTS, name).is_some();
            let role = match member {
                Json::Array(all) if lacks_arguments && all.len() == parameters && !is_partial => "args",
                Json::Array(_) | Json::Object(_) if lacks_arguments && has_their_name() => "args",
                Json::Object(inner)
                    if (!is_partial || is_alike(name, "state")) && inner.keys().any(is_lacking) =>
                {
                    "state"
                }
                _ => continue,
            };
            let [compare, ignore] =
                [role, "ignore"].map(|role| quote(&format!("{name}={role}")).into_owned());
            return Some(format!(
                "`{name}` in line {} looks like `{role}`, and was not compared; pass --member {compare} or --member {ignore}",
                line.number
            ));
        }
        None
    }

    /// Returns a member that names an action, or in the plain form one that is named like a variable.
    fn sign_of_a_step(&self, mut object: Object) -> Option<String> {
        for path in self.legend.paths(Role::Ignored, None) {
            take(&mut object, path);
        }
        let variable =
            object.keys().find(|name| !self.legend.is_partial && self.variable_like(name).is_some());
        self.member_with_action(&object).or(variable.cloned())
    }

    /// Returns the index of the variable that the end of this path is named like.
    fn variable_like(&self, path: &str) -> Option<usize> {
        if is_of_logger(path) {
            return None;
        }
        position(&self.legend.vocabulary.model.spec.vars, path.rsplit('.').next()?)
    }

    fn member_with_action(&self, object: &Object) -> Option<String> {
        object.iter().find_map(|(name, member)| match member {
            Json::String(text) if self.legend.declared_action(text).is_some() => Some(name.clone()),
            Json::String(text) => self.legend.vocabulary.action_like(text).and(Some(name.clone())),
            Json::Object(inner) => Some(format!("{name}.{}", self.member_with_action(inner)?)),
            _ => None,
        })
    }

    /// Returns the name of the next-state relation, usually `Next`, if that relation is a named action.
    fn name_of_next(&self) -> Option<String> {
        let model = self.legend.vocabulary.model;
        let Expr::Action(label, _) = model.spec.next.as_ref()? else { return None };
        model.actions[label.action].qualified_name()
    }

    fn note_unused(&mut self, line: &LogLine, action: String, unused: Object) {
        let vocabulary = &self.legend.vocabulary;
        let parameters = vocabulary.parameters.get(&action).copied().unwrap_or_default();
        if !line.is_strict() {
            for (index, parameter) in parameters.iter().enumerate() {
                let is_given =
                    line.arguments.as_ref().is_some_and(|all| matches!(all.get(index), Some(Some(_))));
                *self.given_parameters.entry((action.clone(), parameter)).or_default() |= is_given;
            }
        }

        let paths = self.not_compared.entry(action).or_default();

        for (name, member) in unused {
            match member {
                _ if paths.len() >= MAX_MEMBERS => paths.extend(["…".into()]),
                Json::Object(inner) => {
                    paths.extend(inner.keys().take(MAX_MEMBERS).map(|field| format!("{name}.{field}")))
                }
                _ => paths.extend([name]),
            }
        }
    }

    /// Returns a skipped line that may be a step, with the remedy. Either verdict may be due to its absence.
    /// A message may mention the actions of this log and the `known` ones without being a step.
    pub(super) fn skipped_step(&self, known: &[String]) -> Option<LogError> {
        let is_missing = |action: &String| !self.not_compared.contains_key(action) && !known.contains(action);

        let (line, remedy) = if let Some(line) = self.objects.broken_line {
            (line, "it is plain text, or its object is cut off or invalid; repair or remove it".to_owned())
        } else if let Some((line, path)) = &self.likely_step {
            let ignore = quote(&format!("{path}=ignore")).into_owned();
            (*line, format!("it has `{path}`, but no `action`; add that, or pass --member {ignore}"))
        } else if let Some(line) = self.wrapped_step {
            (line, "a member has an action within it; unwrap that, or pass --member PATH=ignore".to_owned())
        } else {
            let (action, (line, text)) = self.mentions.iter().find(|(action, _)| is_missing(action))?;
            let [step, other] = [action.as_str(), "ignore"]
                .map(|meaning| quote(&format!("{}={meaning}", abbreviated(text))).into_owned());
            (*line, format!("pass --action {step} if it is one, or else --action {other}"))
        };
        let why = format!("this line was skipped, and may be a step: {remedy}");
        Some(LogError::BadLine { line, why }.in_log(self.name.as_deref()))
    }

    /// Names a member that is named like a variable, if no line has given that variable in another way.
    pub(super) fn uncompared_variable(&self) -> Option<String> {
        for path in self.not_compared.values().flatten() {
            if let Some(index) = self.variable_like(path)
                && !self.compared_variables.contains(&index)
                && self.legend.members.iter().all(|member| member.path != *path)
            {
                let variable = &self.legend.vocabulary.model.spec.vars[index];
                let [compare, ignore] = [format!("{path}=var:{variable}"), format!("{path}=ignore")];
                return Some(format!(
                    "`{path}` is named like a variable, and was not compared; pass --member {} or --member {}",
                    quote(&compare),
                    quote(&ignore)
                ));
            }
        }
        None
    }

    /// Returns a reason why this log may lack a step that another log depends on.
    pub(super) fn why_incomplete(&self) -> Option<String> {
        let name = self.name.as_ref()?;
        if let Some(line) = self.objects.cut_line {
            return Some(format!(
                "line {line} of {name} is cut off, and the other logs may depend on it; complete or remove it"
            ));
        }
        self.why_unread()
    }

    /// Returns a reason if this is one of several logs, and all its lines were skipped.
    pub(super) fn why_unread(&self) -> Option<String> {
        let name = self.name.as_ref()?;
        let skipped = self.without_action.count + self.other_messages.count + self.objects.text_lines.count;
        (!self.has_lines && skipped > 0).then(|| format!("no line of {name} is a step; pass --member PATH=action and --action TEXT=ACTION, or leave it out"))
    }

    pub(super) fn warnings(&self) -> Vec<String> {
        let texts = Vec::from_iter(self.other_texts.iter().map(String::as_str)).join(", ");
        let mut warnings = Vec::new();
        for (Occurrences { first, count }, what, remedy) in [
            (self.without_action, "no `action`", String::new()),
            (self.objects.text_lines, "no JSON", String::new()),
            (
                self.other_messages,
                "another message",
                format!(": {texts}; for a step, pass --action TEXT=ACTION"),
            ),
        ] {
            match count {
                0 => {}
                1 => warnings.push(format!("line {first} has {what}, and was skipped{remedy}")),
                _ => warnings.push(format!(
                    "{count} lines have {what}, and were skipped; the first is line {first}{remedy}"
                )),
            }
        }
        warnings.extend(self.objects.cut_line.map(|line| format!("line {line} is cut off, and was skipped")));

        let prefix = self.name.as_ref().map(|name| format!("{name}: ")).unwrap_or_default();
        warnings.iter().map(|warning| format!("{prefix}{warning}")).collect()
    }
}

/// Returns whether some word of a message begins with the name of an action, as in "became leader" for
/// `Lead`.
fn mentions(message: &str, action: &str) -> bool {
    let begins_with_name =
        |word: &str| word.get(..action.len()).is_some_and(|start| start.eq_ignore_ascii_case(action));
    action.len() > 2 && message.split(|letter: char| !letter.is_alphanumeric()).any(begins_with_name)
}
