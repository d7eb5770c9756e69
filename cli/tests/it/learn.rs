//! `synod learn`, and the links and lesson files that `synod play` opens. `scripts/learn-e2e` tests the pages
//! in a browser.
use std::{
    fs,
    io::{Read, Write},
    net::TcpStream,
    path::{Path, PathBuf},
};

use insta::assert_snapshot;
use synod_tests_child::{Child, Program};

use crate::{folder, has, has_all, own, prints, read_file, usage_error, usage_errors, write_file};

const LESSON: &str = r#"title = "Blocked"
question = "What do n1 and n3 do?"
algorithm = "2pc"
nodes = 3

[[step]]
do = ["ask n2 x=1, z=2", "until 10000"]
say = """n1 and n3
vote yes."""

[[outcome]]
try = "Run the clock."
do = ["until 100000"]
answer = "Both commit."
roles = { n1 = "committed" }
waiting = []
"#;

const COMMAND_LESSON: &str = r#"title = "A stale read"
question = "Is it linearizable?"
files."h.edn" = """
{:process 0, :type :invoke, :f :write, :value 1}
{:process 0, :type :ok, :f :write, :value 1}
{:process 1, :type :invoke, :f :read, :value nil}
{:process 1, :type :ok, :f :read, :value nil}
"""

[[outcome]]
try = "Check it."
run = "synod lin h.edn"
answer = "No."
prints = ["not  linearizable"]
exit = 1
"#;

#[test]
#[ignore = "slow"]
fn every_lesson_ends_as_its_answer_says_and_no_generated_part_is_stale() {
    let printed = prints(&own(".."), "learn --check", 0);

    has(&printed, "✓ 08-3-three-phase-partition");
    assert!(!printed.contains("not run"), "{printed}");
}

#[test]
#[ignore = "slow"]
fn the_experiments_at_the_command_line_can_be_left_out() {
    let printed = prints(&own(".."), "learn 3 --check --no-commands", 0);

    has(&printed, "? 03-1-clock-offset: not run");
    has(&printed, "✓ 03-2-");
}

#[test]
#[ignore = "slow"]
fn each_wrong_fact_fails_the_check() {
    let dir = folder("learn-facts");
    let check = |text: &str, code| {
        write_file(&dir, "a.toml", text);
        prints(&dir, "learn a.toml --check", code)
    };
    assert_eq!(check(&format!("\u{feff}{}", LESSON.replace('\n', "\r\n")), 0), check(LESSON, 0));
    check(COMMAND_LESSON, 0);
    check(&LESSON.replace("waiting = []", "never = [\"abort\"]"), 0);
    for (lesson, right, wrong, says) in [
        (LESSON, "\"committed\"", "\"commit\"", "✗ roles.n1: expected \"commit\", found committed"),
        (LESSON, "n1 =", "n7 =", "✗ roles.n7"),
        (LESSON, "waiting = []", "waiting = [\"c1\"]", "✗ waiting"),
        (LESSON, "waiting = []", "violates = \"AC1 Agreement\"", "found nothing"),
        (LESSON, "waiting = []", "captions = [\"abort\"]", "✗ captions"),
        (LESSON, "waiting = []", "never = [\"n1\"]", "✗ never"),
        (LESSON, "waiting = []", "never = [\"abrot\"]", "✗ never: no sample run"),
        (LESSON, "waiting = []", "never = [\"n7\"]", "the cluster has no n7"),
        (LESSON, "do = [\"until 100000\"]", "never = [\"abort\"]", "add commands under `do`"),
        (LESSON, "do = [\"until 100000\"]", "do = [\"until 10000\"]\nnever = [\"abort\"]", "add commands"),
        (LESSON, "waiting = []", "replies = [\"abort\"]", "✗ replies"),
        (LESSON, "waiting = []", "replies = [\"c1\", \"c1\"]", "✗ replies"),
        (LESSON, "waiting = []", "data.n1 = \" \"", "✗ data.n1"),
        (LESSON, "waiting = []", "data.n1 = \"x=7\"", "✗ data.n1"),
        (LESSON, "roles = { n1 = \"committed\" }\nwaiting = []", "", "✗ no fact supports the answer"),
        (LESSON, "\"until 100000\"", "\"crash n9\"", "✗ `crash n9`: there is no node"),
        (LESSON, "\"until 100000\"", "\"until 100\"", "the clock is at 10000 already"),
        (COMMAND_LESSON, "exit = 1", "", "✗ exit: expected 0, found 1"),
        (COMMAND_LESSON, "not  linearizable", "all is well", "✗ prints"),
    ] {
        has(&check(&lesson.replace(right, wrong), 1), says);
    }
    let long_value = COMMAND_LESSON.replace(":value 1", ":value 4567");
    check(&long_value.replace("not  linearizable", "gives 4567"), 0);
    has(&check(&long_value.replace("not  linearizable", "gives 45"), 1), "✗ prints");
    let split = fs::read_to_string(own("../docs/course/lessons/08-3-three-phase-partition.toml")).unwrap();
    has(&check(&split.replace("violates =", "# "), 1), "✗ violates: expected nothing, found AC1 Agreement");
}

