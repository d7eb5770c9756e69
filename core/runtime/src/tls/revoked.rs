//! `revoked.pem`, the certificates that nodes and clients refuse although the authority has signed them.
//!
//! The file holds the certificates themselves, so that an operator can revoke one without the authority's key.
use std::{fs, io, path::Path, sync::Arc};

use tokio_rustls::rustls::{
    self, CertificateError, DigitallySignedStruct, SignatureScheme,
    client::{
        WebPkiServerVerifier,
        danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
    },
    pki_types::{
        CertificateDer, PrivateKeyDer, ServerName, SubjectPublicKeyInfoDer, UnixTime, pem::PemObject,
    },
};

use super::provider;
use crate::Error;

/// The public keys of those certificates. A certificate's own bytes would not do, because its holder can give
/// it another signature that is valid too.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Revoked(Arc<[SubjectPublicKeyInfoDer<'static>]>);

impl Revoked {
    /// Reads the file in this folder. A missing or empty one revokes nothing.
    pub(crate) fn read(folder: &Path) -> Result<Revoked, Error> {
        let path = &folder.join("revoked.pem");
        let bytes = match fs::read(path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
            read => read.map_err(Error::file(path))?,
        };
        let keys = keys_in(&bytes).ok_or_else(|| {
            let why =
                "a part of it is damaged, or is not in PEM; append whole .pem files to it, and nothing else";
            Error::Setup(format!("{}: {why}", path.display()))
        })?;
        Ok(Revoked(keys.into()))
    }

    pub(crate) fn count(&self) -> usize {
        self.0.len()
    }

    pub(crate) fn contains(&self, certificate: &CertificateDer<'_>) -> bool {
        !self.0.is_empty() && public_key(certificate).is_none_or(|key| self.0.contains(&key))
    }
}

/// Returns the key of each block, or `None` unless all can be read. A block that is skipped would stay valid.
///
/// The file is made by appending, so its parts may differ in their encodings, and lack a final newline. PEM is
/// ASCII, which is what remains of UTF-16 and of byte order marks here.
fn keys_in(bytes: &[u8]) -> Option<Vec<SubjectPublicKeyInfoDer<'static>>> {
    let text: String =
        bytes.iter().filter(|byte| (1..128).contains(*byte)).map(|byte| char::from(*byte)).collect();

    let mut keys = Vec::new();
    for block in text.split("-----BEGIN").skip(1) {
        let lines: Vec<&str> = block.lines().map(str::trim).collect();
        let pem = format!("-----BEGIN {}\n", lines.join("\n"));
        if let Ok(certificate) = CertificateDer::from_pem_slice(pem.as_bytes()) {
            keys.push(public_key(&certificate)?);
        } else {
            let key = PrivateKeyDer::from_pem_slice(pem.as_bytes()).ok()?;
            keys.push(provider().key_provider.load_private_key(key).ok()?.public_key()?.into_owned());
        }
    }

    let is_complete = keys.len() == text.matches("-----END").count();
    (is_complete && keys.is_empty() == text.trim().is_empty()).then_some(keys)
}

fn public_key(certificate: &CertificateDer<'_>) -> Option<SubjectPublicKeyInfoDer<'static>> {
    Some(webpki::EndEntityCert::try_from(certificate).ok()?.subject_public_key_info())
}

/// Checks a node as rustls does, and refuses a revoked one.
#[derive(Debug)]
pub(super) struct ServerVerifier {
    pub(super) usual: Arc<WebPkiServerVerifier>,
    pub(super) revoked: Revoked,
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_appended_file_counts_however_it_was_saved() {
        let [first, second] = [(); 2].map(|()| rcgen::generate_simple_self_signed([]).expect("it is made"));
        let (a, b) = (first.cert.pem(), second.cert.pem());
        let both = [&first, &second].map(|it| public_key(it.cert.der()).expect("it has a key"));

        let utf_16 = format!("\u{feff}{b}").encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>();
        for file in [
            [a.as_bytes(), &utf_16].concat(),
            format!("\u{feff}{a}\u{feff}{b}").into(),
            format!("{}{b}", a.trim_end()).into(),
            format!("{a}# A laptop was lost.\n  {}", b.replace('\n', "\r\n  ")).into(),
            format!("{a}{}", second.signing_key.serialize_pem()).into(),
        ] {
            assert_eq!(keys_in(&file).as_deref(), Some(&both[..]));
        }

        for damaged in [format!("{a}{}", &b[..100]), format!("{a}{}", &b[100..]), "client.pem".into()] {
            assert_eq!(keys_in(damaged.as_bytes()), None);
        }
        assert_eq!(keys_in(b"\n"), Some(Vec::new()));
    }
}
