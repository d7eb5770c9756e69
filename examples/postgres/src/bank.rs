//! The accounts of one PostgreSQL database, as a resource.
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde::{Deserialize, Serialize};
use synod_atomic_commit_coordinator::{Resource, TxnId, Vote};
use tokio_postgres::{Config, Error, error::SqlState};

use crate::session::Session;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Change {
    pub account: String,
    pub amount: i64,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Refusal {
    Overdraft,
    NoSuchAccount,
    Locked,
}

pub struct Bank {
    config: Config,
    timeout: Duration,
    /// A server has one namespace for prepared transactions, so each resource needs its own prefix.
    /// Coordinators may share it.
    prefix: String,
    session: Option<Session>,
}

impl Bank {
    pub fn new(name: &str, config: Config, timeout: Duration) -> Bank {
        Bank { config, timeout, prefix: format!("bank-{name}-"), session: None }
    }

    fn name_of(&self, txn: TxnId) -> String {
        format!("{}{}", self.prefix, txn.to_name())
    }

    /// Closes the session after an error, so that the server releases the session's locks.
    fn with_session<T>(&mut self, call: impl FnOnce(&Bank, &Session) -> Result<T>) -> Result<T> {
        let session = self.session.take().expect("`in_doubt` connects, at first and after each error");
        let result = call(self, &session)?;
        self.session = Some(session);
        Ok(result)
    }

    /// Runs a command that names a prepared transaction. Such commands take no parameters, and the name needs
    /// no escapes.
    ///
    /// The server may still execute the command after a timeout or a kill. The lock makes `in_doubt` wait for
    /// that. Its `SELECT` also fails after a failed statement, where `PREPARE` would silently roll back.
    fn run(&mut self, command: &str, txn: TxnId) -> Result<()> {
        self.with_session(|bank, session| {
            session.execute(&bank.advisory("lock_shared"))?;
            session.execute(&format!("{command} '{}'", bank.name_of(txn)))?;
            session.execute(&bank.advisory("unlock_shared"))
        })
    }

    fn advisory(&self, action: &str) -> String {
        format!("SELECT pg_advisory_{action}(hashtext('{}'))", self.prefix)
    }

    /// Does the work in a transaction, which stays open after a yes.
    fn work(&self, session: &Session, txn: TxnId, change: &Change) -> Result<Vote<i64, Refusal>> {
        session.execute("BEGIN")?;
        let insert = "INSERT INTO transfers VALUES ($1, $2, $3)";
        session
            .query(insert, &[&self.name_of(txn), &change.account, &change.amount])
            .context("writing to the table `transfers` of schema.sql")?;

        let update = "UPDATE accounts SET balance = balance + $1 WHERE name = $2 RETURNING balance";
        let refusal = match session.query(update, &[&change.amount, &change.account]) {
            Ok(rows) if rows.is_empty() => Refusal::NoSuchAccount,
            Ok(rows) => return Ok(Vote::Yes(rows[0].try_get(0)?)),
            Err(error) => match error.downcast_ref().and_then(Error::code) {
                Some(&SqlState::CHECK_VIOLATION) => Refusal::Overdraft,
                Some(&SqlState::LOCK_NOT_AVAILABLE) => Refusal::Locked,
                _ => return Err(error),
            },
        };
        session.execute("ROLLBACK")?;
        Ok(Vote::No(refusal))
    }
}

impl Resource for Bank {
    type Work = Change;
    /// The new balance.
    type Output = i64;
    type Refusal = Refusal;
    type Error = anyhow::Error;

    fn prepare(&mut self, txn: TxnId, change: &Change) -> Result<Vote<i64, Refusal>> {
        let vote = self.with_session(|bank, session| bank.work(session, txn, change))?;
        if matches!(vote, Vote::Yes(_)) {
            self.run("PREPARE TRANSACTION", txn)?;
        }
        Ok(vote)
    }

    fn commit(&mut self, txn: TxnId) -> Result<()> {
        self.run("COMMIT PREPARED", txn)
    }

    fn abort(&mut self, txn: TxnId) -> Result<()> {
        self.run("ROLLBACK PREPARED", txn)
    }

    fn in_doubt(&mut self) -> Result<Vec<TxnId>> {
        let session = Session::connect(&self.config, self.timeout)?;
        // A standby lists no prepared transactions, although its primary may have some.
        let is_standby: bool = session.query("SELECT pg_is_in_recovery()", &[])?[0].try_get(0)?;
        ensure!(!is_standby, "the server is a standby; give the primary's address, or promote the standby");

        session
            .execute(&self.advisory("xact_lock"))
            .context("waiting for the command of an earlier session to end")?;
        let rows =
            session.query("SELECT gid FROM pg_prepared_xacts WHERE database = current_database()", &[])?;
        self.session = Some(session);

        let own = rows.iter().filter_map(|row| row.get::<_, &str>(0).strip_prefix(&self.prefix));
        Ok(own.filter_map(TxnId::from_name).collect())
    }

    fn has_committed(&mut self, txn: TxnId) -> Result<Option<bool>> {
        let select = "SELECT 1 FROM transfers WHERE name = $1";
        let rows = self.with_session(|bank, session| session.query(select, &[&bank.name_of(txn)]))?;
        Ok(Some(!rows.is_empty()))
    }
}
