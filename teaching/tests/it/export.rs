//! These tests check the files of an exported repository. `grading` builds one.
use std::{
    collections::{BTreeMap, HashSet},
    fs,
    path::Path,
};

use insta::assert_snapshot;
use synod_teaching::{Bodies, Checkout, Lab, Project};
use synod_tests_child::lines_labelled;

use crate::{folder, lab};

mod course;

/// Returns the files below a folder by their paths within it.
fn files(root: &Path) -> BTreeMap<String, String> {
    let mut files = BTreeMap::new();
    let mut open = vec![root.to_owned()];
    while let Some(path) = open.pop() {
        match fs::read_dir(&path) {
            Ok(entries) => open.extend(entries.map(|entry| entry.unwrap().path())),
            Err(_) => {
                let name = path.strip_prefix(root).unwrap().to_string_lossy().replace('\\', "/");
                files.insert(name, String::from_utf8_lossy(&fs::read(&path).unwrap()).into_owned());
            }
        }
    }
    files
}

fn read(path: &str) -> String {
    fs::read_to_string(Checkout::open(None).unwrap().root().join(path)).unwrap().replace("\r\n", "\n")
}

fn plans() -> BTreeMap<String, Vec<String>> {
    read("teaching/plans.toml").parse::<toml::Table>().unwrap()["plans"].clone().try_into().unwrap()
}

/// Returns the rows of a page's table that begins with this heading.
fn table(page: &str, heading: &str) -> Vec<String> {
    let page = read(page);
    let rows = page.lines().skip_while(|line| !line.starts_with(heading)).skip(2);
    rows.take_while(|line| line.starts_with('|')).map(String::from).collect()
}

/// Returns the words in backticks.
fn quoted(text: &str) -> impl Iterator<Item = &str> {
    text.split('`').skip(1).step_by(2)
}

/// Returns the relative paths that a page links to.
fn links(page: &str) -> impl Iterator<Item = &str> {
    let targets = page.split("](").skip(1).filter_map(|rest| rest.split([')', '#']).next());
    targets.filter(|target| !target.is_empty() && !target.contains("://"))
}

/// Returns the array under a key, which may be missing.
fn list<'a>(table: &'a toml::Value, key: &str) -> &'a [toml::Value] {
    table.get(key).and_then(toml::Value::as_array).map_or(&[], Vec::as_slice)
}

/// Returns a source file after the edits of a lab, which may be what makes one of its functions.
fn reference(description: &toml::Value, file: &str) -> String {
    let edits = list(description, "edit").iter().filter(|edit| edit["file"].as_str() == Some(file));
    edits.fold(read(file), |text, edit| {
        text.replace(edit["replace"].as_str().unwrap(), edit["by"].as_str().unwrap())
    })
}

#[test]
fn the_manual_and_the_help_list_the_plans_as_they_are() {
    let rows = table("docs/teaching.md", "| plan |");
    let rows = rows.iter().map(|row| quoted(row).map(String::from));
    let listed: BTreeMap<_, Vec<_>> =
        rows.map(|mut words| (words.next().unwrap(), words.collect())).collect();
    assert_eq!(listed, plans());
    let help = lab(&folder("export-help"), "export --help").1;
    assert!(plans().keys().all(|plan| help.contains(plan)) && !help.contains("Classroom"), "{help}");
}

/// Returns the body of each function of this name in a text that rustfmt has laid out.
fn bodies<'a>(text: &'a str, name: &str) -> Vec<&'a str> {
    let starts = text
        .match_indices(&format!("fn {name}"))
        .map(|(at, found)| (at, at + found.len()))
        .collect::<Vec<_>>();
    let body = |(at, end): (usize, usize)| {
        let line = text[..at].rsplit('\n').next()?;
        let closing = format!("\n{}}}", &line[..line.len() - line.trim_start().len()]);
        let (signature, rest) = text[end..].split_once("{\n")?;
        (signature.starts_with(['(', '<']) && !signature.contains(';'))
            .then_some(rest.split(&closing).next()?)
    };
    starts.into_iter().filter_map(body).collect()
}

