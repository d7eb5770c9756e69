//! Points to `--spec` when a file stands in the place of the algorithm.
use std::{ffi::OsStr, path::Path};

use clap::{
    Arg, Command, Error,
    builder::{PossibleValue, TypedValueParser},
    error::ErrorKind,
};

pub(super) const WITH_SPEC: &str =
    "to validate one log against your own spec: synod conform --spec My.tla run.jsonl";

/// Wraps the parser of an algorithm, whose own error would only list the algorithms.
#[derive(Clone)]
pub(super) struct NotAFile<P>(pub(super) P);

impl<P: TypedValueParser> TypedValueParser for NotAFile<P> {
    type Value = P::Value;

    fn parse_ref(&self, command: &Command, arg: Option<&Arg>, value: &OsStr) -> Result<P::Value, Error> {
        let path = Path::new(value);
        self.0.parse_ref(command, arg, value).map_err(|error| {
            if path.extension().is_none() && !path.is_file() {
                return error;
            }
            let text = format!(
                "{} is not an algorithm, and `conform` takes one trace or log\n  {WITH_SPEC}\n",
                path.display()
            );
            Error::raw(ErrorKind::InvalidValue, text)
        })
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        self.0.possible_values()
    }
}
