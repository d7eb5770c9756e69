//! Chooses the files of a crate that its library is compiled from.
//!
//! This reads the text as rustfmt writes it, because a parser of Rust would be one more crate in every build.
//! Tests in any other form stay.
use std::collections::BTreeSet;

use crate::{library::Files, workspace::joined};

/// Keeps `src/` without the program and the tests, the files that it includes, and the build script. Only a
/// build script knows what it reads, so all other folders of its crate count as its inputs.
pub(crate) fn keep_compiled(files: &mut Files, with_script_inputs: bool) {
    let tests: Vec<String> = sources(files).flat_map(|(path, text)| test_modules(path, text)).collect();
    let is_test = |path: &str| {
        tests.iter().filter_map(|it| path.strip_prefix(it)).any(|rest| rest == ".rs" || rest.starts_with('/'))
    };
    files.retain(|path, _| path != "src/main.rs" && !is_test(path));

    let shorter: Files = sources(files)
        .filter_map(|(path, text)| Some((path.to_owned(), before_tests(text)?.into())))
        .collect();
    files.extend(shorter);

    let included: BTreeSet<String> = sources(files).flat_map(|(path, text)| included(path, text)).collect();
    let keeps_folders = with_script_inputs && files.contains_key("build.rs");
    files.retain(|path, _| {
        let is_for_script = path == "build.rs" || (keeps_folders && path.contains('/'));
        path.starts_with("src/") || included.contains(path) || is_for_script
    });
}

/// Returns the paths and texts of the Rust files in `src/`.
fn sources(files: &Files) -> impl Iterator<Item = (&str, &str)> {
    let rust = files.iter().filter(|(path, _)| path.starts_with("src/") && path.ends_with(".rs"));
    rust.filter_map(|(path, bytes)| Some((path.as_str(), str::from_utf8(bytes).ok()?)))
}

/// Returns the path of each `#[cfg(test)] mod name;`, without `.rs`.
fn test_modules(path: &str, text: &str) -> Vec<String> {
    let folder = ["/lib.rs", "/mod.rs", ".rs"].iter().find_map(|end| path.strip_suffix(end)).unwrap_or(path);
    let gated = text.lines().zip(text.lines().skip(1)).filter(|(line, _)| *line == "#[cfg(test)]");
    let names = gated.filter_map(|(_, item)| item.strip_prefix("mod ")?.strip_suffix(';'));
    names.map(|name| format!("{folder}/{name}")).collect()
}

/// Cuts off a module of tests that ends the file. All other lines keep their numbers, so a panic names the
/// same line as in a checkout.
fn before_tests(text: &str) -> Option<&str> {
    let start = text.rfind("\n\n#[cfg(test)]\n").or_else(|| text.rfind("\n\n#[cfg(all(test, "))?;
    let module = text[start..].trim_start();
    let (_, after) = module.split_once("\n}")?;
    (module.lines().nth(1)?.ends_with("mod tests {") && after == "\n").then(|| &text[..=start])
}

/// Returns the files that the text includes, apart from those that only doctests read.
fn included(path: &str, text: &str) -> Vec<String> {
    let calls =
        ["include!(", "include_str!(", "include_bytes!("].into_iter().flat_map(|it| text.match_indices(it));
    calls
        .filter(|(at, _)| !text[..*at].ends_with("#[cfg(doctest)]\n#[doc = "))
        .filter_map(|(at, call)| text[at + call.len()..].trim_start().strip_prefix('"')?.split('"').next())
        .filter_map(|file| joined(path, &format!("../{file}")))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn kept(library: &str, others: &str, with_script_inputs: bool) -> String {
        let mut files: Files = others.split(' ').map(|path| (path.into(), Vec::new())).collect();
        files.insert("src/lib.rs".into(), library.into());
        keep_compiled(&mut files, with_script_inputs);
        files.into_keys().filter(|path| path != "src/lib.rs").collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn a_file_outside_of_src_stays_only_if_the_library_includes_it() {
        for (library, expected) in [
            ("", ""),
            ("#![doc = include_str!(\"../README.md\")]", "README.md"),
            ("#[cfg(doctest)]\n#[doc = include_str!(\"../README.md\")]", ""),
            ("include_bytes!(\n    \"../data/a\"\n)", "data/a"),
        ] {
            assert_eq!(kept(library, "README.md data/a data/b src/main.rs", true), expected, "{library}");
        }
    }

    #[test]
    fn a_build_script_gets_its_folders_if_it_needs_them() {
        assert_eq!(kept("", "README.md build.rs data/a", true), "build.rs data/a");
        assert_eq!(kept("", "README.md build.rs data/a", false), "build.rs");
    }

    #[test]
    fn the_files_of_a_test_module_are_left_out() {
        let library = "#[cfg(test)]\nmod law;\nmod laws;\n";
        assert_eq!(kept(library, "src/law.rs src/law/more.rs src/laws.rs", true), "src/laws.rs");
    }

    #[test]
    fn tests_are_cut_off_only_if_nothing_else_goes_with_them() {
        let tests = "#[cfg(test)]\nmod tests {\n    fn t() {\n\n    }\n}\n";
        assert_eq!(before_tests(&format!("fn f() {{}}\n\n{tests}")), Some("fn f() {}\n"));
        assert_eq!(before_tests(&format!("fn f() {{}}\n\n{tests}\nfn g() {{\n}}\n")), None);
        assert_eq!(before_tests(&format!("fn f() {{}}\n\n/// Needs its item.\n{tests}")), None);
    }
}
