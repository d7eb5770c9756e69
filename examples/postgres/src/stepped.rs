//! Pauses before and after each call of a resource, so that a person or a script can kill a process there.
use std::io::stdin;

use anyhow::Result;
use synod_atomic_commit_coordinator::{Resource, TxnId, Vote};

pub struct Stepped<R> {
    pub name: &'static str,
    pub pauses: bool,
    pub resource: R,
}

impl<R> Stepped<R> {
    fn call<T>(&mut self, call: &str, run: impl FnOnce(&mut R) -> Result<T>) -> Result<T> {
        self.pause("before", call)?;
        let result = run(&mut self.resource);
        self.pause("after", call)?;
        result
    }

    fn pause(&self, when: &str, call: &str) -> Result<()> {
        if self.pauses {
            println!("step: {when} {call} at {}", self.name);
            stdin().read_line(&mut String::new())?;
        }
        Ok(())
    }
}

impl<R: Resource<Error = anyhow::Error>> Resource for Stepped<R> {
    type Work = R::Work;
    type Output = R::Output;
    type Refusal = R::Refusal;
    type Error = anyhow::Error;

    fn prepare(&mut self, txn: TxnId, work: &R::Work) -> Result<Vote<R::Output, R::Refusal>> {
        self.call("prepare", |resource| resource.prepare(txn, work))
    }

    fn commit(&mut self, txn: TxnId) -> Result<()> {
        self.call("commit", |resource| resource.commit(txn))
    }

    fn abort(&mut self, txn: TxnId) -> Result<()> {
        self.call("abort", |resource| resource.abort(txn))
    }

    fn in_doubt(&mut self) -> Result<Vec<TxnId>> {
        self.call("in_doubt", R::in_doubt)
    }

    fn has_committed(&mut self, txn: TxnId) -> Result<Option<bool>> {
        self.call("has_committed", |resource| resource.has_committed(txn))
    }
}
