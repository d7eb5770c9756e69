//! The points of a submission, and feedback for each part that it lost. `--format json` prints these types.
//!
//! A part earns all of its points or none.
use serde::{Deserialize, Serialize};

use crate::{Lab, Part, Result};

/// The grade of a submission. It has no time and no path of the grader, so equal submissions get equal bytes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Grade {
    pub submission: String,
    pub lab: String,
    pub points: u32,
    pub of: u32,
    /// Why no part was checked: the solution is missing, is refused, or does not compile.
    pub problem: Option<String>,
    /// Remarks about the folder, which cost no points.
    pub notes: Vec<String>,
    pub parts: Vec<Scored>,
}

/// The grade for one part.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Scored {
    pub name: String,
    pub points: u32,
    pub of: u32,
    /// `false` if the submission has a problem, or a part that this one needs was lost.
    pub judged: bool,
    /// Why the points were lost.
    pub story: Option<Story>,
}

/// The feedback on a part that failed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Story {
    pub text: String,
    /// How many rows its diagram shows, or how many lines it has if there is no diagram.
    pub steps: usize,
}

impl From<String> for Story {
    fn from(text: String) -> Story {
        Story { steps: text.lines().count(), text }
    }
}

impl Scored {
    /// Checks each part of a built solution, unless it needs a part that was lost.
    pub(crate) fn all(
        lab: &Lab,
        is_built: bool,
        judge: &mut dyn FnMut(&Part) -> Result<Option<Story>>,
    ) -> Result<Vec<Scored>> {
        let mut parts: Vec<Scored> = Vec::new();
        for part in &lab.parts {
            let lost =
                parts.iter().find(|earlier| earlier.story.is_some() && part.needs.contains(&earlier.name));
            let (judged, feedback) = match lost {
                _ if !is_built => (false, Some("not checked: the solution was not built".to_owned().into())),
                Some(lost) => (false, Some(format!("not checked: it needs {}", lost.name).into())),
                None => (true, judge(part)?),
            };
            let points = if feedback.is_none() { part.points } else { 0 };
            parts.push(Scored { name: part.name.clone(), points, of: part.points, judged, story: feedback });
        }
        Ok(parts)
    }
}

impl Grade {
    /// Returns the parts that were checked and lost.
    pub fn failed(&self) -> impl Iterator<Item = (&str, &Story)> {
        self.parts
            .iter()
            .filter(|part| part.judged)
            .filter_map(|part| Some((&*part.name, part.story.as_ref()?)))
    }
}
