//! Collects the elements of a diagram in layers, so that no line runs over a text.
use std::{
    collections::HashMap,
    fmt::{self, Write},
};

use super::{rows::Ink, words::width};
use crate::text::escaped;

/// Hues that people tell apart, one for each epoch.
const HUES: [u32; 8] = [205, 32, 155, 315, 255, 60, 185, 285];

#[derive(Default)]
pub(super) struct Canvas {
    pub shapes: String,
    /// The backgrounds of texts.
    pub covers: String,
    texts: String,
    /// The hue of each epoch, by its name.
    hues: HashMap<String, u32>,
}

impl Canvas {
    pub(super) fn path(&mut self, classes: &str, path: fmt::Arguments<'_>) -> fmt::Result {
        writeln!(self.shapes, "<path{} d=\"{path}\"/>", class_attribute(classes))
    }

    /// Writes a text with the width that the layout has assumed, so that it also fits in a wider font, such
    /// as DejaVu.
    pub(super) fn text(&mut self, classes: &str, x: i64, y: i64, text: &str) -> fmt::Result {
        // The names of lanes are larger than other texts, and have room to spare.
        let length = if classes.contains("name") {
            String::new()
        } else {
            format!(" textLength=\"{}\" lengthAdjust=\"spacingAndGlyphs\"", width(text))
        };
        writeln!(
            self.texts,
            "<text{} x=\"{x}\" y=\"{y}\"{length}>{}</text>",
            class_attribute(classes),
            escaped(text)
        )
    }

    pub(super) fn cross(&mut self, x: i64, y: i64, size: i64) -> fmt::Result {
        let side = 2 * size;
        self.path(
            "bad thick",
            format_args!("M{} {}l{side} {side}m0-{side}l-{side} {side}", x - size, y - size),
        )
    }

    pub(super) fn cover(
        &mut self,
        classes: &str,
        (x, y): (i64, i64),
        (width, height): (i64, i64),
    ) -> fmt::Result {
        writeln!(
            self.covers,
            "<rect class=\"{classes}\" x=\"{x}\" y=\"{y}\" width=\"{width}\" height=\"{height}\" rx=\"4\"/>"
        )
    }

    pub(super) fn hue(&mut self, epoch: Option<&str>) -> u32 {
        let next = HUES[self.hues.len() % HUES.len()];
        epoch.map_or(HUES[0], |epoch| *self.hues.entry(epoch.to_owned()).or_insert(next))
    }
}

impl fmt::Display for Canvas {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}{}", self.shapes, self.covers, self.texts)
    }
}

/// Returns the class of `style.css` for a colour.
pub(super) fn class(ink: Ink) -> &'static str {
    match ink {
        Ink::Plain => "",
        Ink::Quiet => "quiet",
        Ink::Client => "client",
        Ink::Bad => "bad",
        Ink::Snapshot => "snapshot",
        Ink::Kept => "kept",
    }
}

fn class_attribute(classes: &str) -> String {
    if classes.trim().is_empty() { String::new() } else { format!(" class=\"{}\"", classes.trim()) }
}
