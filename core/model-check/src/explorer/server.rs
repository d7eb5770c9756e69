//! Serves stateright's Explorer page, and answers its questions from Synod's own search.
//!
//! stateright's server would search in an order of its own, so its counts and paths would differ from those of
//! a check. It would also name the model after a Rust type.
use std::{
    env, fs,
    io::{self, Read, Write},
    net::{SocketAddr, TcpListener, TcpStream},
    process,
    sync::{Arc, Mutex, Once, atomic::Ordering},
    thread,
    time::Duration,
};

use serde_json::{Value as Json, json};
use stateright::Model;
use synod_protocol::Node;
use tiny_http::{Method, Response, Server};

use super::sequence_diagram;
use crate::{
    ASSERTION, Cluster, Counts, Engine, Limits, NO_ASSERTION_FAILS, Progress, Watch,
    engine::search_to_the_end, threads::lock,
};

const FILES: [&str; 4] = ["/", "/app.css", "/app.js", "/knockout-3.5.0.js"];

/// The state of the search, as the page shows it.
#[derive(Default)]
struct Status {
    counts: Counts,
    /// The page says that a property holds only if this is set.
    is_exhausted: bool,
    progress: String,
    /// The properties that have a counterexample or an example, each with the action indices of its path.
    paths: Vec<(String, Vec<usize>)>,
}

/// The parts of the Explorer that need the types of the algorithm.
trait Explorable: Sync {
    /// Lists each property as its expectation and its name.
    fn properties(&self) -> Vec<(&'static str, &'static str)>;
    /// Describes the initial state if there is no path, and otherwise each action after that path.
    fn steps(&self, path: Option<&[usize]>) -> Option<Vec<Json>>;
    fn search(&self, progress: &Progress<'_>) -> Status;
}

impl<N: Node, W: Watch<N>> Cluster<N, W> {
    /// Serves the Explorer, a web view of the states and actions, until the process ends. Its button "Run to
    /// completion" starts a breadth-first search, which `should_continue` may end.
    ///
    /// # Errors
    /// The server cannot start.
    pub fn explore(
        mut self,
        name: &str,
        listener: TcpListener,
        should_continue: &Progress<'_>,
    ) -> io::Result<()> {
        self.prepare(Engine::Bfs, false).map_err(io::Error::other)?;
        serve(&Arc::new(self), name, listener, should_continue)
    }
}

impl<N: Node, W: Watch<N>> Explorable for Arc<Cluster<N, W>> {
    fn properties(&self) -> Vec<(&'static str, &'static str)> {
        let always = self.properties.always.iter().map(|name| ("Always", *name));
        let goals = self.properties.goals(self.reached_goals.load(Ordering::Relaxed));
        always.chain(goals.map(|(name, _)| ("Sometimes", name))).collect()
    }

    fn steps(&self, path: Option<&[usize]>) -> Option<Vec<Json>> {
        let Some(path) = path else {
            let (state, svg) =
                (self.describe_step(&self.start, &self.start), sequence_diagram(self.scope.nodes, &[]));
            return Some(vec![json!({ "state": state, "svg": svg, "actionIndex": 0 })]);
        };

        let (taken, _) = self.replay(path);
        if taken.len() < path.len() {
            return None;
        }
        let mut state = self.start.clone();
        let mut events = Vec::new();
        for action in &taken {
            events.push(self.event(&state, action));
            state = self.after(&state, action)?;
        }

        let mut actions = Vec::new();
        self.enabled(&state, &mut actions);
        let mut steps = Vec::new();
        for (index, action) in actions.iter().enumerate() {
            let mut step = json!({ "action": self.describe_action(action), "actionIndex": index });
            // The page greys out an action without a state.
            if let Some(after) = self.after(&state, action) {
                events.push(self.event(&state, action));
                step["outcome"] = self.describe_step(&state, &after).into();
                step["state"] = self.describe_step(&after, &after).into();
                step["svg"] = sequence_diagram(self.scope.nodes, &events).into();
                events.pop();
            }
            steps.push(step);
        }
        Some(steps)
    }

