//! Draws `latency.svg` for a Maelstrom test: the latency of each call over the whole run, with the faults and the violation.
use std::{collections::BTreeSet, io, time::Duration};

use crate::{Action, CheckedRun, Outcome, Test};

/// The SVG template, with the legend. Its plot has the origin (60, 330), and is 900 pixels wide and 300 high. The latency axis is
/// logarithmic: it begins at 0.1 ms, and 50 pixels are a factor of ten.
const FRAME: &str = include_str!("chart.svg");

pub(crate) fn write(test: &Test, result: &CheckedRun, out: &mut dyn io::Write) -> io::Result<()> {
    let CheckedRun { plan, run, .. } = result;
    let x = |at: Duration| 60 + (900.0 * at.div_duration_f64(run.length).min(1.0)) as u32;
    write!(out, "{}", FRAME.trim_end().trim_end_matches("</svg>"))?;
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
    // Shade each fault. Its times are microseconds since `run.origin`, when all nodes were ready.
    for item in &run.played {
        let Action::Fault(fault, until) = &item.action else { continue };
        let [from, to] = [item.at, *until].map(|at| x(run.origin + Duration::from_micros(at.min(plan.end))));
        let what = fault.describe(&test.nodes).replace('&', "&amp;").replace('<', "&lt;");
        let band = format!(r#"x="{from}" y="30" width="{}" height="300""#, to.saturating_sub(from).max(1));
        writeln!(out, r#"<rect class="faulty" {band}><title>{what}</title></rect>"#)?;
    }
    // Calls that fall on the same spot share a dot, which bounds the size of the file.
    let mut dots = [const { BTreeSet::new() }; 3];
    for call in &run.calls {
        let decades = ((call.ended - call.began).as_secs_f64() * 1e4).log10().clamp(0.0, 6.0);
        let class = if call.is_served() { 0 } else { 1 + usize::from(call.outcome == Outcome::Unknown) };
        dots[class].insert((x(call.began), (330.0 - 50.0 * decades) as u32));
    }
    for (class, dots) in ["served", "refused", "unsure"].into_iter().zip(dots) {
        let path: String = dots.iter().map(|(x, y)| format!("M{x} {y}h0")).collect();
        writeln!(out, r#"<path class="{class}" d="{path}"/>"#)?;
    }
    let violation = result.violated_at().map(|at| format!("M{} 30v300", x(at))).unwrap_or_default();
    writeln!(out, r#"<path class="violated" d="{violation}"/></svg>"#)
}
