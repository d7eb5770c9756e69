//! The interactive debugger, which `synod play` serves and the playground compiles to WebAssembly. It has no
//! stable interface.
//!
//! Internal to Synod: what the manual does not show may change in any release.
//!
//! A [`Session`] is a list of commands, such as `until 400000`, `crash n1` and `ask n2 x=1`. The seed and
//! this list determine the run, so undo is a shorter list, and a link can hold a session. Each command
//! becomes actions of an asynchronous run, which `synod replay` takes.
mod clock;
mod command;
mod run;
mod session;
mod state;
pub mod steps;
mod tabs;

pub use session::Session;
use synod_lab_core::Subject;
pub use tabs::Tabs;

/// A session takes at most this many actions, because undo executes them all again.
pub(crate) const MAX_ACTIONS: usize = 20_000;

/// The response to a request of the page, as in HTTP.
#[derive(Debug)]
pub struct Answer {
    pub status: u16,
    pub kind: &'static str,
    pub body: Vec<u8>,
}

impl Answer {
    pub fn refused(status: u16, why: &str) -> Answer {
        Answer { status, kind: "text/plain; charset=utf-8", body: why.into() }
    }

    pub fn of(kind: &'static str, body: impl Into<Vec<u8>>) -> Answer {
        Answer { status: 200, kind, body: body.into() }
    }
}

impl Session {
    /// Answers a request of the page. Only a POST has a body.
    pub fn answer(&mut self, path: &str, body: Option<&str>) -> Answer {
        match body {
            None => self.get(path),
            Some(lines) if path == "do" => self.order(lines),
            Some(_) => Answer::refused(405, "commands go to `do`"),
        }
    }
}

/// Begins the command that the timeline of a student's run offers. The judge writes it, and `synod play`
/// recognises such a page by it.
#[doc(hidden)]
pub const LAB_PLAY_COMMAND: &str = "`cargo lab play ";

/// The modules of the page, each after those that it imports from.
const MODULES: &[&str] = &[
    include_str!("page/controls.js"),
    include_str!("page/cards.js"),
    include_str!("page/inspector.js"),
    include_str!("page/verdicts.js"),
    include_str!("page/timeline.js"),
    include_str!("page/debugger.js"),
];

/// The modules that choose what the debugger runs. The playground has the same ones, but for the last three.
const CHOOSER: &[&str] = &[
    include_str!("page/chooser/address.js"),
    include_str!("page/chooser/lesson.js"),
    include_str!("page/chooser/chooser.js"),
    include_str!("page/chooser/recording.js"),
    include_str!("page/chooser/program.js"),
    include_str!("page/main.js"),
];

/// Begins the session that a page asks for. The lines are the algorithm, the number of nodes, the seed, and
/// any settings.
///
/// # Errors
/// `find` does not know the algorithm, or another line does not fit it.
pub fn open(lines: &str, find: impl Fn(&str) -> Option<&'static Subject>) -> Result<Session, String> {
    let [name, nodes, seed, ref set @ ..] = lines.lines().collect::<Vec<_>>()[..] else {
        return Err("name an algorithm, the number of nodes and a seed".to_owned());
    };
    let subject = find(name).ok_or(format!("there is no algorithm “{name}”"))?;
    let nodes = nodes.parse().map_err(|_| format!("“{nodes}” is not a number of nodes"))?;
    let seed = seed.parse().map_err(|_| format!("“{seed}” is not a seed, which is a whole number"))?;
    Session::new(subject, nodes, seed, set)
}

/// Returns the page with a list of algorithms and lessons to choose from.
fn page(catalog: &serde_json::Value, offers_test: bool) -> Answer {
    let hidden = if offers_test { "" } else { "#save-test { display: none }" };
    let chooser = include_str!("page/chooser/chooser.css");
    let style = [synod_film::page::SHARED_STYLE, include_str!("page/page.css"), chooser, hidden].concat();
    let page = include_str!("page/page.html").replace("{{style}}", &style);
    let page = page.replace("{{script}}", &synod_film::page::script(&[MODULES, CHOOSER].concat()));

    // With its `<` escaped, the text cannot end the element.
    let data = catalog.to_string().replace('<', "\\u003c");
    let element = format!("<script type=\"application/json\" id=\"catalog\">{data}</script>\n<script");
    Answer::of("text/html; charset=utf-8", page.replacen("<script", &element, 1))
}
