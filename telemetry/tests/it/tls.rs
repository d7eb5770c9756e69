//! Exports over HTTPS to a collector with a self-signed certificate.
//!
//! `grpc_collector` and `http_collector` start plain mock collectors, and `serve_request` serves one HTTP request on any streams.
use std::{
    fs,
    io::{self, BufReader},
    net::SocketAddr,
    path::{Path, PathBuf},
    thread,
    time::Duration,
};

use native_tls::{Identity, TlsAcceptor};
use synod_telemetry::live::{ExportError, Exporter, Target};
use synod_tests_child::Program;
use tokio::{io::copy_bidirectional, net::TcpStream};

use crate::{
    collectors::{Reply, RequestLog, grpc_collector, http_collector, serve, serve_request},
    live::{export_time, sample_spans},
};

/// Creates a certificate for this machine, and its key, in a folder of this test's own.
fn certificate(test: &str) -> (PathBuf, PathBuf) {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(test);
    fs::create_dir_all(&folder).expect("a folder can be made");
    let certificate = folder.join("certificate.pem");
    let key = folder.join("key.pem");
    let mut openssl = Program::new("openssl");
    openssl.args("req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=localhost".split(' '));
    openssl.args(["-addext", "subjectAltName=IP:127.0.0.1"]).arg("-keyout").arg(&key).arg("-out");
    let made = openssl.arg(&certificate).output();
    assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
    (certificate, key)
}

/// Starts a proxy that terminates TLS.
fn tls_proxy(collector: SocketAddr, certificate: &Path, key: &Path) -> SocketAddr {
    let read = |path: &Path| fs::read(path).expect("it was written");
    let identity = Identity::from_pkcs8(&read(certificate), &read(key)).expect("they belong together");
    let acceptor = tokio_native_tls::TlsAcceptor::from(TlsAcceptor::new(identity).expect("an acceptor"));
    serve(async move |incoming| {
        let listener = incoming.into_inner();
        loop {
            let (outside, _) = listener.accept().await.expect("a client connects");
            let acceptor = acceptor.clone();
            tokio::spawn(async move {
                // A client that does not trust the certificate disconnects.
                let Ok(mut outside) = acceptor.accept(outside).await else { return };
                let mut inside = TcpStream::connect(collector).await.expect("it listens");
                let _ = copy_bidirectional(&mut outside, &mut inside).await;
            });
        }
    })
}

#[test]
fn a_collector_behind_https_gets_the_run_if_its_certificate_is_trusted() {
    let (certificate, key) = certificate("secured");
    let spans = sample_spans();
    let (grpc, at_grpc) = grpc_collector(|_| Reply::Accepts);
    let (http, at_http) = http_collector(|_| Reply::Accepts);
    for (received, collector, path) in [(grpc, at_grpc, ""), (http, at_http, "/v1/traces")] {
        let endpoint = format!("https://{}{path}", tls_proxy(collector, &certificate, &key));
        let error = Exporter::connect(&endpoint).expect_err("nobody knows the certificate");
        assert!(matches!(error, ExportError::Unreachable { .. }), "{error:?}");
        assert!(error.to_string().contains("certificate"), "{error}");

        let trusted = certificate.to_str().expect("a path in text");
        let target = Target::from_environment(Some(&endpoint), |name| {
            (name == "OTEL_EXPORTER_OTLP_CERTIFICATE").then(|| trusted.to_owned())
        });
        let mut exporter = Exporter::to(&target.expect("an endpoint")).expect("it is trusted");
        let delivery = exporter.deliver(&spans, export_time()).expect("it accepts");
        assert_eq!(delivery.accepted, spans.count() as u64);
        assert!(!received.requests().is_empty());
    }
}

/// OpenSSL's own server refuses a client without a trusted certificate.
#[test]
fn a_collector_that_asks_who_is_there_is_shown_a_certificate() {
    let (certificate, key) = certificate("identity");
    let port =
        std::net::TcpListener::bind("127.0.0.1:0").expect("a port").local_addr().expect("it is bound").port();
    let mut server = Program::new("openssl");
    server.args(["s_server", "-quiet", "-naccept", "1", "-Verify", "1", "-verify_return_error", "-accept"]);
    server.arg(format!("127.0.0.1:{port}")).arg("-CAfile").arg(&certificate).arg("-cert").arg(&certificate);
    let (asks, stdout) = io::pipe().expect("a pipe");
    let (stdin, mut answers) = io::pipe().expect("a pipe");
    let running = server.arg("-key").arg(&key).stdin(stdin).stdout(stdout).start();
    drop(server);
    let received = RequestLog::default();
    let request_log = received.clone();
    thread::spawn(move || {
        let mut asks = BufReader::new(asks);
        while serve_request(&request_log, |_| Reply::Accepts, &mut asks, &mut answers) {}
    });

    let text = |path: &Path| Some(path.to_str().expect("a path in text").to_owned());
    let target =
        Target::from_environment(Some(&format!("https://127.0.0.1:{port}/v1/traces")), |name| match name {
            "OTEL_EXPORTER_OTLP_CERTIFICATE" | "OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE" => text(&certificate),
            "OTEL_EXPORTER_OTLP_CLIENT_KEY" => text(&key),
            _ => None,
        });
    let mut target = target.expect("an endpoint");
    // The server takes its time to start.
    target.patience.connect = Duration::from_secs(60);
    target.backoff.first = Duration::from_millis(20);
    let spans = sample_spans();
    let delivery = Exporter::to(&target).and_then(|mut exporter| exporter.deliver(&spans, export_time()));
    drop(running);
    assert_eq!(delivery.expect("it accepts").accepted, spans.count() as u64);
    assert!(!received.requests().is_empty());
}