/// Checks that the chapters are whole, that their links lead to exported files, and that no page has an
/// answer.
fn check_chapters(exported: &BTreeMap<String, String>) {
    let course = files(&Checkout::open(None).unwrap().root().join("docs/course"));
    for (name, original) in course.iter().filter(|(name, _)| name.starts_with(char::is_numeric)) {
        let chapter = &exported[&format!("weeks/{name}")];
        assert_eq!(chapter.lines().count(), original.lines().count(), "{name}");
        assert!(
            !chapter.contains("docs/course/") && !chapter.contains("playground/"),
            "{name} needs the book"
        );
        for link in links(chapter) {
            let path = link.strip_prefix("../").map_or_else(|| format!("weeks/{link}"), String::from);
            assert!(exported.contains_key(&path), "{name} links to {link}");
        }
    }
    assert!(exported["weeks/11-raft-log.md"].contains("(`synod learn figure-8`)"));
    let pages = exported.iter().filter(|(path, _)| path.starts_with("weeks/") && !path.ends_with(".svg"));
    let pages: String = pages.map(|(_, text)| text.as_str()).collect();
    let answers = course["answers.md"].lines().filter_map(|line| line.split_once("**Answer.** "));
    let answers: Vec<_> = answers.map(|(_, answer)| answer).filter(|answer| answer.len() > 40).collect();
    assert_eq!((answers.is_empty(), answers.iter().find(|answer| pages.contains(**answer))), (false, None));
}

/// Exports a plan, and checks that it is one workspace, in which each function of the solutions lacks a line.
fn check_plan(plan: &str) {
    let dir = folder(&format!("export-{plan}"));
    let (code, _, error) = lab(&dir, &format!("export --plan {plan} -o ."));
    assert_eq!(code, Some(0), "{error}");
    let exported = files(&dir);
    check_chapters(&exported);
    let chapter = if plan.starts_with("paxos") { "16-multi-paxos" } else { "10-raft-elections" };
    assert!(exported["README.md"].contains(&format!("](weeks/{chapter}.md)")), "{plan}");
    assert_eq!(exported["README.md"].contains("## Schedule"), plan.ends_with("-weeks"));
    for once in ["Cargo.lock", "rust-toolchain.toml", "core/simulator/src/lib.rs"] {
        assert_eq!(exported.keys().filter(|path| path.ends_with(once)).count(), 1, "{once}");
    }
    let manifests = exported.iter().filter(|(path, _)| path.ends_with("/Cargo.toml"));
    let names: Vec<_> =
        manifests.map(|(_, text)| text.lines().find(|line| line.starts_with("name = ")).unwrap()).collect();
    assert_eq!(names.iter().collect::<HashSet<_>>().len(), names.len(), "two packages have one name");
    let mut workflows = exported.iter().filter(|(path, _)| path.starts_with(".github/"));
    assert!(workflows.all(|(_, text)| !text.to_lowercase().contains("classroom")));

    let all_lines = exported.values().flat_map(|text| text.lines().map(str::trim));
    let all_lines: Vec<&str> = all_lines.filter(|line| !line.starts_with("//")).collect();
    let given: HashSet<&str> = all_lines.iter().copied().collect();
    let checkout = Checkout::open(None).unwrap();
    for name in &plans()[plan] {
        assert!(exported[".github/workflows/points.yml"].contains(&format!("points {name} cargo\n")));
        let description =
            toml::Value::Table(read(&format!("teaching/courses/{name}/lab.toml")).parse().unwrap());
        // A lab with a spec gives the student its functions, with one bug.
        let Some(writes) = description.get("write").filter(|_| description.get("spec").is_none()) else {
            let project = Project::cut(&checkout, &checkout.lab(name).unwrap()).unwrap();
            let solution = project
                .module(Bodies::Reference)
                .unwrap_or_else(|| project.solution(Bodies::Reference).unwrap());
            let starter = project.module(Bodies::Todo).unwrap_or_default();
            let long: Vec<&str> = solution
                .lines()
                .map(str::trim)
                .filter(|line| line.len() > 40 && !starter.contains(line))
                .collect();
            let found = long.iter().filter(|line| given.contains(**line)).count();
            assert!(4 * found < long.len(), "{name}: {found} of {} lines are given", long.len());
            continue;
        };
        for write in writes.as_array().unwrap() {
            let [file, function] = ["file", "function"].map(|key| write[key].as_str().unwrap());
            let text = reference(&description, file);
            let is_withheld = bodies(&text, function).iter().any(|body| {
                let lines: Vec<&str> =
                    body.lines().map(str::trim).filter(|line| !line.starts_with("//")).collect();
                // Short lines also occur in other code, so a body that has no others counts only as a whole.
                let is_plain = lines.iter().all(|line| line.len() < 30);
                lines.iter().any(|line| !given.contains(line))
                    || (is_plain && !all_lines.windows(lines.len()).any(|window| window == lines))
            });
            assert!(is_withheld, "{name}: the repository has every line of `{function}`");
        }
    }
}

