//! [`Local`]: a cluster whose nodes are child processes of this one, as `synod cluster` and the torture test run it.
use std::{
    ffi::OsString,
    fs,
    path::PathBuf,
    process::{Child, Command, ExitStatus, Stdio},
    thread,
    time::{Duration, Instant},
};

#[cfg(unix)]
use nix::{
    sys::signal::{Signal, kill},
    unistd::Pid,
};
use synod_protocol::NodeId;

use crate::{Client, Config, Error, markers::LISTENS_ON};

/// A node that has not shut down after this time is killed.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);
const STARTUP_TIMEOUT: Duration = Duration::from_secs(60);

/// The command that starts a node.
#[derive(Clone, Debug)]
pub struct Launch {
    /// The executable. Each node runs it in a process group of its own, and so misses a Ctrl-C.
    pub program: PathBuf,
    /// The arguments before `--id N`. They must make the node exit when its stdin closes.
    pub arguments: Vec<OsString>,
    /// This node gets `--replaced-disk` with this number.
    pub replaced_disk: Option<(NodeId, u64)>,
    /// The output of node 1 is appended to `n1.log` in this folder.
    pub logs: PathBuf,
}

/// A cluster of child processes. Dropping it shuts the nodes down.
#[derive(Debug)]
pub struct Local {
    launch: Launch,
    /// Node 1 comes first. `None`: it is down.
    children: Vec<Option<Child>>,
}

impl Local {
    /// Starts all nodes, and waits until each answers.
    ///
    /// # Errors
    /// A node cannot start. The error quotes its log.
    pub fn start(launch: Launch, config: &Config) -> Result<Local, Error> {
        let mut local = Local { launch, children: (0..config.last_id()).map(|_| None).collect() };
        for node in &config.nodes {
            local.restart(node.id)?;
        }
        let client = Client::new(config)?;
        let began = Instant::now();
        loop {
            let statuses = client.statuses();
            if let Some((id, _)) = local.ended().first() {
                return Err(Error::Machine(format!("{id} cannot start: {}", local.last_error(*id))));
            }
            let Some(silent) = statuses.iter().position(Result::is_err) else { return Ok(local) };
            if began.elapsed() > STARTUP_TIMEOUT {
                let id = config.nodes[silent].id;
                return Err(Error::Machine(format!("{id} does not answer; see {}", local.log(id).display())));
            }
            thread::sleep(Duration::from_millis(30));
        }
    }

    /// Starts one node of a cluster, and does not wait for it.
    ///
    /// # Errors
    /// No process can be started.
    pub fn start_one(launch: Launch, id: NodeId) -> Result<Local, Error> {
        let mut local = Local { launch, children: (0..id.0).map(|_| None).collect() };
        local.restart(id).map(|()| local)
    }

    /// Starts a node if it is down.
    ///
    /// # Errors
    /// No process can be started.
    pub fn restart(&mut self, id: NodeId) -> Result<(), Error> {
        self.restart_with_disk(
            id,
            self.launch.replaced_disk.filter(|(node, _)| *node == id).map(|(_, disk)| disk),
        )
    }

    pub(crate) fn restart_with_disk(&mut self, id: NodeId, replaced_disk: Option<u64>) -> Result<(), Error> {
        self.restart_constrained(id, replaced_disk, None, None)
    }

    /// Starts a node with a limit on its open files, or with another stderr than its log.
    pub(crate) fn restart_constrained(
        &mut self,
        id: NodeId,
        replaced_disk: Option<u64>,
        max_files: Option<usize>,
        stderr: Option<Stdio>,
    ) -> Result<(), Error> {
        if self.pid(id).is_some() {
            return Ok(());
        }
        let path = self.log(id);
        // A panic or a decoding error may quote a value.
        let log = || {
            crate::driver::private_file().create(true).append(true).open(&path).map_err(Error::file(&path))
        };
        let mut command = Command::new(&self.launch.program);
        if let Some(max) = max_files {
            command = Command::new("sh");
            command.arg("-c").arg(format!("ulimit -n {max} && exec \"$0\" \"$@\"")).arg(&self.launch.program);
        }
        command.args(&self.launch.arguments).args(["--id", &id.0.to_string()]);
        command.args(replaced_disk.map(|disk| format!("--replaced-disk={disk}")));
        command.stdin(Stdio::piped()).stdout(log()?).stderr(stderr.unwrap_or(log()?.into()));
        use_own_process_group(&mut command);
        self.children[id.0 as usize - 1] = Some(command.spawn().map_err(Error::file(&self.launch.program))?);
        Ok(())
    }

