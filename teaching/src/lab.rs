//! The format of `teaching/courses/NAME/lab.toml`. `teaching/courses/README.md` is the guide.
//!
//! A lab is a copy of an algorithm's code (the *reference*) without the bodies of the functions that the
//! student writes. The rest is the *given* code, and the lab's *judge* checks the result.
use std::collections::BTreeMap;

use serde::Deserialize;

use crate::{Error, Result, spec::SpecTask};

/// The limit for the points of one part.
pub(crate) const MAX_POINTS: u32 = 1000;

/// A lab. Its paths begin at the root of the checkout.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Lab {
    /// The name of its folder.
    #[serde(skip)]
    pub name: String,
    /// Whether the student writes a whole node, in any language.
    #[serde(skip)]
    pub(crate) is_open: bool,
    pub title: String,
    /// Its place in the list of labs.
    pub order: u32,
    /// An estimate of a student's time.
    pub takes: String,
    /// Whether the student writes a whole node in Rust, and not single functions.
    #[serde(default)]
    pub(crate) whole_node: bool,
    /// The TLA+ module that the student writes, if there is one.
    pub(crate) spec: Option<SpecTask>,
    /// Whether each part asks for progress itself, so that none has to need the first.
    #[serde(default)]
    pub(crate) independent_parts: bool,
    /// The folders of the crates that the project gets a copy of.
    #[serde(default)]
    pub(crate) crates: Vec<String>,
    /// Further crates that the student's code and the grader depend on.
    #[serde(default)]
    pub(crate) uses: Vec<String>,
    /// Further `use` paths for the student's file.
    #[serde(default)]
    pub(crate) imports: Vec<String>,
    /// Files from elsewhere that are copied into the grader, or into the solution of an open lab. In the
    /// grader they are modules, whose `mod` lines need `#[rustfmt::skip]`.
    #[serde(default)]
    pub(crate) borrows: Vec<String>,
    /// The concrete type for each type parameter and associated type of the student's functions, as in
    /// `S = "Store"` and `"S::Command" = "Command"`.
    #[serde(default)]
    pub(crate) types: BTreeMap<String, String>,
    #[serde(default, rename = "write")]
    pub(crate) writes: Vec<Write>,
    #[serde(default, rename = "replace")]
    pub(crate) replaces: Vec<Replace>,
    #[serde(default, rename = "edit")]
    pub(crate) edits: Vec<Edit>,
    pub(crate) plant: Option<Plant>,
    /// Whether each project's copy of the library lacks the bodies of this lab's functions. No judge may call
    /// them then.
    #[serde(default)]
    pub(crate) blank_in_library: bool,
    #[serde(rename = "part")]
    pub parts: Vec<Part>,
    #[serde(default, rename = "mistake")]
    pub mistakes: Vec<Mistake>,
}

/// A function that the student writes.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Write {
    pub(crate) file: String,
    pub(crate) function: String,
    /// The type whose method it is, if its name alone is ambiguous.
    pub(crate) of: Option<String>,
    /// Another name for it in the student's file.
    name: Option<String>,
    /// The name that replaces `self` in the student's file.
    pub(crate) receiver: Option<String>,
    /// The doc comment that the student gets.
    pub(crate) task: String,
    /// Parameters that the student's function lacks, each with its value in the reference solution.
    #[serde(default)]
    pub(crate) fixed: BTreeMap<String, String>,
    /// Given code around the call of the student's function, for which `YOURS` stands. It can note events for
    /// the timeline, and the reference then leaves out its own `out.note(…);` statements.
    pub(crate) around: Option<String>,
}

impl Write {
    /// Its name in the student's file.
    pub(crate) fn name(&self) -> &str {
        self.name.as_ref().unwrap_or(&self.function)
    }
}

/// A given function with another body than in the reference, and without its comment.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Replace {
    pub(crate) file: String,
    pub(crate) function: String,
    pub(crate) of: Option<String>,
    pub(crate) by: String,
}

/// A piece of the reference that is replaced. The files of `FAMILY/mutants/` have edits of the same shape.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Edit {
    pub(crate) file: String,
    pub(crate) replace: String,
    pub(crate) by: String,
}

/// Bugs of a file in `FAMILY/mutants/` that the grader can turn on with `plant(Some("BUG"))`. They may change
/// only the bodies of functions.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Plant {
    pub(crate) file: String,
    pub(crate) bugs: Vec<String>,
}

/// A check that earns all of its points or none.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Part {
    /// The name of its function in `judge.rs`.
    pub name: String,
    pub points: u32,
    /// What must hold, with its limits in virtual time or counts. Students read it without the other parts.
    pub holds: String,
    /// The earlier parts that must hold for this one to be checked. The first part is among them, unless the
    /// lab has `independent_parts`.
    #[serde(default)]
    pub needs: Vec<String>,
    /// A question, a pointer, and nearly the answer.
    pub hints: [String; 3],
}

