//! A power failure can leave each state that the README allows, and no other.
use std::{collections::BTreeSet, io};

use synod_storage_crash::{Fault, Folder, SimFolder};

/// Shows each file as its name and the first byte of each sector: `a:12`.
fn describe(folder: &SimFolder) -> String {
    let file = |name: String| {
        let file = folder.open(&name).expect("it opens");
        let bytes = file.read(0..usize::MAX).expect("it can be read");
        assert!(
            bytes.chunks(512).all(|sector| sector.iter().all(|byte| *byte == sector[0])),
            "a sector is atomic"
        );
        format!("{name}:{}", bytes.iter().step_by(512).map(u8::to_string).collect::<String>())
    };
    folder.names().expect("it lists").into_iter().map(file).collect::<Vec<_>>().join(" ")
}

/// Returns the distinct states that 500 random power failures leave.
fn outcomes(folder: &SimFolder) -> Vec<String> {
    Vec::from_iter((0..500).map(|seed| describe(&folder.after_power_failure(seed))).collect::<BTreeSet<_>>())
}

/// Makes a durable file `a` of one sector of ones.
fn with_file() -> io::Result<SimFolder> {
    let folder = SimFolder::default();
    let mut file = folder.open("a")?;
    file.write(0, &[1; 512])?;
    file.sync()?;
    folder.sync()?;
    Ok(folder)
}

#[test]
fn each_sector_and_the_length_keep_any_unsynced_version() -> io::Result<()> {
    let folder = with_file()?;
    let mut file = folder.open("a")?;
    file.write(0, &[2; 1024])?;
    file.write(0, &[3; 512])?;
    assert_eq!(outcomes(&folder), ["a:1", "a:10", "a:12", "a:2", "a:20", "a:22", "a:3", "a:30", "a:32"]);
    file.sync()?;
    assert_eq!(outcomes(&folder), ["a:32"]);
    file.cut(512)?;
    assert_eq!(outcomes(&folder), ["a:3", "a:30", "a:32"]);
    Ok(())
}

#[test]
fn names_need_a_sync_of_the_folder_and_a_rename_is_atomic() -> io::Result<()> {
    let folder = with_file()?;
    let mut file = folder.open("b")?;
    file.write(0, &[2; 512])?;
    file.sync()?;
    assert_eq!(outcomes(&folder), ["a:1", "a:1 b:2"]);
    folder.rename("b", "a")?;
    assert_eq!(outcomes(&folder), ["a:1", "a:1 b:2", "a:2"]);
    folder.sync()?;
    assert_eq!(outcomes(&folder), ["a:2"]);
    folder.remove("a")?;
    assert_eq!(outcomes(&folder), ["", "a:2"]);
    Ok(())
}

#[test]
fn a_renamed_file_keeps_one_of_its_names_when_the_old_one_is_reused() -> io::Result<()> {
    let folder = with_file()?;
    folder.rename("a", "b")?;
    folder.open("a")?;
    assert_eq!(outcomes(&folder), ["a: b:1", "a:1", "b:1"]);
    Ok(())
}

#[test]
fn an_io_error_fails_one_operation_and_a_crash_fails_all() -> io::Result<()> {
    for (fault, later_works) in [(Fault::IoError, true), (Fault::Kill, false), (Fault::PowerFailure, false)] {
        let folder = with_file()?;
        let file = folder.open("a")?;
        folder.inject(fault, 1, 0);
        assert_eq!([(); 3].map(|()| file.read(0..1).is_ok()), [true, false, later_works]);
    }
    Ok(())
}

#[test]
fn a_second_sync_does_not_make_up_for_a_failed_one() -> io::Result<()> {
    let mut found = BTreeSet::new();
    for seed in 0..30 {
        let folder = with_file()?;
        let mut file = folder.open("a")?;
        file.write(0, &[2; 512])?;
        folder.inject(Fault::IoError, 0, seed);
        assert!(file.sync().is_err() && file.sync().is_ok());
        found.insert(format!("{} then {}", describe(&folder), describe(&folder.after_power_failure(seed))));
        // Only a new write makes the sector dirty again.
        file.write(0, &[2; 512])?;
        file.sync()?;
        assert_eq!(outcomes(&folder), ["a:2"]);
    }
    assert_eq!(Vec::from_iter(found), ["a:1 then a:1", "a:2 then a:1", "a:2 then a:2"]);
    Ok(())
}

#[test]
fn a_missing_name_and_a_huge_file_are_refused() -> io::Result<()> {
    let folder = with_file()?;
    assert_eq!(folder.rename("b", "a").map_err(|error| error.kind()), Err(io::ErrorKind::NotFound));
    assert_eq!(
        folder.open("a")?.write(usize::MAX, &[1]).map_err(|error| error.kind()),
        Err(io::ErrorKind::FileTooLarge)
    );
    assert_eq!(describe(&folder), "a:1");
    Ok(())
}
