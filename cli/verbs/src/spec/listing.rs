//! Prints the results of a folder's models.
//!
//! An edit of a spec changes the counts of most models, and may break a property in only one. So the results
//! for an edited spec are held back until a violation has been printed, or until the end.
use std::time::{Duration, Instant};

use synod_tla::{Model, Report, SpecDir, Verdict};

use super::{
    SpecArgs,
    actions::{self, Label},
    check::{Checked, explain, format_counterexample},
    verdicts,
};
use crate::exit::Exit;

const BETWEEN_PROGRESS: Duration = Duration::from_secs(10);

pub(super) struct Listing<'a> {
    args: &'a SpecArgs,
    specs: &'a SpecDir,
    models: usize,
    /// The width of the column of names.
    width: usize,
    is_edited: bool,
    /// The first property that the edit has broken, with its model. Only this counterexample is printed.
    violation: Option<String>,
    held_back: Vec<(Checked<'a>, Duration)>,
    last_progress: Instant,
    /// A mistake in a module gives the same error in each of its models, which is printed once.
    errors: Vec<String>,
}

impl<'a> Listing<'a> {
    pub(super) fn new(args: &'a SpecArgs, specs: &'a SpecDir, models: &[&Model], is_edited: bool) -> Self {
        Listing {
            args,
            specs,
            models: models.len(),
            width: models.iter().map(|model| model.cfg.len()).max().unwrap_or_default(),
            is_edited,
            violation: None,
            held_back: Vec::new(),
            last_progress: Instant::now(),
            errors: Vec::new(),
        }
    }

    pub(super) fn add(&mut self, checked: Checked<'a>, took: Duration) {
        let report = match &checked.report {
            Ok(report) if self.is_edited && self.violation.is_none() => report,
            _ => return self.print(&checked, took),
        };

        let (None, Verdict::Violated(violation)) = (&checked.model.breaks, &report.outcome.verdict) else {
            self.held_back.push((checked, took));
            if self.last_progress.elapsed() > BETWEEN_PROGRESS {
                eprintln!("progress: no violation in {} of {} models", self.held_back.len(), self.models);
                self.last_progress = Instant::now();
            }
            return;
        };

        self.print(&checked, took);
        self.violation = Some(format!("{violation} in {}", checked.model.cfg));
        if self.models > 1 && !self.shows_details() {
            println!("\nThe other models follow. --cfg NAME prints the counterexample of one.");
        }
        self.print_held_back();
    }

    /// Ends the list. A long one repeats its violation, which has scrolled away by then.
    pub(super) fn finish(&mut self) {
        self.print_held_back();
        if let Some(violation) = &self.violation
            && !self.shows_details()
            && self.models > 1
        {
            println!("\nVIOLATED: {violation}; its counterexample is at the top");
        }
    }

    fn print_held_back(&mut self) {
        for (checked, took) in std::mem::take(&mut self.held_back) {
            self.print(&checked, took);
        }
    }

    fn shows_details(&self) -> bool {
        self.violation.is_none() || self.args.counterexample || !self.args.cfg.is_empty()
    }

    fn print(&mut self, checked: &Checked<'_>, took: Duration) {
        match &checked.report {
            Ok(report) => self.print_report(checked, report, took),
            Err(error) if self.errors.contains(&error.to_string()) => {}
            Err(error) => {
                explain(error, &checked.known);
                self.errors.push(error.to_string());
            }
        }
    }

    fn print_report(&self, checked: &Checked<'_>, report: &Report, took: Duration) {
        let Listing { args, specs, width, .. } = self;
        verdicts::print_remarks(report);
        println!(
            "{:width$}  {}  ({:.1} s)",
            checked.model.cfg,
            checked.line(&report.outcome),
            took.as_secs_f32()
        );
        if !self.shows_details() {
            return;
        }

        if let Verdict::Violated(violation) = &report.outcome.verdict
            && (args.counterexample || checked.exit() != Exit::Holds)
        {
            let labels = actions::of_algorithm(specs, checked.model, report);
            let labels: Vec<_> = labels.into_iter().map(Label::abridged).collect();
            print!("{}", format_counterexample(&violation.story, &labels, report.repeats_from));
        }
        // A list of all of Synod's models stays at one line for each.
        if !args.cfg.is_empty() || !specs.is_built_in(&checked.model.cfg) {
            verdicts::print_with_actions(report);
        }
    }
}