#[test]
fn a_lesson_may_quote_either_form_of_a_caption() {
    let dir = folder("learn-captions");
    for part in ["and decides that c1.1", "n2: DECIDES that c1.1"] {
        for (key, code) in [("captions", 0), ("never", 1)] {
            write_file(&dir, "a.toml", format!("{LESSON}{key} = [{part:?}]"));
            prints(&dir, "learn a.toml --check", code);
        }
    }
}

#[test]
fn never_finds_its_text_in_a_later_clause() {
    let dir = folder("learn-clause");
    write_file(&dir, "a.toml", format!("{LESSON}never = ['n2 decides that c1.1 is committed']"));
    has(&prints(&dir, "learn a.toml --check", 1), "✗ never: expected no");
}

#[test]
fn the_figures_of_a_lesson_file_are_written_beside_it() {
    let dir = folder("learn-own-figure");
    write_file(&dir, "a.toml", format!("{LESSON}[[figure]]\nfile = 'a.svg'"));
    prints(&dir, "learn a.toml --write", 0);
    has(&read_file(&dir, "a.svg"), "prepare");
}

#[test]
fn a_misspelt_part_of_a_figure_fails_the_check() {
    let dir = folder("learn-figure");
    for (line, says) in [
        ("labels.prepar = 'a'", "no message “prepar”"),
        ("labels.prepare = '{opps}'", "no field “opps”"),
        ("labels.prepare = '{ops?a|{opps}}'", "a field “opps”"),
        ("labels.prepare = '{key:kee}'", "no format “kee”"),
        ("labels.prepare = '{key'", "lacks its `}`"),
        ("state = ['log']", "no row “log”"),
        ("without = ['hartbeats']\nlabels.prepare = 'a'", "no message “hartbeats”"),
    ] {
        write_file(&dir, "a.toml", format!("{LESSON}[[figure]]\nfile = 'a.svg'\n{line}"));
        has(&prints(&dir, "learn a.toml --check", 1), says);
    }
}

