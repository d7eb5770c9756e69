//! Draws small plots side by side, as SVG.
use std::{fmt::Display, ops::Range};

use anyhow::anyhow;
use plotters::{
    coord::{
        Shift,
        ranged1d::{DefaultFormatting, KeyPointHint},
        types::RangedCoordf64,
    },
    prelude::*,
};

/// A grid of panels under one title.
pub(crate) struct Plot<'a> {
    pub(crate) title: &'a str,
    /// The label of every horizontal axis.
    pub(crate) x: &'a str,
    /// The texts for places on the horizontal axes. A label without one shows its number.
    pub(crate) names: &'a [(f64, &'a str)],
    pub(crate) kinds: &'static [Kind],
    /// The panels of each column, from top to bottom.
    pub(crate) columns: Vec<Vec<Panel>>,
}

/// What a line shows, and the colour of such lines.
pub(crate) type Kind = (&'static str, RGBColor);

pub(crate) struct Panel {
    pub(crate) title: String,
    /// The labels of the horizontal axis, which reaches from the first to the last.
    pub(crate) labels: Vec<f64>,
    /// The greatest value of the vertical axis.
    pub(crate) top: f64,
    /// The points of one line for each kind.
    pub(crate) lines: Vec<Vec<(f64, f64)>>,
}

/// The colour of the first line.
pub(crate) const BLUE: RGBColor = RGBColor(0, 114, 178);

/// The size of a panel, and the height of the title and the legend, in pixels.
const PANEL: (u32, u32) = (210, 190);
const HEAD: u32 = 56;
/// A line with at most this many points gets markers.
const FEW: usize = 10;

type Area<'a> = DrawingArea<SVGBackend<'a>, Shift>;

impl Plot<'_> {
    pub(crate) fn svg(&self) -> anyhow::Result<String> {
        let mut text = String::new();
        self.draw(&mut text).map_err(|error| anyhow!("{}: {error}", self.title))?;
        text.push('\n');
        Ok(text)
    }

    fn draw(&self, text: &mut String) -> Result<(), String> {
        let rows = self.columns.iter().map(Vec::len).max().unwrap_or_default();
        let size = (PANEL.0 * self.columns.len().max(2) as u32, HEAD + PANEL.1 * rows as u32);
        let area = SVGBackend::with_string(text, size).into_drawing_area();
        area.fill(&WHITE).map_err(error_text)?;
        let (head, body) = area.split_vertically(HEAD);
        self.draw_head(&head)?;
        let cells = body.split_evenly((rows, self.columns.len()));
        for (column, panels) in self.columns.iter().enumerate() {
            for (row, panel) in panels.iter().enumerate() {
                self.draw_panel(panel, &cells[row * self.columns.len() + column])?;
            }
        }
        area.present().map_err(error_text)
    }

    /// Draws the title, and below it the legend.
    fn draw_head(&self, head: &Area<'_>) -> Result<(), String> {
        head.draw(&Text::new(self.title, (12, 8), ("sans-serif", 17))).map_err(error_text)?;
        for ((name, colour), left) in self.kinds.iter().zip((12..).step_by(130)) {
            let line = PathElement::new([(left, 42), (left + 18, 42)], colour.stroke_width(3));
            head.draw(&line).map_err(error_text)?;
            head.draw(&Text::new(*name, (left + 24, 35), ("sans-serif", 13))).map_err(error_text)?;
        }
        Ok(())
    }

    fn draw_panel(&self, panel: &Panel, cell: &Area<'_>) -> Result<(), String> {
        let from = panel.labels.first().copied();
        let to = panel.labels.last().copied();
        let from = from.unwrap_or_default();
        let to = to.unwrap_or_default();
        // Points at the ends of the axis would be cut off without a margin.
        let margin = if to > from { (to - from) / 25.0 } else { 1.0 };

        let name = |x: &f64| self.names.iter().find(|(position, _)| position == x);
        let mut chart = ChartBuilder::on(cell)
            .caption(&panel.title, ("sans-serif", 14))
            .margin(6)
            .x_label_area_size(34)
            .y_label_area_size(44)
            .build_cartesian_2d(
                Axis { range: (from - margin..to + margin).into(), labels: panel.labels.clone() },
                0.0..panel.top,
            )
            .map_err(error_text)?;
        chart
            .configure_mesh()
            .x_desc(self.x)
            .y_labels(5)
            .label_style(("sans-serif", 11))
            .axis_desc_style(("sans-serif", 12))
            .light_line_style(TRANSPARENT)
            .x_label_formatter(&|x| name(x).map_or_else(|| format!("{x:.0}"), |(_, name)| (*name).to_owned()))
            .y_label_formatter(&|y| format!("{y:.9}").trim_end_matches('0').trim_end_matches('.').to_owned())
            .draw()
            .map_err(error_text)?;

        for ((_, colour), line) in self.kinds.iter().zip(&panel.lines) {
            chart
                .draw_series(LineSeries::new(line.iter().copied(), colour.stroke_width(2)))
                .map_err(error_text)?;
            if line.len() <= FEW {
                let points = line.iter().map(|at| Circle::new(*at, 3, colour.filled()));
                chart.draw_series(points).map_err(error_text)?;
            }
        }
        Ok(())
    }
}

/// An axis with labels only at measured values: there are no three and a half servers.
struct Axis {
    range: RangedCoordf64,
    labels: Vec<f64>,
}

impl Ranged for Axis {
    type FormatOption = DefaultFormatting;
    type ValueType = f64;

    fn map(&self, value: &f64, limit: (i32, i32)) -> i32 {
        self.range.map(value, limit)
    }
    fn key_points<Hint: KeyPointHint>(&self, _: Hint) -> Vec<f64> {
        self.labels.clone()
    }
    fn range(&self) -> Range<f64> {
        self.range.range()
    }
}

fn error_text(error: impl Display) -> String {
    error.to_string()
}
