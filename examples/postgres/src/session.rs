//! A blocking connection to PostgreSQL, on which every call has a timeout.
//!
//! A frozen server enforces no `statement_timeout`, and its kernel still answers TCP. So the client must keep
//! the time, which only the asynchronous driver can do.
use std::time::Duration;

use anyhow::{Context, Result};
use tokio::runtime::{Builder, Runtime};
use tokio_postgres::{Client, Config, Error, NoTls, Row, types::ToSql};

pub struct Session {
    client: Client,
    /// The runtime owns the socket, so dropping a session closes it without waiting for the server.
    runtime: Runtime,
    timeout: Duration,
}

impl Session {
    pub fn connect(config: &Config, timeout: Duration) -> Result<Session> {
        let runtime = Builder::new_current_thread().enable_all().build()?;
        let (client, connection) = wait(&runtime, timeout, config.connect(NoTls))?;
        runtime.spawn(connection);
        let session = Session { client, runtime, timeout };

        // A wait for a lock ends first, so that it is a refusal. The other limits free the locks of a client
        // that has frozen or vanished.
        let timeout_ms = timeout.as_millis();
        session.execute(&format!(
            "SET lock_timeout = {}; SET statement_timeout = {timeout_ms}; \
             SET idle_in_transaction_session_timeout = {timeout_ms}; \
             SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 2",
            timeout_ms / 2
        ))?;
        Ok(session)
    }

    pub fn execute(&self, sql: &str) -> Result<()> {
        wait(&self.runtime, self.timeout, self.client.batch_execute(sql)).context(sql.to_owned())
    }

    pub fn query(&self, sql: &str, parameters: &[&(dyn ToSql + Sync)]) -> Result<Vec<Row>> {
        wait(&self.runtime, self.timeout, self.client.query(sql, parameters))
    }
}

fn wait<T>(runtime: &Runtime, timeout: Duration, call: impl Future<Output = Result<T, Error>>) -> Result<T> {
    let answer = runtime.block_on(async { tokio::time::timeout(timeout, call).await }).ok();
    Ok(answer
        .with_context(|| format!("no answer within {timeout:?}; check the server, or raise --timeout"))??)
}
