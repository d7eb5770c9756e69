//! Runs many lives of a Python node in one process, one after the other.
//!
//! A *life* lasts from a node's start to its crash. A part with fault schedules has thousands, and starting
//! Python takes as long as several hundred steps. `lives.py` loads the student's modules afresh for each
//! life.
use std::{cell::RefCell, ffi::OsString, path::Path, rc::Rc};

use synod_lab_maelstrom::programs::{
    Launch, Stopped,
    stepped::{Session, Step},
};

/// The processes whose latest life has ended.
#[derive(Clone)]
pub(crate) struct Pool {
    command: Vec<OsString>,
    idle: Rc<RefCell<Vec<Session>>>,
}

impl Pool {
    /// Returns a pool if the command is an interpreter with a Python file. Compiled programs start quickly
    /// enough.
    pub(crate) fn for_command(command: &[OsString]) -> Option<Pool> {
        let [python, file] = command else { return None };
        let command = vec![python.clone(), "-c".into(), include_str!("lives.py").into(), file.clone()];
        (Path::new(file).extension()? == "py").then(|| Pool { command, idle: Rc::default() })
    }
}

/// A process for one life. It goes back to its pool when the life ends, unless it has failed.
pub(crate) struct Life {
    /// Only `drop` takes the session out.
    session: Option<Session>,
    pool: Option<Pool>,
}

impl Life {
    pub(crate) fn start(launch: &Launch, pool: Option<&Pool>) -> Result<Life, Stopped> {
        let session = match pool {
            None => Session::start(launch)?,
            Some(Pool { command, idle }) => match idle.borrow_mut().pop() {
                Some(session) => session,
                None => Session::start(&Launch { command: command.clone(), ..launch.clone() })?,
            },
        };
        Ok(Life { session: Some(session), pool: pool.cloned() })
    }

    pub(crate) fn exchange(&mut self, message: &str, extra: &str) -> Result<Step, Stopped> {
        let session = self.session.as_mut().expect("a life has its session until it is dropped");
        session.exchange(message, extra).inspect_err(|_| self.pool = None)
    }
}

impl Drop for Life {
    fn drop(&mut self) {
        if let Some(pool) = &self.pool {
            pool.idle.borrow_mut().extend(self.session.take());
        }
    }
}
