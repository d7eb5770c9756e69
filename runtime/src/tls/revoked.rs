//! `revoked.pem`, the certificates that nodes and clients refuse although the authority has signed them.
//!
//! The file holds the certificates themselves, so that an operator can revoke one without the authority's key.
use std::{path::Path, sync::Arc};

use tokio_rustls::rustls::{
    self, CertificateError, DigitallySignedStruct, RootCertStore, SignatureScheme,
    client::{
        WebPkiServerVerifier,
        danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
    },
    pki_types::{CertificateDer, ServerName, SubjectPublicKeyInfoDer, UnixTime},
};

use super::{certificates, file_error, provider};
use crate::Error;

/// The public keys of those certificates. A certificate's own bytes would not do, because its holder can give
/// it another signature that is valid too.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Revoked(Arc<[SubjectPublicKeyInfoDer<'static>]>);

impl Revoked {
    pub(super) fn read(path: &Path, pem: &[u8]) -> Result<Revoked, Error> {
        if pem.trim_ascii().is_empty() {
            return Ok(Revoked::default());
        }
        let keys: Option<_> = certificates(path, pem)?.iter().map(public_key).collect();
        keys.map(Revoked).ok_or_else(|| file_error(path, "one of its certificates is damaged"))
    }

    pub(crate) fn contains(&self, certificate: &CertificateDer<'_>) -> bool {
        !self.0.is_empty() && public_key(certificate).is_none_or(|key| self.0.contains(&key))
    }
}

fn public_key(certificate: &CertificateDer<'_>) -> Option<SubjectPublicKeyInfoDer<'static>> {
    Some(webpki::EndEntityCert::try_from(certificate).ok()?.subject_public_key_info())
}

/// Checks a node as rustls does, and refuses a revoked one.
#[derive(Debug)]
pub(super) struct ServerVerifier {
    usual: Arc<WebPkiServerVerifier>,
    revoked: Revoked,
}

impl ServerVerifier {
    pub(super) fn new(roots: Arc<RootCertStore>, revoked: Revoked) -> Result<ServerVerifier, String> {
        let usual = WebPkiServerVerifier::builder_with_provider(roots, provider()).build();
        Ok(ServerVerifier { usual: usual.map_err(|error| error.to_string())?, revoked })
    }
}

impl ServerCertVerifier for ServerVerifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        if self.revoked.contains(certificate) {
            return Err(CertificateError::Revoked.into());
        }
        self.usual.verify_server_cert(certificate, intermediates, name, ocsp_response, now)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.usual.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.usual.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.usual.supported_verify_schemes()
    }
}
