//! The printing macros of all subcommands, which hide those of the standard library.
//!
//! Any message may quote a user's file, so each is escaped. `anstream` then drops the styles for a pipe.

macro_rules! print {
    ($($text:tt)+) => { anstream::print!("{}", synod_cli_shell::terminal::escape(&format!($($text)+))) };
}

macro_rules! eprint {
    ($($text:tt)+) => { anstream::eprint!("{}", synod_cli_shell::terminal::escape(&format!($($text)+))) };
}

macro_rules! println {
    () => { print!("\n") };
    ($($text:tt)+) => { print!("{}\n", format_args!($($text)+)) };
}

macro_rules! eprintln {
    () => { eprint!("\n") };
    ($($text:tt)+) => { eprint!("{}\n", format_args!($($text)+)) };
}
