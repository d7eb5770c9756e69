//! The dialect of PIPE, versions 2 to 5, whose nets are generalised stochastic ones.
//!
//! A timed transition has an exponential delay, so it may fire at any moment unless an immediate one is
//! enabled. Rates, weights and the number of servers thus change only how likely a marking is, as long as
//! they are positive.
use roxmltree::Node;

use super::xml::{child, error, tag, text_of};
use crate::ReadError;

/// The elements beside places, transitions and arcs. None of them changes the behaviour by itself.
pub(super) const OF_NETS: [&str; 5] = ["token", "tokenclass", "labels", "definition", "stategroup"];
pub(super) const OF_PLACES: [&str; 4] = ["id", "initialMarking", "capacity", "tagged"];
pub(super) const OF_TRANSITIONS: [&str; 6] =
    ["id", "orientation", "rate", "timed", "infiniteServer", "priority"];
pub(super) const OF_ARCS: [&str; 7] = ["id", "source", "target", "type", "inscription", "arcpath", "tagged"];

/// PIPE 5 writes no type.
pub(super) fn is_recognised(net: Node<'_, '_>) -> bool {
    match net.attribute("type") {
        Some(kind) => kind == "P/T net",
        None => net.descendants().any(|node| ["token", "value"].contains(&tag(node))),
    }
}

pub(super) struct Pipe<'a> {
    net: Node<'a, 'a>,
    /// The one token class that the net uses.
    class: Option<&'a str>,
}

impl<'a> Pipe<'a> {
    pub(super) fn new(net: Node<'a, 'a>) -> Result<Self, ReadError> {
        // TAPAAL gives its timed-arc nets the same type.
        if let Some(place) = net.children().find(|node| node.has_attribute("invariant")) {
            let message =
                "timed nets are not supported, and this is a timed-arc net of TAPAAL; export it as PNML";
            return Err(error(place, message.into()));
        }
        if let Some(tagged) = net.descendants().find(|it| tag(*it) == "tagged" && is(text_of(*it), "true")) {
            return Err(error(tagged, "tagged tokens are not supported; remove the tags".into()));
        }
        Ok(Pipe { net, class: None })
    }

    /// Returns the count in a marking or an inscription such as `Default,1,Red,0`. Any other text is returned
    /// as it is.
    pub(super) fn count(&mut self, label: Node<'a, 'a>, text: &'a str) -> Result<&'a str, ReadError> {
        let parts: Vec<&str> = text.split(',').map(str::trim).collect();
        let (pairs, []) = parts.as_chunks::<2>() else { return Ok(text) };
        let mut used = pairs.iter().filter(|[_, count]| *count != "0");
        let Some(&[class, count]) = used.next() else { return Ok("0") };
        let first = *self.class.get_or_insert(class);
        if let Some(other) = Some(class).filter(|it| *it != first).or(used.next().map(|[other, _]| *other)) {
            let message = format!(
                "coloured nets are not supported, and this one uses the token classes `{first}` and `{other}`; give each \
                 class places of its own"
            );
            return Err(error(label, message));
        }
        let is_off =
            |it: Node<'_, '_>| it.attribute("id") == Some(class) && is(it.attribute("enabled"), "false");
        if self.net.children().take_while(|node| tag(*node) != "place").any(is_off) {
            return Err(error(
                label,
                format!("the token class `{class}` is used but not enabled; enable it"),
            ));
        }
        Ok(count)
    }

    /// Timed transitions get 0, and immediate ones a higher number.
    pub(super) fn priority(&self, transition: Node<'a, 'a>) -> Result<u32, ReadError> {
        let label = |name| child(transition, name).map(|label| (label, text_of(label).unwrap_or_default()));
        if let Some((label, rate)) = label("rate").filter(|(_, rate)| !self.is_positive(rate)) {
            let message = format!(
                "the rate `{rate}` is not a positive number, so it may keep the transition from firing; write a positive number"
            );
            return Err(error(label, message));
        }
        match (label("timed"), label("priority")) {
            (Some((_, timed)), _) if is(Some(timed), "true") => Ok(0),
            (Some((label, other)), _) if !is(Some(other), "false") => {
                Err(error(label, format!("<timed> needs `true` or `false`, not `{other}`")))
            }
            (_, None) => Ok(1),
            (_, Some((label, text))) => text.parse().ok().filter(|priority| *priority > 0).ok_or_else(|| {
                error(label, format!("<priority> needs a whole number of at least 1, not `{text}`"))
            }),
        }
    }

    /// A rate is a number, or the name of a parameter.
    fn is_positive(&self, rate: &str) -> bool {
        let is_number = |text: &str| text.trim().parse::<f64>().is_ok_and(|rate| rate > 0.0);
        let defines = |node: &Node<'_, '_>| {
            tag(*node) == "definition" && [node.attribute("id"), node.attribute("name")].contains(&Some(rate))
        };
        is_number(rate)
            || self
                .net
                .children()
                .find(defines)
                .and_then(|it| it.attribute("expression"))
                .is_some_and(is_number)
    }
}

/// PIPE reads `true` and `false` in any case.
fn is(text: Option<&str>, word: &str) -> bool {
    text.is_some_and(|text| text.eq_ignore_ascii_case(word))
}
