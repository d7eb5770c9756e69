//! Makes a certificate authority for development, and certificates for the nodes of a cluster, for a client
//! and for an operator.
use std::{
    fs,
    io::Write,
    path::{Path, PathBuf},
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer,
    KeyPair, KeyUsagePurpose,
};

use crate::{Config, Error, config::host, tls};

const DAY: Duration = Duration::from_secs(24 * 3600);

/// The names of the files of a client, and of an operator.
pub(crate) const CLIENT: &str = "client";
pub(crate) const OPERATOR: &str = "admin";

/// Writes `NAME.pem` and `NAME.key` for each node, a client and an operator, valid until `expires`, and returns
/// their folder. An authority that is there already is kept, so that certificates can be renewed node by node.
///
/// # Errors
/// The config names no folder for them, it cannot be written, or its authority is another cluster's.
pub fn write(config: &Config, expires: SystemTime) -> Result<PathBuf, Error> {
    let no_folder =
        || Error::Setup("the config names no folder for them: write `certs = \"certs\"` at its top".into());
    let folder = config.certs.as_ref().ok_or_else(no_folder)?;
    fs::create_dir_all(folder).map_err(Error::file(folder))?;
    let authority = authority(folder, &config.name)?;

    let nodes = config.nodes.iter().map(|node| {
        let names =
            [config.certified_name(node.id)].into_iter().chain(host(&node.address).map(str::to_owned));
        (node.id.to_string(), names.collect())
    });
    let callers = [(CLIENT.to_owned(), Vec::new()), (OPERATOR.to_owned(), vec![config.operator_name()])];
    for (file, names) in nodes.chain(callers) {
        let mut params = params(&format!("{file} of {}", config.name), names, expires)?;
        params.use_authority_key_identifier_extension = true;
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
        if file != CLIENT && file != OPERATOR {
            params.extended_key_usages.push(ExtendedKeyUsagePurpose::ServerAuth);
        }
        let key = KeyPair::generate().map_err(generation_error)?;
        let certificate = params.signed_by(&key, &authority).map_err(generation_error)?;

        // The files of a cluster that works must not be replaced by ones that its nodes refuse.
        tls::verify(&folder.join("ca.pem"), certificate.der(), SystemTime::now().min(expires - DAY / 2)).map_err(|why| {
            Error::Setup(format!(
                "{}: ca.pem would not accept new certificates for {} ({why}). The authority was made for another name, or not by this \
                 command. Give this cluster a `certs` folder of its own",
                folder.display(),
                config.name
            ))
        })?;
        save(folder, &file, &certificate.pem(), &key)?;
    }
    Ok(folder.clone())
}

fn authority(folder: &Path, cluster: &str) -> Result<Issuer<'static, KeyPair>, Error> {
    let mut params =
        params(&format!("Synod development CA of {cluster}"), Vec::new(), SystemTime::now() + 3_650 * DAY)?;
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
    let path = folder.join("ca.key");
    if !folder.join("ca.pem").exists() {
        if path.exists() {
            return Err(Error::Setup(format!(
                "{} has no ca.pem beside it; bring that file back, or move the folder away for a new authority",
                path.display()
            )));
        }
        let key = KeyPair::generate().map_err(generation_error)?;
        save(folder, "ca", &params.self_signed(&key).map_err(generation_error)?.pem(), &key)?;
    }
    let unusable = |why: String| {
        Error::Setup(format!("{}: {why}; for a new authority, move the folder away", path.display()))
    };
    let text = fs::read_to_string(&path).map_err(|error| unusable(error.to_string()))?;
    Ok(Issuer::new(params, KeyPair::from_pem(&text).map_err(|_| unusable("it has no key".into()))?))
}

fn params(subject: &str, names: Vec<String>, expires: SystemTime) -> Result<CertificateParams, Error> {
    let date = |moment: SystemTime| {
        rcgen::date_time_ymd(1970, 1, 1) + moment.duration_since(UNIX_EPOCH).unwrap_or_default()
    };
    let mut params = CertificateParams::new(names).map_err(generation_error)?;
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::CommonName, subject);
    // The clock of another machine may be behind.
    params.not_before = date(SystemTime::now().min(expires) - DAY);
    params.not_after = date(expires);
    Ok(params)
}

fn save(folder: &Path, name: &str, certificate: &str, key: &KeyPair) -> Result<(), Error> {
    let path = folder.join(format!("{name}.key"));
    let file = crate::driver::private_file().create(true).truncate(true).open(&path);
    file.and_then(|mut file| file.write_all(key.serialize_pem().as_bytes())).map_err(Error::file(&path))?;
    let path = path.with_extension("pem");
    fs::write(&path, certificate).map_err(Error::file(&path))
}

fn generation_error(error: rcgen::Error) -> Error {
    Error::Setup(format!("a certificate cannot be made: {error}"))
}
