//! Reads the input as a history, in the format that it looks like and in one that its length picks, and
//! checks it.
#![no_main]
use synod_linearizability::{Format, Options, ReadOptions, Recording, Verdict, check, transactions};

mod text;

libfuzzer_sys::fuzz_target!(|text: &str| {
    drop(Format::unread_columns(text));
    let picked = Format::ALL[text.len() % Format::ALL.len()];
    for options in [ReadOptions::default(), ReadOptions::default().format(picked)] {
        match Recording::read(text, &options) {
            Ok(Recording::Operations(history)) => {
                if let Verdict::NotLinearizable(violation) = check(&history, &Options::default().steps(2_000))
                {
                    drop(format!("{violation:?}"));
                }
                drop(history.to_jsonl());
            }
            Ok(Recording::Transactions(history)) => {
                drop(transactions::check(&history));
                drop(history.to_jsonl());
            }
            Ok(_) => {}
            Err(error) => assert!(!error.to_string().is_empty()),
        }
    }
});