impl Part {
    /// Returns the sentence with which the feedback on a failure quotes the README's table of parts.
    pub(crate) fn requirement(&self) -> String {
        format!("The handout says that this part holds if {}.", self.holds)
    }
}

/// A typical mistake: an edit of the reference's bodies, and the parts that it must lose.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Mistake {
    pub name: String,
    pub(crate) replace: String,
    pub(crate) by: String,
    /// Parts that must fail. The mistake may lose others too.
    pub loses: Vec<String>,
}

impl Lab {
    /// Reads the text of a `lab.toml`.
    ///
    /// # Errors
    /// A line or a name is invalid. The error says which.
    pub fn parse(name: &str, text: &str) -> Result<Lab> {
        let unreadable = |error: toml::de::Error| Error::Lab { lab: name.to_owned(), why: error.to_string() };
        let mut lab = Lab { name: name.to_owned(), ..toml::from_str(text).map_err(unreadable)? };
        let all_need_the_first = lab.all_parts_need_the_first();
        let [first, others @ ..] = &mut lab.parts[..] else { return Err(lab.wrong("there is no [[part]]")) };
        if all_need_the_first {
            for part in others.iter_mut().filter(|part| !part.needs.contains(&first.name)) {
                part.needs.insert(0, first.name.clone());
            }
        }
        lab.flaw().map_or(Ok(()), |why| Err(lab.wrong(why)))?;
        Ok(lab)
    }

    /// Code that does nothing breaks no invariant, and must not get the points for keeping them. Unless a lab
    /// says that each of its parts asks for progress, the later parts therefore count only if the first one
    /// holds.
    pub(crate) fn all_parts_need_the_first(&self) -> bool {
        !self.independent_parts && !self.whole_node
    }

    /// Returns the typical mistakes, and the bug that the student starts with if the lab has one.
    pub(crate) fn all_mistakes(&self) -> impl Iterator<Item = &Mistake> {
        self.mistakes.iter().chain(self.spec.iter().map(|task| &task.bug))
    }

    /// Returns the points of all parts together.
    pub fn points(&self) -> u32 {
        self.parts.iter().map(|part| part.points).sum()
    }

    pub(crate) fn part_names(&self) -> String {
        self.parts.iter().map(|part| part.name.as_str()).collect::<Vec<_>>().join(", ")
    }

    /// Returns the lab with only the parts that have one of these words in their names, or the whole lab if
    /// there are no words. `with_needed` adds the parts that those need.
    pub(crate) fn only(&self, words: &[String], with_needed: bool) -> Result<Lab> {
        let matches_nothing = |word: &&String| !self.parts.iter().any(|part| part.name.contains(*word));
        if let Some(word) = words.iter().find(matches_nothing) {
            return Err(Error::Usage(format!(
                "--part: no part of {} has {word:?} in its name; the parts are {}",
                self.name,
                self.part_names()
            )));
        }
        let mut parts: Vec<Part> = Vec::new();
        // A part needs only earlier ones, so one pass from the end finds all that are needed.
        for part in self.parts.iter().rev() {
            let is_named = words.is_empty() || words.iter().any(|word| part.name.contains(word));
            if is_named || (with_needed && parts.iter().any(|later| later.needs.contains(&part.name))) {
                parts.insert(0, part.clone());
            }
        }
        Ok(Lab { parts, ..self.clone() })
    }

    pub(crate) fn wrong(&self, why: impl Into<String>) -> Error {
        Error::Lab { lab: self.name.clone(), why: why.into() }
    }

    fn flaw(&self) -> Option<String> {
        let is_name = |name: &str, between: char| {
            name.starts_with(|c: char| c.is_ascii_lowercase())
                && name.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == between)
        };
        if !is_name(&self.name, '-') {
            return Some(
                "name the folder like a crate: a lower-case letter, then letters, digits and hyphens".into(),
            );
        }
        let is_among = |parts: &[Part], name: &String| parts.iter().any(|part| part.name == *name);
        for (index, Part { name, needs, points, .. }) in self.parts.iter().enumerate() {
            let earlier = &self.parts[..index];
            if !is_name(name, '_') || is_among(earlier, name) {
                return Some(format!("the part {name:?} needs a unique name that is valid for a function"));
            }
            if *points > MAX_POINTS {
                return Some(format!("give the part {name} at most {MAX_POINTS} points"));
            }
            if let Some(needed) = needs.iter().find(|needed| !is_among(earlier, needed)) {
                return Some(format!("the part {name} needs {needed}, which is not an earlier part"));
            }
        }
        for Mistake { name, loses, .. } in self.all_mistakes() {
            if loses.is_empty() || !loses.iter().all(|lost| is_among(&self.parts, lost)) {
                return Some(format!("`loses` of the mistake {name:?} must list parts of this lab"));
            }
        }
        let mut names = self.writes.iter().map(Write::name).enumerate();
        let (_, twice) =
            names.find(|(index, name)| self.writes[..*index].iter().any(|it| it.name() == *name))?;
        Some(format!("two functions are called {twice}: give one of them another `name`"))
    }
}
