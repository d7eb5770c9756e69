//! Adds TLS to a connection, with the library and the trusted certificates of the operating system.
use std::{fs, io, path::Path};

use native_tls::{Certificate, Identity, TlsConnector};
use tokio::net::TcpStream;

use super::{
    client::Stream,
    target::{Protocol, Target},
};

pub(super) async fn handshake(host: &str, tcp: TcpStream, target: &Target) -> io::Result<Box<dyn Stream>> {
    let mut builder = TlsConnector::builder();
    builder.request_alpns(match target.protocol {
        Protocol::Grpc => &["h2"],
        Protocol::Http => &["http/1.1"],
    });
    if let Some(path) = &target.certificates {
        for certificate in
            Certificate::stack_from_pem(&read(path)?).map_err(|error| file_error(path, &error))?
        {
            builder.add_root_certificate(certificate);
        }
    }
    if let Some((certificate, key)) = &target.identity {
        let identity = Identity::from_pkcs8(&read(certificate)?, &read(key)?);
        builder.identity(identity.map_err(|error| {
            let why = format!("{error}; the key must be PKCS #8: use `openssl pkcs8 -topk8 -nocrypt`");
            file_error(key, &why)
        })?);
    }
    let connector = builder.build().map_err(io::Error::other)?;
    let connector = tokio_native_tls::TlsConnector::from(connector);
    Ok(Box::new(connector.connect(host, tcp).await.map_err(io::Error::other)?))
}

fn read(path: &Path) -> io::Result<Vec<u8>> {
    fs::read(path).map_err(|error| file_error(path, &error))
}

fn file_error(path: &Path, why: &dyn std::fmt::Display) -> io::Error {
    io::Error::other(format!("{}: {why}", path.display()))
}
