//! Course plans: those of `teaching/plans.toml`, and an instructor's own file.
use std::{collections::BTreeMap, path::Path};

use serde::Deserialize;

use crate::{Checkout, Error, Lab, Result, error::read, lab::MAX_POINTS};

const BUILT_IN: &str = "teaching/plans.toml";

/// The format of an instructor's file.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(crate) struct Plan {
    /// The labs, in their order.
    pub(crate) labs: Vec<String>,
    pub(crate) weeks: Vec<Week>,
    /// For each lab, the parts that give other points than its `lab.toml` says.
    points: BTreeMap<String, BTreeMap<String, f64>>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Week {
    /// The numbers of the chapters to read.
    pub(crate) chapters: Vec<u32>,
    /// The labs or milestones, in Markdown.
    pub(crate) work: String,
    /// An estimate of the time for the work that is not optional.
    pub(crate) hours: f64,
}

/// The format of `teaching/plans.toml`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Plans {
    /// The labs of each plan.
    plans: BTreeMap<String, Vec<String>>,
    /// The schedules of the plans that have one.
    weeks: BTreeMap<String, Vec<Week>>,
}

impl Plans {
    pub(crate) fn read(checkout: &Checkout) -> Result<Plans> {
        toml::from_str(&checkout.read(BUILT_IN)?)
            .map_err(|error| Error::Usage(format!("{BUILT_IN}: {error}")))
    }

    pub(crate) fn names(&self) -> String {
        self.plans.keys().map(String::as_str).collect::<Vec<_>>().join(", ")
    }
}

impl Plan {
    /// Reads the argument of `--plan`, which is a file or the name of a built-in plan.
    pub(crate) fn of(checkout: &Checkout, argument: Option<&str>) -> Result<Plan> {
        let Some(name) = argument else { return Ok(Plan::default()) };
        if name.ends_with(".toml") || Path::new(name).is_file() {
            let plan = Plan::read(checkout, Path::new(name));
            return plan.map_err(|why| Error::Usage(format!("--plan {name}: {why}")));
        }

        let mut built_in = Plans::read(checkout)?;
        let Some(labs) = built_in.plans.get(name).cloned() else {
            let names = built_in.names();
            return Err(Error::Usage(format!(
                "there is no plan {name:?}; the plans are {names}, or a .toml file of your own"
            )));
        };
        Ok(Plan { labs, weeks: built_in.weeks.remove(name).unwrap_or_default(), points: BTreeMap::new() })
    }

    fn read(checkout: &Checkout, path: &Path) -> std::result::Result<Plan, String> {
        let text = read(path).map_err(|error| error.to_string())?;
        let plan: Plan = toml::from_str(&text).map_err(|error| error.to_string())?;

        for (name, points) in &plan.points {
            let lab = plan.lab(checkout, name).map_err(|error| error.to_string())?;
            for (part, points) in points {
                if lab.parts.iter().all(|known| known.name != *part) {
                    return Err(format!("{name} has no part {part:?}; its parts are {}", lab.part_names()));
                }
                if points.fract() != 0.0 || !(0.0..=MAX_POINTS.into()).contains(points) {
                    return Err(format!(
                        "give the part {part} a whole number of points from 0 to {MAX_POINTS}"
                    ));
                }
            }
            if lab.points() == 0 {
                return Err(format!("give some part of {name} more than 0 points"));
            }
        }
        Ok(plan)
    }

    /// Returns a lab with the points of this plan.
    pub(crate) fn lab(&self, checkout: &Checkout, name: &str) -> Result<Lab> {
        let mut lab = checkout.lab(name)?;
        for part in &mut lab.parts {
            if let Some(points) = self.points.get(name).and_then(|points| points.get(&part.name)) {
                part.points = *points as u32;
            }
        }
        Ok(lab)
    }

    /// Returns the text of a plan that gives a lab the points that it has here.
    pub(crate) fn text_for(lab: &Lab) -> String {
        let parts: String =
            lab.parts.iter().map(|part| format!("{} = {}\n", part.name, part.points)).collect();
        format!("[points.{}]\n{parts}", lab.name)
    }
}
