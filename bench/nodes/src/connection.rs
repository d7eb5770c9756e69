//! An HTTP/2 connection that outlasts an overload, and is opened again if the server closes it.
use std::sync::Arc;

use anyhow::{Context, Result};
use bytes::Bytes;
use h2::client::{Builder, SendRequest};
use tokio::{net::TcpStream, sync::Semaphore, task::JoinHandle};

/// A node takes this many calls on one connection.
pub(crate) const STREAMS: usize = 256;

pub(crate) struct Connection {
    pub(crate) sender: SendRequest<Bytes>,
    /// A call of the open loop waits for a stream here. Inside h2, its `grpc-timeout` would go stale.
    pub(crate) streams: Arc<Semaphore>,
    task: JoinHandle<Result<(), h2::Error>>,
}

impl Connection {
    pub(crate) async fn open(address: &str) -> Result<Connection> {
        let socket =
            TcpStream::connect(address).await.with_context(|| format!("{address} takes no connection"))?;
        socket.set_nodelay(true)?;
        let (sender, connection) = Builder::new()
            // By default, h2 closes the connection when 130 short answers are unread, or came for cancelled
            // calls.
            .data_frame_budget(usize::MAX)
            .handshake(socket)
            .await?;
        Ok(Connection { sender, streams: Arc::new(Semaphore::new(STREAMS)), task: tokio::spawn(connection) })
    }

    pub(crate) async fn open_many(address: &str, count: usize) -> Result<Vec<Connection>> {
        let mut connections = Vec::new();
        for _ in 0..count {
            connections.push(Connection::open(address).await?);
        }
        Ok(connections)
    }

    /// Returns whether the connection had ended.
    pub(crate) async fn reopen_if_closed(&mut self, address: &str) -> Result<bool> {
        let is_closed = self.task.is_finished();
        if is_closed {
            *self = Connection::open(address).await?;
        }
        Ok(is_closed)
    }
}

#[cfg(test)]
mod tests {
    use http::{HeaderMap, Request, Response, Uri};
    use tokio::{net::TcpListener, task::JoinSet};

    use super::*;
    use crate::{call, put};

    type Server = h2::server::Connection<TcpStream, Bytes>;
    type Reply = h2::server::SendResponse<Bytes>;

    const URI: &str = "http://mock/Put";

    fn check(test: impl AsyncFnOnce(TcpListener, Connection) -> Result<()>) -> Result<()> {
        tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
            let listener = TcpListener::bind("127.0.0.1:0").await?;
            let connection = Connection::open(&listener.local_addr()?.to_string()).await?;
            tokio::time::timeout(std::time::Duration::from_secs(60), test(listener, connection)).await?
        })
    }

    async fn accept(listener: &TcpListener) -> Result<Server> {
        Ok(h2::server::handshake(listener.accept().await?.0).await?)
    }

    async fn take_calls(server: &mut Server, count: usize) -> Result<Vec<Reply>> {
        let mut replies = Vec::new();
        for _ in 0..count {
            replies.push(server.accept().await.context("the client has gone")??.1);
        }
        Ok(replies)
    }

    fn answer(mut reply: Reply) -> Result<()> {
        let mut body = reply.send_response(Response::new(()), false)?;
        body.send_data(Bytes::from_static(&[0; 5]), false)?;
        Ok(body.send_trailers(HeaderMap::new())?)
    }

    /// Makes `count` calls, which the server answers all at once, and returns how many succeed.
    async fn answered(connection: &Connection, mut server: Server, count: usize) -> Result<usize> {
        let mut calls = JoinSet::new();
        for sender in vec![connection.sender.clone(); count] {
            calls.spawn(async { call(sender, &Uri::from_static(URI), put(1), None).await });
        }
        take_calls(&mut server, count).await?.into_iter().try_for_each(answer)?;
        tokio::spawn(async move { server.accept().await });
        Ok(calls.join_all().await.iter().flatten().count())
    }

    #[test]
    fn all_streams_may_be_answered_at_once() -> Result<()> {
        check(async |listener, connection| {
            assert_eq!(answered(&connection, accept(&listener).await?, STREAMS).await?, STREAMS);
            Ok(())
        })
    }

    #[test]
    fn answers_to_cancelled_calls_leave_the_connection_open() -> Result<()> {
        check(async |listener, connection| {
            let mut server = accept(&listener).await?;
            for _ in 0..16 {
                let mut calls = Vec::new();
                for mut sender in vec![connection.sender.clone(); STREAMS] {
                    calls.push(sender.send_request(Request::post(URI).body(())?, true)?);
                }
                // The answers and the cancellations cross on the wire.
                take_calls(&mut server, STREAMS).await?.into_iter().try_for_each(answer)?;
                drop(calls);
            }
            assert_eq!(answered(&connection, server, 1).await?, 1);
            Ok(())
        })
    }

    #[test]
    fn a_connection_that_the_server_closes_is_opened_again() -> Result<()> {
        check(async |listener, mut connection| {
            let address = listener.local_addr()?.to_string();
            drop(accept(&listener).await?);
            while !connection.reopen_if_closed(&address).await? {
                tokio::task::yield_now().await;
            }
            assert_eq!(answered(&connection, accept(&listener).await?, 1).await?, 1);
            Ok(())
        })
    }
}
