//! Tests of the ptrace driver. This executable runs the tests, and is also their launcher and the programs
//! that they trace.
//!
//! The driver starts this executable again as its launcher. In that process, `launch_if_asked` sets up
//! tracing and never returns. With `--play ROLE`, the executable acts as one of the small programs that the
//! tests trace.
use synod_lab_programs::traced;

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod cases;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod roles;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod run;

#[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
fn main() {
    traced::launch_if_asked();
    assert_eq!(traced::available(), Err("this is not Linux on x86-64".into()));
}

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
fn main() {
    traced::launch_if_asked();
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    if let [flag, role] = arguments.as_slice()
        && flag == "--play"
    {
        return roles::play(role);
    }
    match traced::available() {
        Err(reason) if reason.ends_with("is not permitted here") => return println!("no test ran: {reason}"),
        available => available.unwrap(),
    }
    // A number is the value of an option such as `--test-threads`, and so does not filter the tests by name.
    let filter =
        arguments.iter().find(|argument| !argument.starts_with('-') && argument.parse::<u32>().is_err());
    let has = |flag: &str| arguments.iter().any(|argument| argument == flag);
    for (index, (name, test)) in cases::ALL.iter().enumerate() {
        // The first test is the quick tier's smoke test. This harness treats the others as Rust's treats
        // ignored tests.
        let is_slow = index > 0;
        if filter.is_some_and(|filter| !name.contains(filter)) || (has("--ignored") && !is_slow) {
            continue;
        }
        if has("--list") {
            println!("{name}: test");
            continue;
        }
        if is_slow && !has("--ignored") && !has("--include-ignored") {
            println!("test {name} ... ignored, slow");
            continue;
        }
        print!("test {name} ... ");
        test();
        println!("ok");
    }
}
