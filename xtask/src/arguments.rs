//! The command line of `cargo x`. It is parsed without `clap`, because this program must build at once.
use crate::ci::{SCHEDULED_STEPS, STEPS, Step};

#[derive(Debug)]
pub(crate) enum Task {
    Help,
    List,
    Ci(Vec<&'static Step>),
    Slow(Vec<String>),
    Fix,
    Comparison,
    Synod { verb: String, algorithm: String, arguments: Vec<String> },
    Mutants(Vec<String>),
}

/// Parses the command line. The error is one sentence about what is wrong.
pub(crate) fn parse(arguments: impl IntoIterator<Item = String>) -> Result<Task, String> {
    let arguments = arguments.into_iter().collect::<Vec<_>>();
    let words = arguments.iter().map(String::as_str).collect::<Vec<_>>();
    match words[..] {
        [] => Err("a task is required".into()),
        ["mutants", ..] => Ok(Task::Mutants(arguments[1..].to_vec())),
        ["--help" | "-h" | "help", ..] | [_, "--help" | "-h"] => Ok(Task::Help),
        [verb @ ("run" | "sweep" | "check"), ..] => Ok(Task::Synod {
            verb: verb.into(),
            // The list of algorithms refuses an empty name, and tells the names that it knows.
            algorithm: arguments.get(1).cloned().unwrap_or_default(),
            arguments: arguments.iter().skip(2).cloned().collect(),
        }),
        ["slow", "--", ..] => Ok(Task::Slow(arguments[2..].to_vec())),
        ["slow", ..] => Ok(Task::Slow(arguments[1..].to_vec())),
        ["fix"] => Ok(Task::Fix),
        ["comparison"] => Ok(Task::Comparison),
        ["ci", "--list"] => Ok(Task::List),
        ["ci", ..] => select(&words[1..]).map(Task::Ci),
        _ => Err(format!("`{}` is not a task", words.join(" "))),
    }
}

/// Returns the steps that the options of `cargo x ci` select, in their own order.
fn select(options: &[&str]) -> Result<Vec<&'static Step>, String> {
    let mut all = false;
    let mut only = Vec::new();
    let mut skipped = Vec::new();
    let mut options = options.iter().copied();
    while let Some(option) = options.next() {
        match option {
            "--all" => all = true,
            "--only" => only.extend(step_names(options.next())?),
            "--skip" => skipped.extend(step_names(options.next())?),
            _ => return Err(format!("`{option}` is not an option of ci")),
        }
    }
    let scheduled = if all || !only.is_empty() { SCHEDULED_STEPS } else { &[] };
    let mut steps: Vec<_> = STEPS.iter().chain(scheduled).collect();
    steps.retain(|step| (only.is_empty() || only.contains(&step.name)) && !skipped.contains(&step.name));
    if steps.is_empty() {
        return Err("these options leave no step to run".into());
    }
    Ok(steps)
}

fn step_names(list: Option<&str>) -> Result<Vec<&'static str>, String> {
    let known = |name| {
        let step = STEPS.iter().chain(SCHEDULED_STEPS).find(|step| step.name == name);
        step.map(|step| step.name)
            .ok_or_else(|| format!("`{name}` is not a step of ci: see `cargo x ci --list`"))
    };
    list.ok_or("which steps?")?.split(',').map(known).collect()
}

#[cfg(test)]
mod tests {
    use super::{STEPS, Task, parse};

    fn steps(line: &str) -> Vec<&'static str> {
        match parse(line.split(' ').map(str::to_owned)) {
            Ok(Task::Ci(steps)) => steps.into_iter().map(|step| step.name).collect(),
            other => panic!("`{line}` is {other:?}"),
        }
    }

    #[test]
    fn steps_are_chosen_by_name_and_run_in_their_own_order() {
        let all = STEPS.iter().map(|step| step.name).collect::<Vec<_>>();
        assert_eq!(steps("ci"), all);
        assert_eq!(steps("ci --only clippy,fmt"), ["fmt", "clippy"]);
        assert_eq!(
            steps("ci --skip test"),
            all.into_iter().filter(|name| *name != "test").collect::<Vec<_>>()
        );
    }

    #[test]
    fn the_scheduled_steps_run_with_all_or_by_name() {
        for name in ["all-labs", "all-tlc", "all-mutants", "wine"] {
            assert!(!steps("ci --skip test").contains(&name), "{name}");
            assert!(steps("ci --skip test --all").contains(&name), "{name}");
            assert_eq!(steps(&format!("ci --only {name}")), [name]);
        }
        assert!(steps("ci --all").starts_with(&steps("ci")));
    }

    #[test]
    fn the_arguments_of_other_programs_are_passed_on() {
        let parsed = |line: &str| parse(line.split(' ').map(str::to_owned));
        let Ok(Task::Synod { verb, algorithm, arguments }) = parsed("sweep 2pc --help") else { panic!() };
        assert_eq!((&*verb, &*algorithm, arguments), ("sweep", "2pc", vec!["--help".to_owned()]));
        assert!(matches!(parsed("slow paxos"), Ok(Task::Slow(rest)) if rest == ["paxos"]));
        assert!(matches!(parsed("mutants --help"), Ok(Task::Mutants(rest)) if rest == ["--help"]));
    }

    #[test]
    fn what_is_not_understood_is_refused() {
        for line in [
            "",
            "c",
            "ci --only",
            "ci --only fmt,fnt",
            "ci --skip fnt",
            "ci now",
            "comparison raft",
            "fix --ci",
        ] {
            let arguments = line.split(' ').filter(|word| !word.is_empty()).map(str::to_owned);
            assert!(parse(arguments).is_err(), "`{line}` was understood");
        }
    }
}
