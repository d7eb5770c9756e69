//! The points of a submission, and feedback for each part that it lost. `--format json` prints these types.
//!
//! A part earns all of its points or none.
use serde::{Deserialize, Serialize};

use crate::{Lab, Part, Result};

/// The grade of a submission. It has no time and no path of the grader, so equal submissions get equal bytes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grade {
    pub submission: String,
    pub lab: String,
    /// `None` if the grader cannot tell, for example which file is the solution. A person must then decide.
    pub points: Option<u32>,
    pub of: u32,
    /// Whether secret seeds were used besides the public ones.
    pub has_secret: bool,
    /// Why no part was checked: the solution is missing, is refused, or does not compile.
    pub problem: Option<String>,
    /// Remarks about the folder, which cost no points.
    pub notes: Vec<String>,
    pub parts: Vec<Scored>,
}

/// The grade for one part.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Scored {
    pub name: String,
    pub points: u32,
    pub of: u32,
    /// `false` if the submission has a problem, or a part that this one needs was lost.
    pub judged: bool,
    /// Whether the part holds with the public seeds, and was lost only because of the secret ones.
    pub by_secret: bool,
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

/// Why no part of a submission is checked.
#[derive(Clone, Debug)]
pub(crate) enum Problem {
    /// The solution breaks a rule or does not compile, which gives 0 points.
    Refused(String),
    /// No solution was found, or the machine has failed. The submission gets no number of points.
    Unclear(String),
}

impl Problem {
    pub(crate) fn why(&self) -> &str {
        match self {
            Problem::Refused(why) | Problem::Unclear(why) => why,
        }
    }
}

/// A note begins with this if the secret seeds have caused it.
pub(crate) const WITH_SECRET: &str = "with the secret seeds: ";

const ONLY_BY_SECRET: &str = "\
This part holds with the seeds that you have, so your own tests pass it. The grader also uses secret seeds, \
and one of them fails:";

/// Checks a part with the seeds from this one on, and returns the feedback if it fails.
pub(crate) type Judge<'a> = &'a mut dyn FnMut(&Part, u64) -> Result<Option<Story>>;

impl Scored {
    /// Checks each part, unless it needs a part that was lost. All parts get the public seeds first, so that
    /// those results reveal nothing about the secret ones.
    pub(crate) fn all(lab: &Lab, first_seeds: &[u64], judge: Judge<'_>) -> Result<Vec<Scored>> {
        let mut parts: Vec<Scored> = lab.parts.iter().map(Scored::holding).collect();
        for (round, &first_seed) in first_seeds.iter().enumerate() {
            let by_secret = round > 0;
            for (index, part) in lab.parts.iter().enumerate() {
                if parts[index].story.is_some() {
                    continue;
                }
                let lost =
                    parts.iter().find(|other| other.story.is_some() && part.needs.contains(&other.name));
                if let Some(Scored { name, .. }) = lost {
                    let how = if by_secret { ", which fails only with a secret seed" } else { "" };
                    let why = format!("not checked: it needs {name}{how}");
                    parts[index] = Scored { by_secret, ..Scored::unchecked(part, &why) };
                } else if let Some(mut story) = judge(part, first_seed)? {
                    if by_secret {
                        story.text = format!("{ONLY_BY_SECRET}\n{}", story.text);
                    }
                    parts[index] =
                        Scored { points: 0, by_secret, story: Some(story), ..Scored::holding(part) };
                }
            }
        }
        Ok(parts)
    }

    fn holding(Part { name, points, .. }: &Part) -> Scored {
        Scored {
            name: name.clone(),
            points: *points,
            of: *points,
            judged: true,
            by_secret: false,
            story: None,
        }
    }

    fn unchecked(part: &Part, why: &str) -> Scored {
        Scored { points: 0, judged: false, story: Some(why.to_owned().into()), ..Scored::holding(part) }
    }
}

impl Grade {
    /// Adds up the parts of a submission, which has no name, secret or notes yet.
    pub(crate) fn new(lab: &Lab, checked: std::result::Result<Vec<Scored>, Problem>) -> Grade {
        let unchecked = |part| Scored::unchecked(part, "not checked: the solution was not built");
        let (points, problem, parts) = match checked {
            Ok(parts) => (Some(parts.iter().map(|part| part.points).sum()), None, parts),
            Err(Problem::Refused(why)) => (Some(0), Some(why), lab.parts.iter().map(unchecked).collect()),
            Err(Problem::Unclear(why)) => (None, Some(why), lab.parts.iter().map(unchecked).collect()),
        };
        let (submission, notes) = Default::default();
        Grade {
            submission,
            lab: lab.name.clone(),
            points,
            of: lab.points(),
            has_secret: false,
            problem,
            notes,
            parts,
        }
    }

    pub(crate) fn without_points(lab: &Lab, why: &str) -> Grade {
        Grade::new(lab, Err(Problem::Unclear(why.to_owned())))
    }

    /// Returns whether the submission has all points.
    pub fn is_full(&self) -> bool {
        self.points == Some(self.of)
    }

    /// Returns the parts that were checked and lost.
    pub fn failed(&self) -> impl Iterator<Item = (&str, &Story)> {
        self.parts
            .iter()
            .filter(|part| part.judged)
            .filter_map(|part| Some((&*part.name, part.story.as_ref()?)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Checkout;

    #[test]
    fn a_loss_to_a_secret_seed_hides_no_public_result() {
        let mut lab = Checkout::open(None).unwrap().lab("ping").unwrap();
        let first = lab.parts[0].name.clone();
        for part in &mut lab.parts[1..] {
            part.needs = vec![first.clone()];
        }

        let fails = [(&lab.parts[0].name, 7), (&lab.parts[1].name, 0)];
        let mut judge =
            |part: &Part, seed| Ok(fails.contains(&(&part.name, seed)).then(|| "why".to_owned().into()));
        let parts = Scored::all(&lab, &[0, 7], &mut judge).unwrap();

        let results: Vec<_> =
            parts[..3].iter().map(|part| (part.points, part.judged, part.by_secret)).collect();
        assert_eq!(results, [(0, true, true), (0, true, false), (0, false, true)]);
        assert!(parts[0].story.as_ref().unwrap().text.starts_with(ONLY_BY_SECRET));
    }
}