#[test]
fn a_wrong_lesson_or_link_is_refused_with_its_place() {
    let dir = folder("learn-refused");
    write_file(&dir, "key.toml", LESSON.replace("say =", "says ="));
    write_file(&dir, "size.toml", LESSON.replace("nodes = 3", ""));
    write_file(&dir, "setting.toml", LESSON.replace("nodes = 3", "nodes = 3\nset = [\"fast\"]"));
    write_file(&dir, "figure.toml", format!("{LESSON}[[figure]]\nfile = \"a.svg\"\noutcome = 2"));
    write_file(&dir, "folder.toml", COMMAND_LESSON.replace("\"h.edn\"", "\"../h.edn\""));
    write_file(&dir, "program.toml", COMMAND_LESSON.replace("synod lin", "cat"));
    let lines = [
        "learn key.toml",
        "play size.toml",
        "learn setting.toml",
        "learn figure.toml --check",
        "learn folder.toml --check",
        "learn program.toml --check",
        "learn none.toml",
        "learn 99",
        "learn 8 --write",
        "play #algorithm=rafd",
        "play playground.md#lesson=none",
        "play algorithm=raft&node=3",
        "play #nodes=400",
        "play #do=ask+n1+x%3",
        "play #do=file+8",
        "play #nodes=3 --seed 2",
    ];
    assert_snapshot!(usage_errors(&dir, &lines), @r#"
    $ learn key.toml
    error: key.toml: TOML parse error at line 8, column 1
      |
    8 | says = """n1 and n3
      | ^^^^
    unknown field `says`, expected one of `do`, `say`, `correct`, `captions`, `violates`
    docs/lessons.md describes the format
    $ play size.toml
    error: size.toml: say how large the cluster is, as in `nodes = 3`
    $ learn setting.toml
    error: setting.toml: “fast” is neither node.NAME=VALUE nor liars.NAME=VALUE
    $ learn figure.toml --check
    error: figure.toml: figure 1: `outcome` counts from 1, and the lesson has 1
    $ learn folder.toml --check
    error: folder.toml: files: “../h.edn” must be a name without a folder
    $ learn program.toml --check
    error: program.toml: outcome 1: `run` needs lines that each begin with `synod`
    $ learn none.toml
    error: none.toml: there is no such file
    $ learn 99
    error: 99: there is no such chapter or lesson; give a week such as 8, a lesson such as 08-3, or a file that ends in .toml
    $ learn 8 --write
    error: there is no folder docs/course/lessons here; name a checkout of Synod with --path DIR
    $ play #algorithm=rafd
    error: this link cannot be opened: there is no algorithm “rafd”
    $ play playground.md#lesson=none
    error: this link cannot be opened: there is no lesson “none” in docs/course/lessons of Synod's sources
    $ play algorithm=raft&node=3
    error: this link cannot be opened: it has “node”, and can have algorithm, nodes, seed, lesson, guide, at, try, code, set, do
    $ play #nodes=400
    error: this link cannot be opened: raft takes 1 to 25 nodes
    $ play #do=ask+n1+x%3
    error: this link cannot be opened: it ends within an escape, so it was cut short; copy all of it
    $ play #do=file+8
    error: this link cannot be opened: it continues a file; name that file, and put the link's part from # on after the printed address
    $ play #nodes=3 --seed 2
    error: --seed: the link determines the run; change it there
    "#);
}

/// Returns a source tree with one chapter, which has a question, a figure and two listings.
fn small_course(test: &str) -> PathBuf {
    let dir = folder(test);
    fs::create_dir_all(dir.join("docs/course/lessons")).unwrap();
    let blocks = ["questions", "listing a.rs B::f", "listing A.tla Next"];
    let blocks = blocks.map(|it| format!("<!-- generated: {it} -->\n<!-- end generated -->\n")).concat();
    write_file(
        &dir,
        "docs/course/01-models.md",
        format!("# Week 1: A\n\n![A run](figures/01-a.svg)\n\n{blocks}"),
    );
    write_file(&dir, "docs/course/README.md", "# The course\n");
    write_file(&dir, "docs/course/answers.md", "# Answers\n\n## Week 1: A\n\n## Week 2: B\n\n1. Kept.\n");
    write_file(&dir, "docs/course/lessons/01-1-a.toml", format!("{LESSON}[[figure]]\nfile = \"01-a.svg\"\n"));
    let rust = "impl A {\n    fn f() {}\n}\n\nimpl B {\n    /// Why.\n    pub fn f(\n    ) {\n        g();\n    }\n}\n";
    write_file(&dir, "a.rs", rust);
    write_file(
        &dir,
        "A.tla",
        "Init == x = 0\n\n\\* Why.\nNext ==\n    x' = x + 1\n\nNextOne == TRUE\n====\n",
    );
    dir
}

#[test]
fn a_chapter_is_generated_and_each_change_of_a_source_makes_it_stale() {
    let dir = small_course("learn-write");
    has(&prints(&dir, "learn --check", 1), "✗ docs/course/figures/01-a.svg is stale");
    prints(&dir, "learn 1 --write --check", 0);
    assert_snapshot!(read_file(&dir, "docs/course/01-models.md") + &read_file(&dir, "docs/course/answers.md"), @r"
    # Week 1: A

    ![A run](figures/01-a.svg)

    <!-- generated: questions -->
    1. **[Blocked](../playground.md#lesson=01-1-a).** What do n1 and n3 do?
       * Run the clock.
    <!-- end generated -->
    <!-- generated: listing a.rs B::f -->
    ```rust
    /// Why.
    pub fn f(
    ) {
        g();
    }
    ```

    From `a.rs`.
    <!-- end generated -->
    <!-- generated: listing A.tla Next -->
    ```tla
    \* Why.
    Next ==
        x' = x + 1
    ```

    From `A.tla`.
    <!-- end generated -->
    # Answers

    ## Week 1: A

    <!-- generated: answers -->
    1. **[Blocked](../playground.md#lesson=01-1-a).** What do n1 and n3 do?
       * Run the clock.

         **Answer.** Both commit.

         *Checked* after `until 100000`: n1 is `committed`; no client waits; nothing is violated.
    <!-- end generated -->

    ## Week 2: B

    1. Kept.
    ");
    let lesson = "docs/course/lessons/01-1-a.toml";
    for (file, old, new, says) in [
        ("a.rs", "g()", "h()", "01-models.md is stale"),
        (lesson, "Both commit", "Both abort", "answers.md is stale"),
        (lesson, "until 10000\"", "until 20000\"", "01-a.svg is stale"),
        (lesson, "01-a.svg", "01-b.svg", "01-a.svg: no lesson has this [[figure]]"),
        ("docs/course/01-models.md", "![A run](figures/01-a.svg)", "", "01-a.svg: no page shows it"),
        ("docs/course/README.md", "The course", "[A](../playground.md#lesson=b)", "links to the lesson b"),
    ] {
        let text = read_file(&dir, file);
        write_file(&dir, file, text.replace(old, new));
        has(&prints(&dir, "learn --check", 1), says);
        write_file(&dir, file, text);
    }
    write_file(&dir, "docs/course/lessons/01-extra.toml", LESSON);
    has(&prints(&dir, "learn --check", 1), "01-extra.toml: no page links to");
    write_file(&dir, "a.rs", "");
    has(&usage_error(&dir, "learn --write"), "a.rs does not define `B::f`");
}

/// A running `synod learn` or `synod play`.
#[cfg(unix)]
struct Served {
    _program: Child,
    host: String,
    token: String,
    /// The rest of the address that the program has printed.
    page: String,
}

#[cfg(unix)]
impl Served {
    fn start(dir: &Path, line: &str) -> Served {
        // Only stderr can be awaited.
        let mut shell = Program::shell("exec \"$0\" \"$@\" >&2");
        let mut program =
            shell.arg(env!("CARGO_BIN_EXE_synod")).args(line.split(' ')).current_dir(dir).start();
        assert!(program.says("Ctrl-C"), "{}", program.log());
        let log = program.log();
        let address = log.split("http://").nth(1).and_then(|rest| rest.lines().next()).unwrap();
        let parts: Vec<String> = address.splitn(3, '/').map(str::to_owned).collect();
        let [host, token, page] = parts.try_into().unwrap();
        Served { _program: program, host, token, page }
    }

    /// Returns the response with its head. A request with a body is a POST.
    fn ask(&self, path: &str, body: &str) -> String {
        let Served { host, token, .. } = self;
        let method = if body.is_empty() { "GET" } else { "POST" };
        let head =
            format!("{method} /{token}/{path} HTTP/1.0\r\nHost: {host}\r\nContent-Length: {}", body.len());
        let mut stream = TcpStream::connect(host).unwrap();
        write!(stream, "{head}\r\n\r\n{body}").unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).unwrap();
        response
    }
}

#[test]
#[cfg(unix)]
fn the_site_has_the_tree_and_nothing_else() {
    let outer = folder("learn-site");
    let dir = small_course("learn-site/tree");
    prints(&dir, "learn --write", 0);
    write_file(&outer, "beside.md", "# Private");
    write_file(&dir, ".hidden", "Private");
    write_file(
        &dir,
        "docs/SUMMARY.md",
        "# Summary\n\n# Course\n\n- [All](course/README.md)\n- [A](course/01-models.md)\n",
    );
    std::os::unix::fs::symlink(outer.join("beside.md"), dir.join("link.md")).unwrap();
    let site = Served::start(&dir, "learn 1 --answers");
    let parts = ["<h1 id=\"week-1-a\">", "href=\"./../../playground/#lesson=01-1-a\"", "rel=\"prev\""];
    has_all(&site.ask(&site.page, ""), &parts);
    has(&site.ask("docs/course/figures/01-a.svg", ""), "image/svg+xml");
    has(&site.ask("a.rs", ""), "impl B {");
    has(&site.ask("docs/course/answers.md", ""), "Both commit");
    let encoded = |byte: u8| if byte == b'/' { "/".to_owned() } else { format!("%{byte:02x}") };
    let absolute: String = outer.join("beside.md").to_string_lossy().bytes().map(encoded).collect();
    for path in ["../beside.md", "docs/%2e%2e/%2e%2e/beside.md", "link.md", ".hidden", &absolute] {
        let response = site.ask(path, "");
        assert!(response.contains(" 404 ") && !response.contains("Private"), "{path}");
    }
    let page = site.ask("playground/", "");
    assert!(page.contains("What do n1 and n3 do?") && !page.contains("Both commit"));
}

#[test]
#[cfg(unix)]
fn a_student_is_served_no_answer_and_no_source() {
    let site = Served::start(&own(".."), "learn 9");
    let chapter = site.ask(&site.page, "");
    assert!(chapter.contains(" 200 ") && !chapter.contains("answers.md"));
    has(&site.ask("docs/course/figures/09-takeover.svg", ""), " 200 ");
    for path in [
        "docs/course/answers.md",
        "docs/course//%61nswers.md",
        "docs/course/lessons/09-1-one-vote.toml",
        "docs/course/recordings/figure-8.json.gz",
        "paxos/src/single/proposer.rs",
        "teaching/courses/lease-lock/spec/solution.tla",
        "tla/linearizability/Wgl.tla",
        "linearizability/tests/it/stateright.rs",
    ] {
        has_all(&site.ask(path, ""), &[" 403 ", "synod learn --answers"]);
    }

    let found = site.ask("search?q=split+%22Vote%22", "");
    has_all(&found, &["href=\"docs/course/10-raft-elections.md#", "<mark>vote"]);
    assert!(!found.contains("answers.md"));
    has(&site.ask("search?q=%3Cb%3Ezz", ""), "Search: &lt;b&gt;zz</h1><p>No section");

    let restarted = Served { token: "0".repeat(32), ..site };
    has_all(&restarted.ask("docs/course/README.md", ""), &[" 403 ", "bookmark", "an earlier start"]);
}

#[test]
#[cfg(unix)]
fn each_tab_has_a_session_and_the_least_recently_used_one_makes_room() {
    let served =
        Served::start(&folder("learn-tabs"), "play craq --nodes 4 --seed 7 --set node.reads=eventual");
    for tab in 0..=16 {
        served.ask(&format!("tabs/{tab}/open"), "raft\n3\n1");
        served.ask("tabs/0/state", "");
    }
    has(&served.ask("tabs/0/do", "crash n2"), "\"commands\":[\"crash n2\"]");
    has(&served.ask("tabs/1/state", ""), " 410 ");
    has(&served.ask("tabs/2/state", ""), "\"commands\":[]");
    assert_eq!(served.page, "#algorithm=craq&nodes=4&seed=7&set=node.reads=eventual&do=until+0");
}

#[test]
#[cfg(unix)]
fn a_link_is_taken_in_each_of_its_forms() {
    let dir = folder("learn-links");
    let fragment = "algorithm=rpc&nodes=2&set=node.semantics=exactly-once&do=ask+n1+work";
    for start in ["", "#", "../playground.md#", "https://example.org/playground/index.html#"] {
        assert_eq!(Served::start(&dir, &format!("play {start}{fragment}")).page, format!("#{fragment}"));
    }
}