    fn search(&self, progress: &Progress<'_>) -> Status {
        let searched = search_to_the_end(self, Engine::Bfs, 1, &Limits::default(), progress, None);
        // The user may walk on to a random choice that the search has not met.
        self.branches_on_choices.store(true, Ordering::Relaxed);
        let found = match searched {
            Ok((found, _)) => found,
            Err(error) => return Status { progress: error.to_string(), ..Status::default() },
        };

        let mut paths = Vec::new();
        let reached = self.reached_goals.load(Ordering::Relaxed);
        for (name, bit) in self.properties.goals(reached) {
            // A goal without a path was reached in the opening.
            let path = found.goal_paths.iter().find(|path| path.bit == bit);
            if reached & bit != 0 {
                paths.push((
                    name.to_owned(),
                    path.map(|path| path.action_indices.clone()).unwrap_or_default(),
                ));
            }
        }

        let mut progress =
            if found.is_exhausted { "every state is visited" } else { "stopped at the memory limit" }
                .to_owned();
        if let Some(path) = found.path {
            let (_, state) = self.replay(&path);
            let property = state.violation().map_or(ASSERTION, |violation| &violation.property);
            progress = format!("stopped, because {property} is violated");
            paths.push((property.to_owned(), path));
        }
        Status { counts: found.counts, is_exhausted: found.is_exhausted, progress, paths }
    }
}

fn serve(
    model: &dyn Explorable,
    name: &str,
    listener: TcpListener,
    should_continue: &Progress<'_>,
) -> io::Result<()> {
    let files = fetch_files()?;
    let server = Server::from_listener(listener, None).map_err(io::Error::other)?;
    let status = Mutex::new(Status { progress: "not started".to_owned(), ..Status::default() });
    let search = || {
        let found = model.search(&|counts| {
            *lock(&status) = Status { counts, progress: "searching".to_owned(), ..Status::default() };
            should_continue(counts)
        });
        *lock(&status) = found;
    };

    let first_click = Once::new();
    thread::scope(|scope| {
        for request in server.incoming_requests() {
            let url = request.url();
            let body = if (request.method(), url) == (&Method::Post, "/.runtocompletion") {
                first_click.call_once(|| drop(scope.spawn(search)));
                Some(Vec::new())
            } else if let Some(index) = FILES.iter().position(|file| *file == url) {
                Some(files[index].clone())
            } else {
                answer(model, name, &lock(&status), url).map(|json| json.to_string().into_bytes())
            };

            let code = if body.is_some() { 200 } else { 404 };
            // A browser that has gone away needs no response.
            let _ = request.respond(Response::from_data(body.unwrap_or_default()).with_status_code(code));
        }
    });
    Ok(())
}

/// Answers a question of the page. Each of its paths begins with 0, the index of the initial state.
fn answer(model: &dyn Explorable, name: &str, status: &Status, url: &str) -> Option<Json> {
    let mut properties = Vec::new();
    for (expectation, name) in model.properties() {
        let path = status.paths.iter().find(|(property, _)| property == name);
        let path =
            path.map(|(_, path)| path.iter().fold("0".to_owned(), |text, index| format!("{text}/{index}")));
        properties.push(json!([
            expectation,
            if name == ASSERTION { NO_ASSERTION_FAILS } else { name },
            path
        ]));
    }

    if url == "/.status" {
        return Some(json!({
            "model": name,
            "done": status.is_exhausted,
            "state_count": status.counts.generated,
            "unique_state_count": status.counts.unique,
            "max_depth": status.counts.depth,
            "recent_path": status.progress,
            "properties": properties,
        }));
    }

    let indices = url.strip_prefix("/.states")?.split('/').filter(|index| !index.is_empty());
    let indices: Vec<usize> = indices.map(|index| index.parse().ok()).collect::<Option<_>>()?;
    let mut steps = model.steps(indices.get(1..))?;
    for step in &mut steps {
        step["properties"] = properties.clone().into();
    }
    Some(steps.into())
}

/// Returns the contents of [`FILES`]. Only stateright's own server has them, so one is started on loopback.
fn fetch_files() -> io::Result<Vec<Vec<u8>>> {
    let address = TcpListener::bind("127.0.0.1:0")?.local_addr()?;
    thread::spawn(move || NoStates.checker().serve(address));

    // That server prefers the files in `./ui`, which may belong to the user's project.
    let (working_folder, empty_folder) =
        (env::current_dir()?, env::temp_dir().join(format!("synod-explorer-{}", process::id())));
    fs::create_dir(&empty_folder)?;
    env::set_current_dir(&empty_folder)?;
    let files = FILES.iter().map(|file| fetch(address, file)).collect();
    env::set_current_dir(working_folder)?;
    fs::remove_dir(&empty_folder)?;
    files
}

fn fetch(address: SocketAddr, file: &str) -> io::Result<Vec<u8>> {
    let mut connection = TcpStream::connect(address);
    // The server may still be starting.
    for _ in 0..3_000 {
        if connection.is_ok() {
            break;
        }
        thread::sleep(Duration::from_millis(10));
        connection = TcpStream::connect(address);
    }

    let mut connection = connection?;
    write!(connection, "GET {file} HTTP/1.0\r\n\r\n")?;
    let mut response = String::new();
    connection.read_to_string(&mut response)?;
    let (_, body) =
        response.split_once("\r\n\r\n").ok_or_else(|| io::Error::other("stateright sent no page"))?;
    Ok(body.into())
}

struct NoStates;

impl Model for NoStates {
    type State = ();
    type Action = ();

    fn init_states(&self) -> Vec<()> {
        Vec::new()
    }

    fn actions(&self, (): &(), _: &mut Vec<()>) {}

    fn next_state(&self, (): &(), (): ()) -> Option<()> {
        None
    }
}
