//! Loads and checks the certificates for mutual TLS, and builds the endpoints that use them.
//!
//! Both ends of a connection present a certificate that the cluster's authority has signed. A node's
//! certificate must also name that node.
use std::{
    fs,
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use hyper_timeout::TimeoutConnector;
use hyper_util::client::legacy::connect::HttpConnector;
use synod_protocol::NodeId;
use tokio_rustls::{
    TlsAcceptor,
    rustls::{
        self, CertificateError, RootCertStore, ServerConfig,
        client::WebPkiServerVerifier,
        pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime, pem::PemObject},
        server::{WebPkiClientVerifier, danger::ClientCertVerifier},
    },
};
use tonic::transport::{Channel, ClientTlsConfig, Endpoint, Identity};

use crate::{
    Config, Error,
    certs::{CLIENT, OPERATOR},
    error::with_causes,
};

mod revoked;
pub(crate) use revoked::Revoked;
use revoked::ServerVerifier;

/// A peer that answers no ping within this time counts as unreachable. TCP alone would need minutes to notice
/// a cut cable.
pub(crate) const PING_TIMEOUT: Duration = Duration::from_secs(2);
/// On a connection for calls, a ping waits behind the requests. So it gets as long as a call does.
const CALL_PING_TIMEOUT: Duration = Duration::from_secs(10);

/// The certificate of this process, and the authority that it trusts. It has no `Debug`, because it has a
/// key.
#[derive(Clone)]
pub(crate) struct Tls {
    client: ClientTlsConfig,
    server_verifier: Arc<WebPkiServerVerifier>,
    pub(crate) revoked: Revoked,
    pub(crate) acceptor: TlsAcceptor,
    certificate: CertificateDer<'static>,
    pub(crate) validities: Vec<Validity>,
    /// The files that this was made of, each with its content.
    files: Arc<[(PathBuf, Vec<u8>)]>,
}

/// The time in which a file's certificate is valid. Of several certificates, the one that expires first
/// counts.
#[derive(Clone)]
pub(crate) struct Validity {
    /// `node` or `authority`.
    pub(crate) holder: &'static str,
    pub(crate) path: PathBuf,
    pub(crate) begins: SystemTime,
    pub(crate) ends: SystemTime,
}

impl Validity {
    /// Reads the validity period without a second X.509 parser. rustls exposes the dates only in its errors:
    /// verifying a certificate in the far future reveals `not_after`, and verifying it in 1970 reveals
    /// `not_before`.
    fn of(
        holder: &'static str,
        path: &Path,
        certificates: &[CertificateDer<'_>],
        verifier: &dyn ClientCertVerifier,
    ) -> Option<Validity> {
        let violated_date = |certificate: &CertificateDer<'_>, seconds| {
            let time = UnixTime::since_unix_epoch(Duration::from_secs(seconds));
            match verifier.verify_client_cert(certificate, &[], time) {
                Err(rustls::Error::InvalidCertificate(
                    CertificateError::ExpiredContext { not_after: limit, .. }
                    | CertificateError::NotValidYetContext { not_before: limit, .. },
                )) => UNIX_EPOCH.checked_add(Duration::from_secs(limit.as_secs())),
                _ => None,
            }
        };
        let times =
            certificates.iter().filter_map(|it| Some((violated_date(it, u64::MAX)?, violated_date(it, 0))));
        let (ends, begins) = times.min()?;
        Some(Validity { holder, path: path.to_owned(), begins: begins.unwrap_or(UNIX_EPOCH), ends })
    }
}

