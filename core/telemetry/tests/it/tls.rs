//! The span exporter works over HTTPS, with a self-signed server certificate and with a client certificate.
//!
//! The mock collectors speak no TLS, so each test puts a TLS server in front of one. The tests need the
//! `openssl` program.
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
            let (client_stream, _) = listener.accept().await.expect("a client connects");
            let acceptor = acceptor.clone();
            tokio::spawn(async move {
                // A client that does not trust the certificate disconnects.
                let Ok(mut client_stream) = acceptor.accept(client_stream).await else { return };
                let mut collector_stream = TcpStream::connect(collector).await.expect("it listens");
                let _ = copy_bidirectional(&mut client_stream, &mut collector_stream).await;
            });
        }
    })
}

#[test]
fn a_collector_behind_https_gets_the_run_if_its_certificate_is_trusted() {
    let (certificate, key) = certificate("secured");
    let spans = sample_spans();
    let (grpc_log, grpc_address) = grpc_collector(|_| Reply::Accepts);
    let (http_log, http_address) = http_collector(|_| Reply::Accepts);
    for (received, collector, path) in [(grpc_log, grpc_address, ""), (http_log, http_address, "/v1/traces")]
    {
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
fn a_collector_that_requires_a_client_certificate_gets_one() {
    let (certificate, key) = certificate("identity");
    let port =
        std::net::TcpListener::bind("127.0.0.1:0").expect("a port").local_addr().expect("it is bound").port();
    let mut server = Program::new("openssl");
    server.args(["s_server", "-quiet", "-naccept", "1", "-Verify", "1", "-verify_return_error", "-accept"]);
    server.arg(format!("127.0.0.1:{port}")).arg("-CAfile").arg(&certificate).arg("-cert").arg(&certificate);
    // `s_server` prints what it receives and sends what it reads, so the mock collector serves HTTP on these
    // pipes.
    let (decrypted_requests, stdout) = io::pipe().expect("a pipe");
    let (stdin, mut responses) = io::pipe().expect("a pipe");
    let server_process = server.arg("-key").arg(&key).stdin(stdin).stdout(stdout).start();
    drop(server);
    let received = RequestLog::default();
    let request_log = received.clone();
    thread::spawn(move || {
        let mut decrypted_requests = BufReader::new(decrypted_requests);
        while serve_request(&request_log, |_| Reply::Accepts, &mut decrypted_requests, &mut responses) {}
    });

    let text = |path: &Path| Some(path.to_str().expect("a path in text").to_owned());
    let target =
        Target::from_environment(Some(&format!("https://127.0.0.1:{port}/v1/traces")), |name| match name {
            "OTEL_EXPORTER_OTLP_CERTIFICATE" | "OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE" => text(&certificate),
            "OTEL_EXPORTER_OTLP_CLIENT_KEY" => text(&key),
            _ => None,
        });
    let mut target = target.expect("an endpoint");
    // The exporter retries its connection until the server has started.
    target.patience.connect = Duration::from_secs(60);
    target.backoff.first = Duration::from_millis(20);
    let spans = sample_spans();
    let delivery = Exporter::to(&target).and_then(|mut exporter| exporter.deliver(&spans, export_time()));
    drop(server_process);
    assert_eq!(delivery.expect("it accepts").accepted, spans.count() as u64);
    assert!(!received.requests().is_empty());
}
