//! Exports the debugger to a web page. The page writes a request where [`reserve`] says, calls [`answer`],
//! and reads the [`body`].
use std::cell::RefCell;

use synod_cli_debugger::{Answer, Session};
use synod_lab::{ALGORITHMS, Subject};

/// The algorithms of this module, without the functions for sweeps, shrinking and model checks. The linker
/// drops what only those would call.
static SUBJECTS: [Subject; ALGORITHMS.len()] = {
    let (mut all, mut index) = ([ALGORITHMS[0].subject; ALGORITHMS.len()], 0);
    while index < all.len() {
        all[index] = Subject {
            shrink_untimed_runs: |_| unreachable!(),
            simulate: |_, _| unreachable!(),
            measure_run: |_, _, _| unreachable!(),
            record_deviations: |_, _| unreachable!(),
            shrink_timed_run: |_, _| unreachable!(),
            shrink_actions: |_| unreachable!(),
            replay: |_, _| unreachable!(),
            timed_run: |_, _| unreachable!(),
            untimed_runs: |_, _| unreachable!(),
            ..ALGORITHMS[index].subject
        };
        index += 1;
    }
    all
};

thread_local! {
    static REQUEST: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
    static BODY: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
    static SESSION: RefCell<Option<Session>> = const { RefCell::new(None) };
}

#[unsafe(no_mangle)]
pub extern "C" fn reserve(length: usize) -> *mut u8 {
    REQUEST.set(vec![0; length]);
    REQUEST.with_borrow_mut(|request| request.as_mut_ptr())
}

/// Answers the request, and returns the HTTP status. The request's first line is a path, and the others are
/// its body.
#[unsafe(no_mangle)]
pub extern "C" fn answer() -> u16 {
    let request = String::from_utf8_lossy(&REQUEST.take()).into_owned();
    let (path, lines) = request.split_once('\n').unwrap_or((&request, ""));
    let answer = SESSION.with_borrow_mut(|session| match (path, session) {
        ("open", session) => match open(lines) {
            Ok(opened) => session.insert(opened).get("state"),
            Err(why) => Answer::refused(400, &why),
        },
        ("do", Some(session)) => session.order(lines),
        (_, Some(session)) => session.get(path),
        (_, None) => Answer::refused(400, "no session is open"),
    });
    BODY.set(answer.body);
    answer.status
}

#[unsafe(no_mangle)]
pub extern "C" fn body() -> *const u8 {
    BODY.with_borrow(|body| body.as_ptr())
}

#[unsafe(no_mangle)]
pub extern "C" fn body_length() -> usize {
    BODY.with_borrow(Vec::len)
}

fn open(lines: &str) -> Result<Session, String> {
    let session =
        synod_cli_debugger::open(lines, |name| SUBJECTS.iter().find(|subject| subject.name == name));
    // A panic cannot be caught here, so the page reads its message after the module has stopped. This hook
    // replaces the simulator's, which the first session has installed.
    std::panic::set_hook(Box::new(|panic| BODY.set(panic.to_string().into_bytes())));
    session
}
