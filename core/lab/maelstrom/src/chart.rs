//! Draws `latency.svg` for a Maelstrom test: the latency of each call over the whole run, with the faults and
//! the violation.
use std::{collections::BTreeSet, io, time::Duration};

use crate::{Action, CheckedRun, Outcome, Test};

/// The SVG template, with the legend. The pixel sizes in this file must match its plot. The latency axis is
/// logarithmic, and covers six decades from 0.1 ms.
const TEMPLATE: &str = include_str!("chart.svg");
const PLOT_LEFT: u32 = 60;
const PLOT_BOTTOM: f64 = 330.0;
const PLOT_WIDTH: f64 = 900.0;
const PIXELS_PER_DECADE: f64 = 50.0;

pub(crate) fn write(test: &Test, result: &CheckedRun, out: &mut dyn io::Write) -> io::Result<()> {
    let CheckedRun { plan, run, .. } = result;
    let x = |at: Duration| PLOT_LEFT + (PLOT_WIDTH * at.div_duration_f64(run.length).min(1.0)) as u32;
    write!(out, "{}", TEMPLATE.trim_end().trim_end_matches("</svg>"))?;
    // The timeline marks its current step in this rectangle.
    let plot = r#"class="plot" x="60" y="30" width="900" height="300" fill="none""#;
    writeln!(out, r#"<rect {plot} data-seconds="{}"/>"#, run.length.as_secs_f64())?;
    // Label the time axis at the smallest round interval that gives at most ten labels.
    let mut steps = (0..).flat_map(|power| [1, 2, 5].map(|digit| digit * 10_u64.pow(power)));
    let length = run.length.as_millis() as u64;
    for millis in (0..=length).step_by(steps.find(|step| length / step < 10).unwrap_or(1) as usize) {
        let x = x(Duration::from_millis(millis));
        let seconds = millis as f64 / 1000.0;
        writeln!(out, r#"<text class="second" x="{x}" y="350">{seconds} s</text>"#)?;
    }
    // Shade each fault among the plan's executed items. A plan's times are microseconds since `run.origin`,
    // when all nodes were ready.
    for item in &run.played {
        let Action::Fault(fault, until) = &item.action else { continue };
        let [from, to] = [item.at, *until].map(|at| x(run.origin + Duration::from_micros(at.min(plan.end))));
        let what = fault.describe(&test.nodes).replace('&', "&amp;").replace('<', "&lt;");
        let band = format!(r#"x="{from}" y="30" width="{}" height="300""#, to.saturating_sub(from).max(1));
        writeln!(out, r#"<rect class="faulty" {band}><title>{what}</title></rect>"#)?;
    }
    // Calls that fall on the same spot share a dot, which bounds the size of the file.
    let [mut served, mut refused, mut unknown] = [const { BTreeSet::<(u32, u32)>::new() }; 3];
    for call in &run.calls {
        let tenths_of_ms = (call.ended - call.began).as_secs_f64() * 1e4;
        let decades = tenths_of_ms.log10().clamp(0.0, 6.0);
        // A served call succeeded, or found a missing key or a failed comparison. A call with an unknown
        // outcome may have taken effect.
        let dots = if call.is_served() {
            &mut served
        } else if call.outcome == Outcome::Unknown {
            &mut unknown
        } else {
            &mut refused
        };
        dots.insert((x(call.began), (PLOT_BOTTOM - PIXELS_PER_DECADE * decades) as u32));
    }
    for (class, dots) in [("served", served), ("refused", refused), ("unsure", unknown)] {
        let path: String = dots.iter().map(|(x, y)| format!("M{x} {y}h0")).collect();
        writeln!(out, r#"<path class="{class}" d="{path}"/>"#)?;
    }
    let violation = result.violated_at().map(|at| format!("M{} 30v300", x(at))).unwrap_or_default();
    writeln!(out, r#"<path class="violated" d="{violation}"/></svg>"#)
}
