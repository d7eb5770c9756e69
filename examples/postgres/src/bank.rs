//! The accounts of one PostgreSQL database, as a resource.
use std::time::Duration;

use anyhow::{Context, Result};
use postgres::{Client, Config, NoTls, error::SqlState};
use serde::{Deserialize, Serialize};
use synod_atomic_commit_coordinator::{Resource, TxnId, Vote};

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
    /// A server has one namespace for prepared transactions, so each resource of each coordinator needs its own prefix.
    prefix: String,
    client: Option<Client>,
}

impl Bank {
    pub fn new(name: &'static str, mut config: Config) -> Bank {
        config.connect_timeout(Duration::from_secs(5));
        Bank { config, prefix: format!("bank-{name}-"), client: None }
    }

    fn client(&mut self) -> &mut Client {
        self.client.as_mut().expect("`in_doubt` is the first call, and connects")
    }

    /// Runs a command that names a prepared transaction. Such commands take no parameters, and the name needs no escapes.
    fn run(&mut self, command: &str, txn: TxnId) -> Result<()> {
        let sql = format!("{command} '{}{}'", self.prefix, txn.to_name());
        self.client().batch_execute(&sql).context(sql)
    }
}

impl Resource for Bank {
    type Work = Change;
    /// The new balance.
    type Output = i64;
    type Refusal = Refusal;
    type Error = anyhow::Error;

    fn prepare(&mut self, txn: TxnId, change: &Change) -> Result<Vote<i64, Refusal>> {
        self.client().batch_execute("BEGIN")?;
        let update = "UPDATE accounts SET balance = balance + $1 WHERE name = $2 RETURNING balance";
        let refusal = match self.client().query_opt(update, &[&change.amount, &change.account]) {
            Ok(Some(row)) => {
                self.run("PREPARE TRANSACTION", txn)?;
                return Ok(Vote::Yes(row.try_get(0)?));
            }
            Ok(None) => Refusal::NoSuchAccount,
            Err(error) if error.code() == Some(&SqlState::CHECK_VIOLATION) => Refusal::Overdraft,
            Err(error) if error.code() == Some(&SqlState::LOCK_NOT_AVAILABLE) => Refusal::Locked,
            Err(error) => return Err(error.into()),
        };
        self.client().batch_execute("ROLLBACK")?;
        Ok(Vote::No(refusal))
    }

    fn commit(&mut self, txn: TxnId) -> Result<()> {
        self.run("COMMIT PREPARED", txn)
    }

    fn abort(&mut self, txn: TxnId) -> Result<()> {
        self.run("ROLLBACK PREPARED", txn)
    }

    fn in_doubt(&mut self) -> Result<Vec<TxnId>> {
        self.client = None;
        let client = self.client.insert(self.config.connect(NoTls)?);
        client.batch_execute("SET lock_timeout = '5s'")?;
        // The session of a killed coordinator may still be executing `PREPARE TRANSACTION`. That session holds this lock until it ends.
        client
            .execute("SELECT pg_advisory_lock(hashtext($1))", &[&self.prefix])
            .context("waiting for the session of an earlier coordinator to end")?;
        let rows =
            client.query("SELECT gid FROM pg_prepared_xacts WHERE database = current_database()", &[])?;
        let own = rows.iter().filter_map(|row| row.get::<_, &str>(0).strip_prefix(&self.prefix));
        Ok(own.filter_map(TxnId::from_name).collect())
    }
}