#[test]
#[ignore = "slow"]
fn the_short_plans_export_without_their_solutions() {
    plans().keys().filter(|plan| *plan != "thirteen-weeks").for_each(|plan| check_plan(plan));
}

#[test]
#[ignore = "slow"]
fn the_plan_of_thirteen_weeks_exports_without_its_solutions() {
    check_plan("thirteen-weeks");
}

#[test]
#[ignore = "slow"]
fn more_labs_add_few_files() {
    let dir = folder("export-one-library");
    let [one, three] = ["ping -o one", "ping clocks swim -o three"].map(|line| {
        assert_eq!(lab(&dir, &format!("export {line}")).0, Some(0));
        files(&dir.join(line.rsplit(' ').next().unwrap())).len()
    });
    assert!(2 * three < 3 * one, "one lab has {one} files, and three have {three}");
}

#[test]
#[ignore = "slow"]
fn a_repository_has_no_solution_no_answer_no_path_and_hints_only_if_wanted() {
    let dir = folder("export");
    let checkout = Checkout::open(None).unwrap();
    for line in [
        "-o a --no-hints",
        "-o b --no-hints",
        "-o hints --book https://example.org/ --wheel https://example.org/a.whl",
    ] {
        let (code, _, error) = lab(&dir, &format!("export paxos open-raft clocks paxos {line}"));
        assert_eq!(code, Some(0), "{error}");
    }
    let [plain, again, with_hints] = ["a", "b", "hints"].map(|name| files(&dir.join(name)));
    assert!(plain == again, "the files depend on the folder");
    let has = |files: &BTreeMap<String, String>, text: &str| files.values().any(|it| it.contains(text));
    for (path, giveaway) in [
        ("paxos/src/single/proposer.rs", "flatten().max_by_key(|vote| vote.ballot);"),
        ("vector-clock/src/lamport.rs", "latest.time.max(time)"),
        ("teaching/open/open-raft/python/raft.py", "def on_ask_vote"),
        ("linearizability/core/src/wgl.rs", "fn overtakes_its_client"),
        ("docs/course/answers.md", "## Week 9"),
    ] {
        let source = fs::read_to_string(checkout.root().join(path)).unwrap();
        assert!(source.contains(giveaway), "{path} no longer says {giveaway:?}: name another line here");
        assert!(!has(&with_hints, giveaway), "the repository says {giveaway:?}");
    }
    for path in [checkout.root(), &dir] {
        assert!(!has(&with_hints, &format!("{}/", path.display())), "a file names {}", path.display());
    }
    let hint = &checkout.lab("paxos").unwrap().parts[0].hints[0];
    assert!(has(&with_hints, hint) && !has(&plain, hint) && !plain["paxos/README.md"].contains("lab hint"));
    assert_snapshot!(lab(&dir.join("a/open-raft"), "hint").2, @"error: this course gives no hints");

    assert!(
        plain["weeks/09-paxos.md"].contains("](../paxos/README.md)") && !has(&plain, "](../playground.md")
    );
    for link in ["playground/index.html#", "paxos/index.html"] {
        assert!(with_hints["weeks/09-paxos.md"].contains(&format!("](https://example.org/{link}")), "{link}");
    }
    let container: serde_json::Value =
        serde_json::from_str(&plain[".devcontainer/devcontainer.json"]).unwrap();
    assert_eq!(container["features"].as_object().unwrap().len(), 2, "Rust and Python");
    for (files, program) in [(&plain, "cargo"), (&with_hints, "synod")] {
        assert!(files[".github/workflows/points.yml"].contains(&format!("points open-raft {program}\n")));
        let readme = &files["open-raft/README.md"];
        assert!(
            readme.contains(&format!("$ {program} lab status")) && !readme.contains("checkout"),
            "{readme}"
        );
        assert_eq!(files.contains_key("requirements.txt"), program == "synod");
    }
    // The program of the open labs reads this description as it reads the original.
    let described = |files: &BTreeMap<String, String>| {
        Lab::parse("open-raft", &files["given/labs/teaching/open/open-raft/lab.toml"]).unwrap()
    };
    let original = checkout.lab("open-raft").unwrap();
    assert_eq!(format!("{:?}", described(&with_hints).parts), format!("{:?}", original.parts));
    assert!(described(&with_hints).mistakes.is_empty() && !original.mistakes.is_empty());
    assert_ne!(described(&plain).parts[0].hints, original.parts[0].hints);
}

