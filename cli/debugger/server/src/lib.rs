//! Serves the debugger to a browser on this machine, for `synod play`, `synod learn` and a lab's
//! `cargo lab play`. It has no stable interface.
//!
//! Internal to Synod: what the manual does not show may change in any release.
use std::{
    hash::{BuildHasher, RandomState},
    io::{self, Read, Write},
};

use synod_cli_debugger::{Answer, Session, Tabs};
use tiny_http::{HTTPVersion, Header, Method, Request, Response};

/// The size limit of a request's commands, in bytes.
const MAX_BODY: u64 = 1 << 20;

/// A bookmark keeps the secret of the start at which it was made.
const OTHER_SECRET: &str = "\
This address is not the one that Synod printed. If it is a bookmark, it is from an earlier start.

Each start puts a new secret into the address, so that nobody else on this machine can use the pages.
Open the address that the terminal shows now. To get back to a bookmarked page, replace the 32 letters
and digits in the bookmark with those of that address.
";

const OTHER_HOST: &str = "use the address that Synod printed, and forward it with the same port";

#[derive(Clone, Copy, Debug)]
pub struct Asked<'a> {
    /// The path below the server's URL.
    pub path: &'a str,
    /// What follows the `?`, if anything.
    pub query: &'a str,
    /// Only a POST has a body.
    pub body: Option<&'a str>,
}

pub type Site<'a> = dyn FnMut(Asked<'_>) -> Answer + 'a;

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

    /// Gives each tab a copy of this session, until the process ends.
    pub fn serve(&self, start: Session) {
        let mut tabs = Tabs::starting_with(start);
        self.serve_with(&mut |asked| tabs.answer_alone(asked.path, asked.body));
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
        if !is_ours {
            return Answer::refused(403, OTHER_HOST);
        }

        let url = request.url().to_owned();
        let Some(below) = url.strip_prefix(&format!("/{}/", self.token)) else {
            return Answer::refused(403, OTHER_SECRET);
        };
        let (path, query) = below.split_once('?').unwrap_or((below, ""));

        match request.method() {
            Method::Get => site(Asked { path, query, body: None }),
            Method::Post => {
                let mut order = String::new();
                match request.as_reader().take(MAX_BODY).read_to_string(&mut order) {
                    Ok(_) => site(Asked { path, query, body: Some(&order) }),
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