    /// Returns the process id, or `None` once the node is known to have ended. Panics if the id is 0 or above
    /// the cluster's highest.
    pub fn pid(&self, id: NodeId) -> Option<u32> {
        self.children[id.0 as usize - 1].as_ref().map(Child::id)
    }

    /// Kills all of these, on Unix by SIGKILL, before it waits for any.
    pub fn kill(&mut self, ids: &[NodeId]) {
        for id in ids {
            if let Some(child) = &mut self.children[id.0 as usize - 1] {
                let _ = child.kill();
            }
        }
        for id in ids {
            self.children[id.0 as usize - 1].take().map(|mut child| child.wait());
        }
    }

    /// Freezes the node with SIGSTOP, so its connections stay open. Does nothing if it is down.
    #[cfg(unix)]
    pub fn pause(&self, id: NodeId) {
        self.signal(id, Signal::SIGSTOP);
    }

    /// Sends SIGCONT. A node that is down needs [`Local::restart`] instead.
    #[cfg(unix)]
    pub(crate) fn resume(&self, id: NodeId) {
        self.signal(id, Signal::SIGCONT);
    }

    /// Signals a node. A child keeps its pid until it is reaped, so the signal cannot hit another process.
    #[cfg(unix)]
    pub(crate) fn signal(&self, id: NodeId, signal: Signal) {
        self.pid(id).map(|pid| kill(Pid::from_raw(pid as i32), signal));
    }

    /// Returns the nodes that have ended since the last call, other than by [`Local::kill`].
    pub fn ended(&mut self) -> Vec<(NodeId, ExitStatus)> {
        (1..=self.children.len() as u32)
            .map(NodeId)
            .filter_map(|id| Some((id, self.exit_status(id)?)))
            .collect()
    }

    /// Returns the exit status of one node, if it has ended.
    pub(crate) fn exit_status(&mut self, id: NodeId) -> Option<ExitStatus> {
        let child = &mut self.children[id.0 as usize - 1];
        let status = child.as_mut()?.try_wait().ok()??;
        *child = None;
        Some(status)
    }

    /// Returns the file with the node's stdout and stderr, of all its boots.
    pub fn log(&self, id: NodeId) -> PathBuf {
        self.launch.logs.join(format!("{id}.log"))
    }

    /// Returns the error or panic at the end of a node's log, or else a pointer to the log.
    pub fn last_error(&self, id: NodeId) -> String {
        let log = fs::read_to_string(self.log(id)).unwrap_or_default();
        // A node logs `LISTENS_ON` once in each boot, when it begins to serve.
        let last_run = log.rsplit(LISTENS_ON).next().unwrap_or_default();
        let reason = last_run.rsplit_once("error: ").or_else(|| last_run.rsplit_once("panicked at "));
        let hint = if reason.is_some_and(|(_, message)| message.contains("--replaced-disk")) {
            format!(". For `synod cluster`, that is --replace-disk-of {}", id.0)
        } else {
            String::new()
        };
        reason.map_or_else(
            || format!("see {}", self.log(id).display()),
            |(_, message)| message.lines().take(2).collect::<Vec<_>>().join(" ") + &hint,
        )
    }
}

impl Drop for Local {
    fn drop(&mut self) {
        let all: Vec<_> = (1..=self.children.len() as u32).map(NodeId).collect();
        #[cfg(unix)]
        for &id in &all {
            self.resume(id);
            self.signal(id, Signal::SIGTERM);
        }
        // Windows has no SIGTERM, but a node also shuts down when its stdin closes.
        #[cfg(not(unix))]
        for child in self.children.iter_mut().flatten() {
            drop(child.stdin.take());
        }

        let began = Instant::now();
        while self.children.iter().any(Option::is_some) && began.elapsed() < SHUTDOWN_TIMEOUT {
            thread::sleep(Duration::from_millis(10));
            self.ended();
        }
        self.kill(&all);
    }
}

/// In a group of its own, a node does not get the Ctrl-C that is meant for this process.
fn use_own_process_group(command: &mut Command) {
    #[cfg(unix)]
    std::os::unix::process::CommandExt::process_group(command, 0);
    #[cfg(windows)]
    {
        const CREATE_NEW_PROCESS_GROUP: u32 = 0x200;
        std::os::windows::process::CommandExt::creation_flags(command, CREATE_NEW_PROCESS_GROUP);
    }
}
