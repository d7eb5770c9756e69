//! Your node. `synod.rs` answers `init`, and lists what else it can do.
mod synod;

use synod::Input;

fn main() {
    synod::run(|io, input| match input {
        Input::Init(records) => eprintln!("{} starts with {} records", io.id, records.len()),
        Input::Message(message) => io.reply_error(&message, 10, "not supported"),
        Input::Timer(name) => eprintln!("the timer {name} expired"),
    });
}
