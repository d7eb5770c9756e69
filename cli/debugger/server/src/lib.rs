//! Serves the debugger to a browser on this machine, for `synod play`, `synod learn` and a lab's
//! `cargo lab play`. It has no stable interface.
//!
//! Internal to Synod: what the manual does not show may change in any release.
use std::{
    hash::{BuildHasher, RandomState},
    io::{self, Read, Write},
};

use synod_cli_debugger::{Answer, Session};
use tiny_http::{HTTPVersion, Header, Method, Request, Response};

/// The size limit of a command, in bytes. A command holds one action, which is far shorter.
const MAX_BODY: u64 = 1 << 20;

/// Answers a request, given its path below the server's URL, and its body if it is a POST.
pub type Site<'a> = dyn FnMut(&str, Option<&str>) -> Answer + 'a;

#[allow(missing_debug_implementations, reason = "the token is a secret")]
pub struct Server {
    http: tiny_http::Server,
    address: String,
    token: String,
}

impl Server {
    /// Listens on this port of 127.0.0.1, or on a free one if it is 0.
    ///
    /// # Errors
    /// The port is taken.
    pub fn listen(port: u16) -> io::Result<Server> {
        let http = tiny_http::Server::http(("127.0.0.1", port)).map_err(io::Error::other)?;
        let token = format!("{:016x}{:016x}", RandomState::new().hash_one(1), RandomState::new().hash_one(2));
        Ok(Server { address: http.server_addr().to_string(), http, token })
    }

    /// The URL contains a secret, so that only a user who sees the terminal can send commands.
    pub fn url(&self) -> String {
        format!("http://{}/{}/", self.address, self.token)
    }

    /// Answers the requests for one session until the process ends.
    pub fn serve(&self, session: &mut Session) {
        self.serve_with(&mut |path, body| session.answer(path, body));
    }

    /// Answers requests until the process ends.
    pub fn serve_with(&self, site: &mut Site<'_>) {
        for mut request in self.http.incoming_requests() {
            let answer = self.answer(site, &mut request);
            // The client may have disconnected.
            let _ = respond(request, answer);
        }
    }

    /// Answers only requests that have the token and come from the debugger's own page.
    fn answer(&self, site: &mut Site<'_>, request: &mut Request) -> Answer {
        let header = |name: &'static str| {
            let found = request.headers().iter().find(|header| header.field.equiv(name));
            found.map(|header| header.value.as_str().to_owned())
        };
        let host = header("Host");
        let origin = header("Origin");

        // Another website may make the browser send requests here, even under a host name of its own that
        // leads to this machine. Port forwarding, as in a dev container, turns the address into `localhost`.
        let is_ours = host.is_some_and(|host| {
            host.replacen("localhost:", "127.0.0.1:", 1) == self.address
                && origin.is_none_or(|origin| origin == format!("http://{host}"))
        });
        let path = request.url().split('?').next().unwrap_or_default();
        let path = match path.strip_prefix(&format!("/{}/", self.token)) {
            Some(path) if is_ours => path.to_owned(),
            _ => {
                let remedy = "use the address that the debugger printed, and forward it with the same port";
                return Answer::refused(403, remedy);
            }
        };

        match request.method() {
            Method::Get => site(&path, None),
            Method::Post => {
                let mut order = String::new();
                match request.as_reader().take(MAX_BODY).read_to_string(&mut order) {
                    Ok(_) => site(&path, Some(&order)),
                    Err(error) => Answer::refused(400, &error.to_string()),
                }
            }
            _ => Answer::refused(405, "only GET and POST are supported"),
        }
    }
}

/// Responds in HTTP/1.0, so that the browser closes the connection. tiny_http has a thread for each
/// connection, and starts too few for a burst of them. A chapter's figures would then wait for connections
/// that the browser keeps open.
fn respond(request: Request, answer: Answer) -> io::Result<()> {
    let is_head = *request.method() == Method::Head;
    let mut writer = request.into_writer();
    response(answer).raw_print(&mut writer, HTTPVersion(1, 0), &[], is_head, None)?;
    writer.flush()
}

fn response(Answer { status, kind, body }: Answer) -> Response<io::Cursor<Vec<u8>>> {
    let headers = [
        ("Content-Type", kind),
        ("Cache-Control", "no-store"),
        ("X-Content-Type-Options", "nosniff"),
        ("Referrer-Policy", "no-referrer"),
        ("X-Frame-Options", "SAMEORIGIN"),
    ];
    let response = Response::from_data(body).with_status_code(status);
    headers.into_iter().fold(response, |response, (name, value)| match Header::from_bytes(name, value) {
        Ok(header) => response.with_header(header),
        Err(()) => response,
    })
}