impl Tls {
    /// Reads `ca.pem`, `NAME.pem`, `NAME.key` and any `revoked.pem`, and checks them as a peer would. `None`:
    /// the cluster speaks plaintext.
    fn read(config: &Config, name: &str) -> Result<Option<Tls>, Error> {
        let Some(folder) = &config.certs else { return Ok(None) };
        let paths = ["ca.pem", &format!("{name}.pem"), &format!("{name}.key")].map(|it| folder.join(it));
        let [ca_path, own_path, key_path] = &paths;
        let read = |path| fs::read(path).map_err(|error| file_error(path, &error.to_string()));
        let ca = read(ca_path)?;
        let own = read(own_path)?;
        let key = read(key_path)?;
        let revoked = Revoked::read(folder)?;

        let authorities = certificates(ca_path, &ca)?;
        let verifier = verifier(&authorities).map_err(|why| file_error(ca_path, &why))?;
        let chain = certificates(own_path, &own)?;
        let verified = verifier.verify_client_cert(&chain[0], &chain[1..], UnixTime::now());
        verified.map_err(|error| file_error(own_path, &describe_error(&error)))?;
        if revoked.contains(&chain[0]) {
            return Err(file_error(own_path, "the certificate is in revoked.pem"));
        }
        let validities = [("node", own_path, &chain), ("authority", ca_path, &authorities)]
            .into_iter()
            .filter_map(|(holder, path, certificates)| Validity::of(holder, path, certificates, &*verifier))
            .collect();

        // The parser's error could quote the key.
        let private =
            PrivateKeyDer::from_pem_slice(&key).map_err(|_| file_error(key_path, "it has no private key"))?;
        let server = ServerConfig::builder_with_provider(provider()).with_safe_default_protocol_versions();
        let server = server
            .and_then(|it| it.with_client_cert_verifier(verifier).with_single_cert(chain.clone(), private));
        let mut server = server
            .map_err(|error| file_error(key_path, &format!("it is not the certificate's key ({error})")))?;
        server.alpn_protocols = vec![b"h2".to_vec()];
        let client = ClientTlsConfig::new().identity(Identity::from_pem(&own, &key));
        let server_verifier =
            WebPkiServerVerifier::builder_with_provider(roots(&authorities), provider()).build();
        let server_verifier = server_verifier.map_err(|why| file_error(ca_path, &why.to_string()))?;
        let files = paths.into_iter().zip([ca, own, key]).collect();
        Ok(Some(Tls {
            client,
            server_verifier,
            revoked,
            acceptor: Arc::new(server).into(),
            certificate: chain[0].clone(),
            validities,
            files,
        }))
    }

    /// Says whether the files are still as they were read.
    pub(crate) fn matches_files(&self) -> bool {
        self.files.iter().all(|(path, content)| fs::read(path).is_ok_and(|now| now == *content))
    }

    /// Reads an operator's certificate if this machine has one, and otherwise a client's.
    pub(crate) fn of_client(config: &Config) -> Result<Option<Tls>, Error> {
        let has_key = |folder: &PathBuf| folder.join(OPERATOR).with_extension("key").exists();
        Tls::read(config, if config.certs.as_ref().is_some_and(has_key) { OPERATOR } else { CLIENT })
    }

    /// Reads the files as [`Tls::read`] does, for a node, whose certificate must have its name.
    pub(crate) fn of_node(config: &Config, id: NodeId) -> Result<Option<Tls>, Error> {
        let tls = Tls::read(config, &id.to_string())?;
        let name = config.certified_name(id);
        match (&tls, &config.certs) {
            (Some(tls), Some(folder)) if !is_valid_for(&tls.certificate, &name) => Err(file_error(
                &folder.join(format!("{id}.pem")),
                &format!("the certificate is not for {name}"),
            )),
            _ => Ok(tls),
        }
    }
}

#[allow(
    deprecated,
    reason = "the other provider has post-quantum key exchange, and takes minutes more to build"
)]
fn provider() -> Arc<rustls::crypto::CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}