/// `lease-lock` needs the crate whose folder has all specs.
#[test]
#[ignore = "slow"]
fn the_lab_that_asks_for_a_checker_gets_neither_its_spec_nor_its_model() {
    let dir = folder("export-checker");
    let (code, _, error) = lab(&dir, "export linearizability lease-lock -o class");
    assert_eq!(code, Some(0), "{error}");

    let exported = files(&dir.join("class"));
    assert!(exported.contains_key("given/synod/tla/build.rs"));
    for giveaway in ["MODULE Wgl", "MODULE Linearizability", "A stateright model of the linearizability"] {
        assert!(!exported.values().any(|it| it.contains(giveaway)), "the repository says {giveaway:?}");
    }
}

#[test]
fn a_refused_export_writes_nothing() {
    let dir = folder("export-refused");
    let mut errors = Vec::new();
    for line in [
        "raft-election raft-log",
        "raft-tests raft-spec",
        "--plan four-weeks raft-log",
        "open-raft raft-election",
        "--plan week",
        "pong",
        "ping --language go",
        "open-raft --wheel synod.whl",
        "ping --gradescope a/../out/staff",
        "ping swim --gradescope staff --part pong",
        "ping --gradescope staff --part pang",
    ] {
        let (code, _, error) = lab(&dir, &format!("export {line} -o out"));
        assert!(code == Some(2) && fs::read_dir(&dir).unwrap().count() == 0, "{line}: {error}");
        // The lists of all labs and parts change with each new one.
        errors.push(
            lines_labelled(&error, "error:")
                .split("; the labs are")
                .next()
                .unwrap()
                .split("; the parts are")
                .next()
                .unwrap()
                .to_owned(),
        );
    }
    assert_snapshot!(errors.join("\n"), @r#"
    error: nothing was written, because the given code of raft-election solves raft-log. Leave one of them out, or take the lab raft-project, in which students write all of Raft, or a --plan: four-weeks, paxos-four-weeks, thirteen-weeks, weekend
    error: nothing was written, because the given code of raft-tests solves raft-spec. Leave one of them out, or take the lab raft-project, in which students write all of Raft, or a --plan: four-weeks, paxos-four-weeks, thirteen-weeks, weekend
    error: nothing was written, because the given code of raft-log solves raft-project. Leave one of them out, or take a --plan: four-weeks, paxos-four-weeks, thirteen-weeks, weekend
    error: nothing was written, because the given code of raft-election solves open-raft. Leave one of them out, or take a --plan: four-weeks, paxos-four-weeks, thirteen-weeks, weekend
    error: there is no plan "week"; the plans are four-weeks, paxos-four-weeks, thirteen-weeks, weekend, or a .toml file of your own
    error: there is no lab "pong"
    error: these labs are written in Rust; the labs named open-… take other languages
    error: invalid value 'synod.whl' for '--wheel <URL>': give an https:// address that a student's machine can reach
    error: an autograder has the solution and the secret, so --gradescope must name a folder outside of --out
    error: --part is for the autograder of one lab; export that lab alone
    error: --part: no part of ping has "pang" in its name
    "#);
}

#[test]
fn an_autograder_is_private_and_not_written_into_an_earlier_export() {
    let dir = folder("export-staff");
    std::fs::create_dir_all(dir.join("class/.github/workflows")).unwrap();
    std::fs::write(dir.join("class/.github/workflows/points.yml"), "").unwrap();
    let (code, _, text) = lab(&dir, "export ping --gradescope class/staff");
    assert!(code == Some(2) && text.contains("outside of the class's repository"), "{text}");
    assert!(!dir.join("class/staff").exists());

    assert_eq!(lab(&dir, "export ping --gradescope staff").0, Some(0));
    #[cfg(unix)]
    assert_eq!(
        std::os::unix::fs::MetadataExt::mode(&fs::metadata(dir.join("staff/ping.zip")).unwrap()) & 0o077,
        0
    );
}
