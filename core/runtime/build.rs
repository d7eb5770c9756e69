//! Compiles the `.proto` files without protoc, and keeps their descriptions for reflection.
use std::{env, error::Error, fs, path::Path};

use prost::Message;

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo:rerun-if-changed=proto");
    let mut files =
        protox::compile(["synod.proto", "peer.proto", "backup.proto", "health.proto"], ["proto"])?;
    fs::write(Path::new(&env::var("OUT_DIR")?).join("descriptors.bin"), files.encode_to_vec())?;
    let generator = || tonic_prost_build::configure().build_transport(false);
    // Default methods let a user's server keep compiling when a service for clients gets another call.
    let mut for_clients = files.clone();
    for_clients.file.retain(|file| file.name() == "synod.proto");
    files.file.retain(|file| file.name() != "synod.proto");
    // An `Operation` holds this request, and prost derives no `Eq` for a message with a map.
    generator()
        .type_attribute(".synod.v1.EditMembersRequest", "#[derive(Eq)]")
        .generate_default_stubs(true)
        .codec_path("crate::unary_codec::UnaryCodec")
        .compile_fds(for_clients)?;
    Ok(generator().compile_fds(files)?)
}