fn roots(authorities: &[CertificateDer<'static>]) -> Arc<RootCertStore> {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(authorities.to_vec());
    roots.into()
}

fn verifier(authorities: &[CertificateDer<'static>]) -> Result<Arc<dyn ClientCertVerifier>, String> {
    WebPkiClientVerifier::builder_with_provider(roots(authorities), provider())
        .build()
        .map_err(|it| it.to_string())
}

/// Checks a certificate as a peer with this `ca.pem` would at that time.
pub(crate) fn verify(ca: &Path, certificate: &CertificateDer<'_>, at: SystemTime) -> Result<(), String> {
    let authorities = CertificateDer::pem_file_iter(ca).and_then(Iterator::collect::<Result<Vec<_>, _>>);
    let at = UnixTime::since_unix_epoch(at.duration_since(UNIX_EPOCH).unwrap_or_default());
    let verifier = verifier(&authorities.map_err(|error| error.to_string())?)?;
    verifier.verify_client_cert(certificate, &[], at).map(drop).map_err(|error| error.to_string())
}

/// Returns the endpoint of a node at an address. With TLS, the server there must present that node's
/// certificate.
pub(crate) fn endpoint(
    config: &Config,
    tls: Option<&Tls>,
    id: NodeId,
    address: &str,
) -> Result<Endpoint, Error> {
    let refused =
        |error: tonic::transport::Error| Error::Setup(format!("{address}: {}", with_causes(&error)));
    let scheme = if tls.is_some() { "https" } else { "http" };
    let endpoint = Endpoint::from_shared(format!("{scheme}://{address}")).map_err(refused)?;
    let endpoint = endpoint.connect_timeout(PING_TIMEOUT).http2_keep_alive_interval(PING_TIMEOUT / 2);
    let endpoint = endpoint.keep_alive_timeout(CALL_PING_TIMEOUT);
    let Some(tls) = tls else { return Ok(endpoint) };
    let client = tls.client.clone().domain_name(config.certified_name(id)).timeout(PING_TIMEOUT);
    let verifier = ServerVerifier { usual: tls.server_verifier.clone(), revoked: tls.revoked.clone() };
    endpoint.tls_config_with_verifier(client, Arc::new(verifier)).map_err(refused)
}

/// Opens the connection for a stream of messages. A ping may wait behind a long one for any time, so only
/// silence ends the connection: an idle peer answers pings, and a busy one sends signs of life.
pub(crate) async fn connect_to_peer(endpoint: &Endpoint) -> Result<Channel, tonic::transport::Error> {
    const NEVER: Duration = Duration::from_secs(365 * 24 * 3_600);
    let mut tcp = HttpConnector::new();
    tcp.enforce_http(false);
    tcp.set_nodelay(true);

    let mut connector = TimeoutConnector::new(tcp);
    connector.set_read_timeout(Some(PING_TIMEOUT / 2 + PING_TIMEOUT));
    endpoint.clone().keep_alive_timeout(NEVER).connect_with_connector(connector).await
}

pub(crate) fn is_valid_for(certificate: &CertificateDer<'_>, name: &str) -> bool {
    let both = webpki::EndEntityCert::try_from(certificate).ok().zip(ServerName::try_from(name).ok());
    both.is_some_and(|(certificate, name)| certificate.verify_is_valid_for_subject_name(&name).is_ok())
}

/// Says why a certificate or a handshake was refused.
pub(crate) fn describe_error(error: &rustls::Error) -> String {
    use CertificateError::{
        BadSignature, Expired, ExpiredContext, NotValidYet, NotValidYetContext, UnknownIssuer,
    };
    match error {
        rustls::Error::InvalidCertificate(Expired | ExpiredContext { .. }) => "the certificate has expired",
        rustls::Error::InvalidCertificate(NotValidYet | NotValidYetContext { .. }) => {
            "the certificate is not valid yet"
        }
        rustls::Error::InvalidCertificate(UnknownIssuer | BadSignature) => {
            "the certificate is not signed by this cluster's ca.pem"
        }
        rustls::Error::NoCertificatesPresented => "it shows no certificate",
        rustls::Error::InvalidMessage(_) => "it does not speak TLS",
        other => return other.to_string(),
    }
    .to_owned()
}

fn certificates(path: &Path, pem: &[u8]) -> Result<Vec<CertificateDer<'static>>, Error> {
    let all: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem).collect();
    all.ok().filter(|all| !all.is_empty()).ok_or_else(|| file_error(path, "it has no certificate in PEM"))
}

fn file_error(path: &Path, why: &str) -> Error {
    Error::Setup(format!("{}: {why}; `synod certs` makes and renews these files", path.display()))
}
