//! The format of `teaching/giveaways.toml`, which lists the code that solves a lab although the lab is not
//! cut from it.
use std::collections::BTreeMap;

use serde::Deserialize;

use crate::{
    Checkout, Error, Lab, Result,
    checkout::Files,
    source::{self, Function, as_body, spliced},
};

pub(crate) const FILE: &str = "teaching/giveaways.toml";

#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(crate) struct Giveaways {
    emptied: Vec<String>,
    solved_by: BTreeMap<String, Vec<String>>,
    #[serde(rename = "blank")]
    blanks: Vec<Blank>,
}

/// Functions whose bodies no project gets.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Blank {
    path: String,
    #[serde(default)]
    functions: Vec<String>,
    by: Option<String>,
}

impl Giveaways {
    pub(crate) fn read(checkout: &Checkout) -> Result<Giveaways> {
        toml::from_str(&checkout.read(FILE)?).map_err(|error| Error::Usage(format!("{FILE}: {error}")))
    }

    /// Returns the folders of the checkout that solve this lab.
    pub(crate) fn solved_by(&self, lab: &Lab) -> &[String] {
        self.solved_by.get(&lab.name).map_or(&[], Vec::as_slice)
    }

    /// Returns the empty modules that replace whole files of the library.
    pub(crate) fn empty_modules(&self) -> Files {
        let module = "//! This module is left out, because it would solve a lab.\n";
        self.emptied.iter().map(|path| (path.clone(), module.into())).collect()
    }

    /// Removes the listed bodies from these files, which have their paths in the checkout.
    pub(crate) fn blank(&self, files: &mut Files) -> Result {
        for blank in &self.blanks {
            for (path, text) in files.iter_mut().filter(|(path, _)| blank.covers(path)) {
                *text = blank.applied(text).map_err(|why| Error::Usage(format!("{FILE}: {path}: {why}")))?;
            }
        }
        Ok(())
    }
}

impl Blank {
    fn covers(&self, path: &str) -> bool {
        path.strip_prefix(&self.path).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    }

    fn applied(&self, text: &str) -> std::result::Result<String, String> {
        let find = |name: &String| match name.split_once("::") {
            Some((owner, name)) => source::find(text, name, Some(owner)),
            None => source::find(text, name, None),
        };
        let mut functions: Vec<Function> =
            self.functions.iter().map(find).collect::<std::result::Result<_, _>>()?;
        if functions.is_empty() {
            functions = source::functions(text)?;
            // The compiler needs the body to find the type behind `impl`.
            functions
                .retain(|function| !function.output.as_ref().is_some_and(|output| output.contains("impl ")));
        }
        let body = self.by.as_deref().unwrap_or("panic!(\"this is left out, because it would solve a lab\")");
        Ok(spliced(text, functions.into_iter().map(|it| (it.body, as_body(body, it.indent))).collect()))
    }
}
