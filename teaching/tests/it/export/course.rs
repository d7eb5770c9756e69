//! These tests check that a student may read the whole course, and that its schedules fit the labs.
use std::collections::{BTreeMap, BTreeSet};

use synod_teaching::Checkout;
use toml::Value;

use super::{bodies, files, links, list, plans, quoted, read, reference, table};

/// Shorter lines, without their spaces, occur in any code.
const MIN_LINE: usize = 20;

/// A page that has this many lines of one function or file has a copy of it.
const MIN_COPY: usize = 3;

const MAX_WEEKLY_HOURS: f64 = 9.0;

fn files_in(folder: &str) -> BTreeMap<String, String> {
    files(&Checkout::open(None).unwrap().root().join(folder))
}

fn chapters() -> BTreeMap<String, String> {
    files_in("docs/course").into_iter().filter(|(name, _)| name.starts_with(char::is_numeric)).collect()
}

fn parsed(text: &str) -> Value {
    Value::Table(text.parse().unwrap())
}

fn long_lines(text: &str) -> BTreeSet<String> {
    let lines = text.lines().map(|line| line.split_whitespace().collect::<String>());
    let is_code = |line: &str| !["//", "#", "\\*", "use"].iter().any(|start| line.starts_with(start));
    lines.filter(|line| line.len() >= MIN_LINE && is_code(line)).collect()
}

/// What the labs ask for, according to their descriptions and to `giveaways.toml`.
#[derive(Default)]
struct Solutions {
    /// The names of the functions in the reference.
    names: BTreeSet<String>,
    /// The long lines of each function or file, with its place.
    code: Vec<(String, BTreeSet<String>)>,
}

impl Solutions {
    fn read() -> Solutions {
        let mut solutions = Solutions::default();
        for (path, text) in files_in("teaching/courses") {
            if path.ends_with("/lab.toml") {
                solutions.add_lab(&parsed(&text));
            } else if path.contains("/solution.") {
                let given =
                    long_lines(&read(&format!("teaching/courses/{}", path.replace("solution", "starter"))));
                solutions.code.push((path, &long_lines(&text) - &given));
            }
        }
        for lab in files_in("teaching/open").keys().filter_map(|path| path.strip_suffix("/lab.toml")) {
            solutions.add_sources(&format!("teaching/open/{lab}"));
        }
        let giveaways = parsed(&read("teaching/giveaways.toml"));
        let folders =
            giveaways["solved_by"].as_table().unwrap().values().flat_map(|it| it.as_array().unwrap());
        let blanks = list(&giveaways, "blank").iter().map(|blank| &blank["path"]);
        let paths = folders.chain(blanks).chain(list(&giveaways, "emptied"));
        for path in paths.filter_map(Value::as_str).collect::<BTreeSet<_>>() {
            solutions.add_sources(path);
        }
        solutions
    }

    fn add_lab(&mut self, description: &Value) {
        for write in list(description, "write") {
            let [file, function] = ["file", "function"].map(|key| write[key].as_str().unwrap());
            self.names.insert(function.into());
            for body in bodies(&reference(description, file), function) {
                self.code.push((format!("`{function}` of {file}"), long_lines(body)));
            }
        }
    }

    /// Adds a whole file, or each source file in a folder.
    fn add_sources(&mut self, path: &str) {
        for (name, text) in files_in(path) {
            if name.is_empty() || [".rs", ".py", ".go"].iter().any(|end| name.ends_with(end)) {
                self.code.push((format!("{path}/{name}"), long_lines(&text)));
            }
        }
    }

    /// Returns the places whose code a page has, in a generated listing or pasted by hand.
    fn copied_in(&self, page: &str) -> Vec<&str> {
        let shown = long_lines(page);
        let is_copied =
            |lines: &BTreeSet<String>| lines.intersection(&shown).count() >= lines.len().clamp(1, MIN_COPY);
        self.code.iter().filter(|(_, lines)| is_copied(lines)).map(|(place, _)| place.as_str()).collect()
    }

    /// Returns the code that a chapter copies, the functions that it defines or discusses, and the source
    /// files that it links to.
    fn given_away_by<'a>(&'a self, chapter: &'a str) -> Vec<&'a str> {
        // A name of one word, such as `join`, is also a term of the field.
        let is_shown = |name: &&str| {
            chapter.contains(&format!("fn {name}("))
                || (name.contains('_') && chapter.contains(&format!("`{name}`")))
        };
        let names = self.names.iter().map(String::as_str).filter(is_shown);
        let sources = links(chapter).filter(|path| !path.ends_with(".md") && !path.ends_with(".svg"));
        self.copied_in(chapter).into_iter().chain(names).chain(sources).collect()
    }
}

