//! Draws counts over time: as SVG for `synod measure` and the timeline, and as text for a terminal.
use std::fmt::{self, Write};

use synod_film::text::escaped;

use super::Series;

/// Colours that colour-blind people can tell apart (Okabe and Ito), on white and on black.
const COLOURS: [&str; 6] = ["#56b4e9", "#d55e00", "#009e73", "#cc79a7", "#e69f00", "#0072b2"];

/// The plot within the picture, in pixels.
const LEFT: f64 = 56.0;
const TOP: f64 = 30.0;
const WIDTH: f64 = 920.0;
const HEIGHT: f64 = 160.0;

/// The maximum width of a line of the text chart, without its labels.
const MAX_CELLS: usize = 60;

impl Series {
    /// Draws a line for each count, with the faults as grey bands. The element with the class `plot` covers
    /// the time in its `data-seconds`.
    pub fn svg(&self, title: &str) -> String {
        let mut svg = String::new();
        // Writing to a string cannot fail.
        let _ = self.write_svg(&mut svg, &escaped(title));
        svg
    }

    fn write_svg(&self, out: &mut String, title: &str) -> fmt::Result {
        let lines: Vec<Vec<f64>> = self.names().iter().map(|name| self.per_second(name)).collect();
        let seconds = (self.rows() as u64 * self.seconds_per_row()).max(1) as f64;
        let max = lines.iter().flatten().copied().fold(1.0, f64::max);
        let count_step = round_step(max / 4.0);
        let axis_max = (max / count_step).ceil() * count_step;
        let x = |row: f64| LEFT + WIDTH * row / self.rows().max(1) as f64;
        let y = |count: f64| TOP + HEIGHT * (1.0 - count / axis_max);

        writeln!(
            out,
            r#"<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 1000 214" role="img" font-family="sans-serif" font-size="12" fill="currentColor">
<title>{title}</title>
<rect class="paper" width="1000" height="214" fill="white"/>
<rect class="plot" data-seconds="{seconds}" x="{LEFT}" y="{TOP}" width="{WIDTH}" height="{HEIGHT}" fill="none"/>
<text x="{}" y="16" text-anchor="end">{title}</text>"#,
            LEFT + WIDTH
        )?;

        // Consecutive rows with the same share of faults form one band, which is darker for a larger share.
        let mut row = 0.0;
        for band in self.faults().chunk_by(|a, b| a == b) {
            let from = x(row);
            let to = x(row + band.len() as f64);
            if band[0] > 0.0 {
                let width = to - from;
                let opacity = 0.08 + 0.27 * band[0];
                writeln!(
                    out,
                    r#"<rect class="fault" x="{from:.1}" y="{TOP}" width="{width:.1}" height="{HEIGHT}" fill="gray" opacity="{opacity:.2}"/>"#
                )?;
            }
            row += band.len() as f64;
        }

        // These are the grid lines and the labels of both axes.
        for count in (0..=(axis_max / count_step) as u32).map(|nth| f64::from(nth) * count_step) {
            let at = y(count);
            let label_x = LEFT - 6.0;
            writeln!(out, r#"<path d="M{LEFT} {at:.1}h{WIDTH}" stroke="gray" opacity="0.35"/>"#)?;
            writeln!(out, r#"<text x="{label_x}" y="{:.1}" text-anchor="end">{count}/s</text>"#, at + 4.0)?;
        }
        let seconds_step = round_step(seconds / 12.0);
        for second in (0..=(seconds / seconds_step) as u32).map(|nth| f64::from(nth) * seconds_step) {
            let at = LEFT + WIDTH * second / seconds;
            writeln!(out, r#"<text x="{at:.1}" y="207" text-anchor="middle">{second} s</text>"#)?;
        }

        // Each count's path begins with its sample in the legend.
        let mut legend_x = LEFT;
        for (index, (name, line)) in self.names().iter().zip(&lines).enumerate() {
            // Earlier lines are wider, so that they stay visible where later ones have the same values.
            let width = [5.0, 3.0].get(index).unwrap_or(&1.5);
            let dashes = if index < COLOURS.len() { "none" } else { "4 3" };
            let colour = COLOURS[index % COLOURS.len()];
            write!(
                out,
                r#"<path fill="none" stroke="{colour}" stroke-width="{width}" stroke-dasharray="{dashes}" stroke-linejoin="round" d="M{legend_x} 12h18"#
            )?;
            for (row, count) in line.iter().enumerate() {
                write!(
                    out,
                    "{}{:.1} {:.1}",
                    if row == 0 { 'M' } else { 'L' },
                    x(row as f64 + 0.5),
                    y(*count)
                )?;
            }
            writeln!(out, r#""/><text x="{}" y="16">{}</text>"#, legend_x + 23.0, escaped(name))?;
            legend_x += 38.0 + 7.0 * name.chars().count() as f64;
        }

        writeln!(out, r#"<path d="M{legend_x} 6h18v12h-18z" fill="gray" opacity="0.35"/>"#)?;
        writeln!(out, r#"<text x="{}" y="16">faults</text></svg>"#, legend_x + 23.0)
    }

    /// Draws a line of bars for each count, all on one scale, and below them the faults and the time.
    pub fn text(&self) -> String {
        const BARS: [char; 9] = ['·', '▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];
        let per_cell = self.rows().div_ceil(MAX_CELLS).max(1);
        let cells = |rows: Vec<f64>| -> Vec<f64> {
            rows.chunks(per_cell).map(|rows| rows.iter().sum::<f64>() / rows.len() as f64).collect()
        };
        let names = self.names();
        let lines: Vec<Vec<f64>> = names.iter().map(|name| cells(self.per_second(name))).collect();
        let max = lines.iter().flatten().copied().fold(f64::MIN_POSITIVE, f64::max);
        let indent = names.iter().map(|name| name.chars().count()).fold(8, usize::max);

        let mut text = String::new();
        for (name, line) in names.iter().zip(&lines) {
            // Only a count of zero has no bar.
            let bar = |count: &f64| BARS[((count / max * 8.0).round() as usize).max((*count > 0.0).into())];
            let bars: String = line.iter().map(bar).collect();
            text += &format!("{name:>indent$}  {bars}  {:.0}/s at the end\n", line.last().unwrap_or(&0.0));
        }

        let faults: String =
            cells(self.faults()).iter().map(|share| if *share > 0.0 { '░' } else { ' ' }).collect();
        if faults.contains('░') {
            text += &format!("{:>indent$}  {}\n", "faults", faults.trim_end());
        }
        let end = format!("{}s", self.rows() as u64 * self.seconds_per_row());
        let width = faults.chars().count().saturating_sub(3);
        text + &format!("{:>indent$}  0s {end:>width$}  █ is {max:.0}/s\n", "")
    }
}

/// Returns the least of 1, 2, 5, 10, 20, … that is not below this number.
fn round_step(min: f64) -> f64 {
    let mut power = 1.0;
    while power * 5.0 < min {
        power *= 10.0;
    }
    [power, power * 2.0].into_iter().find(|step| *step >= min).unwrap_or(power * 5.0)
}
