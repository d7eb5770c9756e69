//! A lab in which the student writes a whole node in Rust, with its own state and messages, so that nothing
//! is cut out.
//!
//! The lab's `reference/lib.rs` is the given crate, which the student's file knows as `synod`. The folder
//! `node/` has the file that the student starts from, our solution, and the program that runs the student's
//! node as `synod` runs its own algorithms.
//!
//! `starter.rs` and `solution.rs` both define `Server`, and mistakes edit the latter. The checker's module
//! `shared` is `teaching/whole-node/`, which erases the student's types so that the checker is compiled once.
//! It imports the view, the events and the invariants from `algorithm.rs`. `mutate` leaves such a lab out, so
//! test it with solutions of other designs.
use crate::{Bodies, Checkout, Lab, Result, source::edited};

/// The subfolder of the lab that has these files.
pub(crate) const FOLDER: &str = "node";

/// The folder of the checkout with the code that the judges of these labs share.
pub(crate) const SHARED: &str = "teaching/whole-node";

/// The folder of the program in a project.
pub(crate) const PROGRAM: &str = "given/program";

#[derive(Clone, Debug)]
pub(crate) struct WholeNode {
    starter: String,
    solution: String,
    pub(crate) program: Option<String>,
}

impl WholeNode {
    pub(crate) fn read(checkout: &Checkout, lab: &Lab) -> Result<WholeNode> {
        let read = |name| checkout.read(&format!("teaching/courses/{}/{FOLDER}/{name}.rs", lab.name));
        Ok(WholeNode {
            starter: read("starter")?,
            solution: read("solution")?,
            program: Some(read("program")?),
        })
    }

    pub(crate) fn without_program(&self) -> WholeNode {
        WholeNode { program: None, ..self.clone() }
    }

    /// Returns the text of the student's file, or why a mistake does not fit our solution.
    pub(crate) fn written(&self, bodies: Bodies<'_>) -> std::result::Result<String, String> {
        match bodies {
            Bodies::Todo => Ok(self.starter.clone()),
            Bodies::Empty => {
                let lines = self.starter.split_inclusive('\n');
                Ok(lines.filter(|line| !line.trim_start().starts_with("todo!")).collect())
            }
            Bodies::Reference => Ok(self.solution.clone()),
            Bodies::Mistaken(mistake) => {
                edited(&self.solution, &mistake.replace, &mistake.by).map_err(|why| {
                    format!("the mistake {:?} edits {FOLDER}/solution.rs, and {why}", mistake.name)
                })
            }
        }
    }

    /// Returns how many lines of code our solution has.
    pub(crate) fn lines(&self) -> usize {
        let lines = self.solution.lines().map(str::trim);
        lines.filter(|line| !line.is_empty() && !line.starts_with("//")).count()
    }
}

/// Returns the items of `src/lib.rs` that follow the student's module. `library` is the name of the given
/// crate.
pub(crate) fn exports(library: &str) -> String {
    format!("extern crate {library} as synod;\npub use solution::Server;\n")
}

/// The table through which the grader reaches the student's node.
pub(crate) const FUNCTIONS: &str = "const { &[&judge::Table::of::<yours::Server>()] }";