#[test]
fn no_chapter_gives_away_what_a_lab_asks_for() {
    let solutions = Solutions::read();
    for (name, text) in chapters() {
        assert_eq!(solutions.given_away_by(&text), [""; 0], "{name} must state the rule in words");
    }
    for prose in ["```rust\nfn promise() {}\n```", "`is_next` compares", "[the code](../../raft/src)"] {
        assert_eq!(solutions.given_away_by(prose).len(), 1, "{prose}");
    }
    for path in [
        "paxos/src/single/proposer.rs",
        "raft/basic-lab/src/raft.rs",
        "atomic-commit/src/three_phase/coordinator.rs",
        "teaching/courses/raft-project/node/solution.rs",
        "teaching/courses/lease-lock/spec/solution.tla",
        "teaching/open/open-raft/python/raft.py",
    ] {
        assert!(
            !solutions.copied_in(&read(path).replace("    ", "\t")).is_empty(),
            "a copy of {path} would pass"
        );
    }
}

#[test]
fn no_page_that_a_chapter_links_to_has_the_code_of_a_solution() {
    let (solutions, chapters) = (Solutions::read(), chapters());
    let pages = chapters.values().flat_map(|text| links(text)).filter(|path| path.ends_with(".md"));
    // A handout may show an example of what its own lab asks for.
    for page in pages.filter(|path| !path.ends_with("/handout.md")).collect::<BTreeSet<_>>() {
        assert_eq!(solutions.copied_in(&read(&format!("docs/course/{page}"))), [""; 0], "{page}");
    }
}

#[test]
fn each_chapter_has_its_sections_and_questions_with_answers() {
    let (chapters, answers) = (chapters(), read("docs/course/answers.md"));
    let answers: Vec<&str> = answers.split("\n## ").skip(1).collect();
    let items = |text: &str| {
        text.lines().filter(|it| it.starts_with(char::is_numeric) && it.get(1..3) == Some(". ")).count()
    };
    assert_eq!(chapters.len(), answers.len());
    for ((name, text), answers) in chapters.iter().zip(answers) {
        // A chapter may have other sections between these.
        let mut sections = text.split("\n## ").skip(1);
        let [_, _, questions, lab] = ["The problem", "What to read", "Questions", "The lab"].map(|heading| {
            let section = sections.find(|section| section.lines().next() == Some(heading));
            section.unwrap_or_else(|| panic!("{name} lacks the section {heading:?}, or has it too early"))
        });
        assert!(text.contains("playground.md#") && lab.contains("/handout.md"), "{name}");
        let least = if text.starts_with("# Week") { 5 } else { 1 };
        assert!(items(questions) >= least && items(questions) == items(answers), "{name}");
    }
}

fn hours(week: &Value) -> f64 {
    week["hours"].clone().try_into().unwrap()
}

#[test]
fn a_schedule_has_the_labs_of_its_plan_and_the_time_that_they_take() {
    let checkout = Checkout::open(None).unwrap();
    let estimate = |lab: &str| match checkout.lab(lab).unwrap().takes.split_once(' ').unwrap() {
        (minutes, "minutes") => minutes.parse::<f64>().unwrap() / 60.0,
        (hours, _) => hours.parse().unwrap(),
    };
    let schedules = &parsed(&read("teaching/plans.toml"))["weeks"];
    for plan in schedules.as_table().unwrap().keys() {
        let weeks = list(schedules, plan);
        let work = || weeks.iter().map(|week| week["work"].as_str().unwrap());
        let named: BTreeSet<String> = work().flat_map(quoted).map(String::from).collect();
        assert_eq!(named, plans()[plan].iter().cloned().collect(), "{plan}");
        let required: BTreeSet<&str> =
            work().filter_map(|it| it.split("Optional").next()).flat_map(quoted).collect();
        let needed: f64 = required.into_iter().map(estimate).sum();
        assert!(weeks.iter().map(hours).sum::<f64>() >= needed, "{plan} needs {needed} hours");
        assert!(weeks.iter().all(|week| hours(week) <= MAX_WEEKLY_HOURS), "{plan}");
    }
}

#[test]
fn the_first_page_of_the_course_has_the_schedule_of_thirteen_weeks() {
    let schedules = &parsed(&read("teaching/plans.toml"))["weeks"];
    let (weeks, rows) = (list(schedules, "thirteen-weeks"), table("docs/course/README.md", "| week |"));
    assert_eq!((weeks.len(), rows.len()), (13, 13));
    for (week, row) in weeks.iter().zip(rows) {
        let chapters: Vec<Value> =
            links(&row).map(|name| Value::Integer(name[..2].parse().unwrap())).collect();
        assert_eq!(chapters, list(week, "chapters"), "{row}");
        assert!(row.ends_with(&format!("| {} | {} |", week["work"].as_str().unwrap(), hours(week))), "{row}");
    }
}
