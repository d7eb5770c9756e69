//! Packs the specs into the library, so that a program that checks them needs no checkout.
use std::{env, fmt::Write, fs, path::Path};

fn main() {
    let dir = env::var("CARGO_MANIFEST_DIR").expect("cargo says where the crate is");
    // Cargo watches the whole folder, so that it also notices the specs of a new algorithm.
    println!("cargo:rerun-if-changed={dir}");
    let mut files = Vec::new();
    for folder in fs::read_dir(&dir).expect("the crate's folder can be read") {
        let folder = folder.expect("the crate's folder can be read").path();
        let is_algorithm = folder.is_dir() && !["src", "tests"].iter().any(|other| folder.ends_with(other));
        if is_algorithm {
            files.extend(
                [folder.join("models"), folder].iter().filter(|it| it.is_dir()).flat_map(|it| specs_in(it)),
            );
        }
    }
    files.sort();
    let root = Path::new(&dir);
    let mut list = String::from("&[\n");
    for file in files {
        let file = Path::new(&file);
        let name = file.strip_prefix(root).expect("it lies below the crate").display().to_string();
        // A file is packed under its name, which does not include the subfolder.
        let name = name.replace('\\', "/").replace("/models/", "/");
        writeln!(list, "({name:?}, include_str!({:?})),", file.display().to_string())
            .expect("a string takes it");
    }
    list.push(']');
    let out = env::var("OUT_DIR").expect("cargo says where to write");
    fs::write(Path::new(&out).join("packed.rs"), list).expect("the list can be written");
}

fn specs_in(folder: &Path) -> Vec<String> {
    let files = fs::read_dir(folder).expect("a folder of specs can be read");
    let paths = files.map(|file| file.expect("a folder of specs can be read").path());
    let is_spec = |path: &Path| {
        ["expected.toml", ".harmless.toml", ".tla", ".cfg"]
            .iter()
            .any(|end| path.to_string_lossy().ends_with(end))
    };
    // TLC leaves a module `…_TTrace_…` beside a spec after each violation.
    paths
        .filter(|path| is_spec(path) && !path.to_string_lossy().contains("_TTrace_"))
        // A user's own spec in another encoding must not stop the build.
        .filter(|path| fs::read_to_string(path).is_ok())
        .map(|path| path.display().to_string())
        .collect()
}
