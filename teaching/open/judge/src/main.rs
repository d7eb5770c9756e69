//! The grader as a program of its own, which `synod lab` builds from a checkout:
//! `open-judge LAB PART PROGRAM [ARGUMENT…]`.
use std::{env, process::ExitCode};

fn main() -> ExitCode {
    match synod_teaching_open_judge::judge(env::args_os().skip(1).collect()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(why) => {
            eprintln!("error: {why}");
            ExitCode::from(2)
        }
    }
}
