//! Reads and writes PNML (ISO/IEC 15909-2), in the grammar `ptnet`. It also reads inhibitor arcs, and the
//! dialect of [`pipe`].
//!
//! The reader refuses every element and attribute that it does not know. An extension such as a reset arc or
//! a delay changes the firing rule, so a reader that skipped it would give verdicts about another net.
mod pipe;
mod xml;

use std::collections::HashMap;

use roxmltree::{Document, Node};

use self::{
    pipe::Pipe,
    xml::{MAX_DEPTH, attribute, check_depth, child, error, line_of, tag, text_of},
};
use crate::{Arc, ExtendedNet, Net, Place, ReadError, Transition, condition::Names, extended::Rules};

/// The last part of the `type` of a place/transition net: in the standard, in ProM and PM4Py, and in WoPeD.
const TYPES: [&str; 3] = ["ptnet", "pnmlcoremodel", "ptNetb"];

/// These elements never change the behaviour of a net. `finalmarkings` is ProM's.
const IGNORED: [&str; 4] = ["name", "graphics", "toolspecific", "finalmarkings"];

/// Parts of the names of types, elements and attributes, by the kind of net that has them.
const REFUSED: [(&str, &[&str]); 2] = [
    ("coloured", &["symmetric", "highlevel", "hlpng", "hlin", "colo", "declaration", "condition"]),
    ("timed", &["time", "delay", "interval", "rate", "stochastic", "transport", "tpn"]),
];

impl Net {
    /// Reads a PNML document with one place/transition net. Places and transitions get their `<name>` if all
    /// these names differ, and otherwise their `id`.
    ///
    /// # Errors
    /// Fails if the text is not such a document. The error names a coloured or timed net as such. A net with
    /// inhibitor arcs, capacities or priorities needs [`ExtendedNet::from_pnml`].
    pub fn from_pnml(text: &str) -> Result<Net, ReadError> {
        let (extended, line) = read(text)?;
        if extended.rules.is_plain() {
            return Ok(extended.net);
        }
        let kinds = extended.extensions().join(" and ");
        Err(ReadError {
            line,
            message: format!("a `Net` cannot hold {kinds}; read the file with `ExtendedNet::from_pnml`"),
        })
    }

    /// Writes the net as PNML, without positions.
    pub fn to_pnml(&self) -> String {
        const GRAMMAR: &str = "http://www.pnml.org/version-2009/grammar";
        let label = |tag: &str, text: &str| format!("<{tag}><text>{}</text></{tag}>", escaped(text));
        let number = |tag: &str, number: u32, default: u32| {
            if number == default { String::new() } else { label(tag, &number.to_string()) }
        };

        let mut text = format!(
            "<?xml version=\"1.0\"?>\n<pnml xmlns=\"{GRAMMAR}/pnml\">\n<net id=\"net\" type=\"{GRAMMAR}/ptnet\">\n{}\n<page id=\"page\">\n",
            label("name", &self.name)
        );

        for (p, place) in self.places.iter().enumerate() {
            let name = label("name", &place.name);
            let tokens = number("initialMarking", place.tokens, 0);
            text += &format!("<place id=\"p{p}\">{name}{tokens}</place>\n");
        }

        for (t, transition) in self.transitions.iter().enumerate() {
            text += &format!("<transition id=\"t{t}\">{}</transition>\n", label("name", &transition.name));
            for (arcs, is_input) in [(&transition.inputs, true), (&transition.outputs, false)] {
                for arc in arcs {
                    let p = format!("p{}", arc.place);
                    let t = format!("t{t}");
                    let (from, to) = if is_input { (p, t) } else { (t, p) };
                    let weight = number("inscription", arc.weight, 1);
                    text += &format!(
                        "  <arc id=\"{from}{to}\" source=\"{from}\" target=\"{to}\">{weight}</arc>\n"
                    );
                }
            }
        }

        text + "</page>\n</net>\n</pnml>\n"
    }
}

impl ExtendedNet {
    /// Reads what [`Net::from_pnml`] reads, and also inhibitor arcs, and the capacities and priorities of
    /// PIPE.
    ///
    /// # Errors
    /// Fails if the text is not such a document. The error names a coloured or timed net as such.
    pub fn from_pnml(text: &str) -> Result<ExtendedNet, ReadError> {
        Ok(read(text)?.0)
    }
}

/// Returns the net, and the line in which it begins.
fn read(text: &str) -> Result<(ExtendedNet, usize), ReadError> {
    check_depth(text)?;
    let document = Document::parse(text).map_err(|error| {
        use roxmltree::Error::{UnclosedRootNode, UnexpectedEndOfStream};
        let is_cut = matches!(error, UnclosedRootNode | UnexpectedEndOfStream);
        let line = if is_cut { text.lines().count().max(1) } else { error.pos().row as usize };
        ReadError { line, message: format!("this is not well-formed XML: {error}") }
    })?;

    let root = document.root_element();
    let mut nets = root.children().filter(|node| tag(*node) == "net");
    let (Some(net), "pnml") = (nets.next(), tag(root)) else {
        return Err(error(root, "this is not PNML: it has no <net> within <pnml>".into()));
    };
    if let Some(second) = nets.next() {
        return Err(error(second, "the file has a second net; give each net a file of its own".into()));
    }

    let pipe = if pipe::is_recognised(net) { Some(Pipe::new(net)?) } else { None };
    if pipe.is_none() {
        let kind = attribute(net, "type")?;
        let kind = kind.trim_end_matches('/').rsplit('/').next().unwrap_or(kind);
        if !TYPES.contains(&kind) {
            return Err(refusal(net, kind, &format!("the net type `{kind}`")));
        }
    }

    let name = name_of(net).or(net.attribute("id")).unwrap_or("net");
    let mut reader = Reader { net: Net::new(name), pipe, ..Reader::default() };
    reader.page(net)?;
    if reader.net.places.is_empty() && reader.net.transitions.is_empty() {
        return Err(error(net, "the net has no <place> and no <transition>".into()));
    }
    for arc in std::mem::take(&mut reader.arcs) {
        reader.arc(arc)?;
    }

    Ok((reader.finish(), line_of(net)))
}

#[derive(Clone, Copy)]
enum Named<'a> {
    Place(usize),
    Transition(usize),
    /// A node that stands for a node of another page.
    Reference(&'a str),
}

#[derive(Default)]
struct Reader<'a> {
    net: Net,
    ids: HashMap<&'a str, Named<'a>>,
    /// The `<name>` of each place and transition that has one.
    names: Vec<(&'a str, Named<'a>)>,
    /// An arc may come before its ends, so arcs are read last.
    arcs: Vec<Node<'a, 'a>>,
    pipe: Option<Pipe<'a>>,
    /// The ids of places and references, in the order of the file.
    place_ids: Vec<&'a str>,
    inhibitors: Vec<(usize, Arc)>,
    capacities: Vec<(usize, u32)>,
    priorities: Vec<u32>,
}

impl<'a> Reader<'a> {
    fn page(&mut self, page: Node<'a, 'a>) -> Result<(), ReadError> {
        for node in page.children().filter(Node::is_element) {
            match tag(node) {
                "page" => self.page(node)?,
                "arc" => self.arcs.push(node),
                "place" | "transition" | "referencePlace" | "referenceTransition" => self.node(node)?,
                "net" => {
                    return Err(error(node, "subprocesses are not supported; export one flat net".into()));
                }
                other if IGNORED.contains(&other) => {}
                other if self.pipe.is_some() && pipe::OF_NETS.contains(&other) => {}
                other => return Err(refusal(node, other, &format!("<{other}>"))),
            }
        }
        Ok(())
    }

    fn node(&mut self, node: Node<'a, 'a>) -> Result<(), ReadError> {
        let id = attribute(node, "id")?;
        let name = id.to_owned();
        let position = position_of(node);

        let named = match tag(node) {
            "place" => {
                has_only(
                    node,
                    if self.pipe.is_some() { &pipe::OF_PLACES } else { &["id", "initialMarking"] },
                )?;
                let is_unmarked = self.is_left_empty(node, "initialMarking");
                let tokens = if is_unmarked { 0 } else { self.number(node, "initialMarking", 0)? };
                match self.number(node, "capacity", 0)? {
                    0 => {}
                    max if max >= tokens => self.capacities.push((self.net.places.len(), max)),
                    max => {
                        return Err(error(
                            node,
                            format!("`{id}` has {tokens} tokens and the capacity {max}; raise the capacity"),
                        ));
                    }
                }
                self.net.places.push(Place { name, tokens, position });
                Named::Place(self.net.places.len() - 1)
            }
            "transition" => {
                has_only(node, if self.pipe.is_some() { &pipe::OF_TRANSITIONS } else { &["id"] })?;
                self.priorities.push(self.pipe.as_ref().map_or(Ok(0), |pipe| pipe.priority(node))?);
                self.net.transitions.push(Transition { name, inputs: vec![], outputs: vec![], position });
                Named::Transition(self.net.transitions.len() - 1)
            }
            _ => {
                has_only(node, &["id", "ref"])?;
                Named::Reference(attribute(node, "ref")?)
            }
        };

        if !matches!(named, Named::Transition(_)) {
            self.place_ids.push(id);
        }
        if let Some(name) = name_of(node) {
            self.names.push((name, named));
        }
        match self.ids.insert(id, named) {
            Some(_) => Err(error(node, format!("the id `{id}` is used twice"))),
            None => Ok(()),
        }
    }

    fn arc(&mut self, arc: Node<'a, 'a>) -> Result<(), ReadError> {
        let is_inhibitor = is_inhibitor(arc)?;
        let standard = ["id", "source", "target", "type", "arctype", "inscription"];
        has_only(arc, if self.pipe.is_some() { &pipe::OF_ARCS } else { &standard })?;

        let is_unweighted = is_inhibitor && self.is_left_empty(arc, "inscription");
        let weight = if is_unweighted { 1 } else { self.number(arc, "inscription", 1)? };

        let (place, arcs) = match (self.end(arc, "source")?, self.end(arc, "target")?) {
            (Named::Place(place), Named::Transition(t)) if is_inhibitor => {
                self.inhibitors.push((t, Arc { place, weight }));
                return Ok(());
            }
            _ if is_inhibitor => {
                return Err(error(arc, "an inhibitor arc must lead from a place to a transition".into()));
            }
            (Named::Place(place), Named::Transition(t)) => (place, &mut self.net.transitions[t].inputs),
            (Named::Transition(t), Named::Place(place)) => (place, &mut self.net.transitions[t].outputs),
            _ => return Err(error(arc, "an arc must join a place and a transition".into())),
        };

        match arcs.iter_mut().find(|parallel| parallel.place == place) {
            Some(parallel) => {
                let too_heavy = || error(arc, format!("parallel arcs weigh more than {}", u32::MAX));
                parallel.weight = parallel.weight.checked_add(weight).ok_or_else(too_heavy)?;
            }
            None => arcs.push(Arc { place, weight }),
        }
        Ok(())
    }

    /// PIPE writes an empty label for a place without tokens, and for the weight of an inhibitor arc.
    fn is_left_empty(&self, node: Node<'_, '_>, label: &str) -> bool {
        let labels = node.children().filter(|child| tag(*child) == label);
        let mut texts = labels.flat_map(|label| label.descendants()).filter(Node::is_text);
        self.pipe.is_some() && texts.all(|it| it.text().is_some_and(|text| text.trim().is_empty()))
    }

    /// Reads a label with a number. The default is also the least value: no token in a place, and weight 1
    /// for an arc.
    fn number(&mut self, node: Node<'a, 'a>, label: &str, default: u32) -> Result<u32, ReadError> {
        let mut labels = node.children().filter(|child| tag(*child) == label);
        let Some(element) = labels.next() else { return Ok(default) };
        if let Some(second) = labels.next() {
            return Err(error(second, format!("<{label}> is given twice")));
        }
        let text = text_of(element).unwrap_or_default();
        let (count, inner) = match &mut self.pipe {
            Some(pipe) => (pipe.count(element, text)?, "value"),
            None => (text, "text"),
        };
        count.parse().ok().filter(|number| *number >= default).ok_or_else(|| {
            let max = u32::MAX;
            error(
                element,
                format!(
                    "<{label}> needs a <{inner}> with a whole number from {default} to {max}, not `{text}`"
                ),
            )
        })
    }

    /// Returns the place or transition at an arc's `source` or `target`, following references.
    fn end(&self, arc: Node<'a, 'a>, end: &str) -> Result<Named<'a>, ReadError> {
        let mut id = attribute(arc, end)?;
        for _ in 0..MAX_DEPTH {
            match self.ids.get(id) {
                Some(Named::Reference(other)) => id = other,
                Some(named) => return Ok(*named),
                None => {
                    return Err(error(arc, format!("the arc's {end} `{id}` is not a place or transition")));
                }
            }
        }
        Err(error(arc, format!("the references from the arc's {end} form a cycle")))
    }

    /// Returns the place that a node is, or refers to.
    fn place(&self, named: Named<'a>) -> Option<usize> {
        let referred = |named: &Named<'a>| {
            if let Named::Reference(id) = named { self.ids.get(id).copied() } else { None }
        };
        match std::iter::successors(Some(named), referred).take(MAX_DEPTH).last() {
            Some(Named::Place(place)) => Some(place),
            _ => None,
        }
    }

    fn finish(mut self) -> ExtendedNet {
        let of_place = |(word, named): (&str, Named<'a>)| Some((word.to_owned(), self.place(named)?));
        let names = Names {
            names: self.names.iter().copied().filter_map(of_place).collect(),
            ids: self.place_ids.iter().map(|id| (*id, self.ids[id])).filter_map(of_place).collect(),
        };

        let mut places = HashMap::new();
        let mut transitions = HashMap::new();
        for (name, named) in self.names {
            match named {
                Named::Place(_) => places.insert(name, named),
                Named::Transition(_) => transitions.insert(name, named),
                Named::Reference(_) => None,
            };
        }

        // Names replace ids only if every node of that kind has a name of its own.
        for (names, all) in [(places, self.net.places.len()), (transitions, self.net.transitions.len())] {
            if names.len() != all {
                continue;
            }
            for (name, named) in &names {
                match *named {
                    Named::Place(p) => self.net.places[p].name = (*name).to_owned(),
                    Named::Transition(t) => self.net.transitions[t].name = (*name).to_owned(),
                    Named::Reference(_) => {}
                }
            }
        }

        let rules = Rules::new(&self.net, self.inhibitors, self.capacities, self.priorities);
        ExtendedNet { net: self.net, rules, names }
    }
}

/// Refuses every attribute that is not in `known`, and every child element that is neither known nor ignored.
fn has_only(node: Node<'_, '_>, known: &[&str]) -> Result<(), ReadError> {
    for child in node.children().filter(Node::is_element) {
        let name = tag(child);
        if !known.contains(&name) && !IGNORED.contains(&name) {
            return Err(refusal(child, name, &format!("<{name}>")));
        }
    }
    // The reader takes all others only as elements, so it would miss their values as attributes.
    let is_known =
        |name: &str| known.contains(&name) && ["id", "ref", "source", "target", "type"].contains(&name);
    match node.attributes().map(|attribute| attribute.name()).find(|name| !is_known(name)) {
        Some(name) => Err(refusal(node, name, &format!("the attribute `{name}`"))),
        None => Ok(()),
    }
}

fn refusal(node: Node<'_, '_>, name: &str, what: &str) -> ReadError {
    let name = name.to_lowercase();
    let message = match REFUSED.iter().find(|(_, parts)| parts.iter().any(|part| name.contains(part))) {
        Some((kind, _)) => format!("{kind} nets are not supported, and this one has {what}"),
        None => format!("{what} is not supported"),
    };
    error(node, message + "; export a plain place/transition net (the PNML type `ptnet`)")
}

/// Editors give the type of an arc as an attribute, as `<type value="…"/>`, or as `<arctype>`.
fn is_inhibitor(arc: Node<'_, '_>) -> Result<bool, ReadError> {
    let labels = arc.children().filter(|node| ["type", "arctype"].contains(&tag(*node)));
    let kinds = labels.map(|label| label.attribute("value").or(text_of(label)).unwrap_or("unnamed"));
    let kinds: Vec<&str> = kinds.chain(arc.attribute("type")).collect();
    if let Some(kind) = kinds.iter().find(|kind| !["normal", "inhibitor"].contains(kind)) {
        return Err(refusal(arc, kind, &format!("an arc of the type `{kind}`")));
    }
    let is_inhibitor = kinds.contains(&"inhibitor");
    let in_tool =
        arc.children().filter(|node| tag(*node) == "toolspecific").flat_map(|node| node.descendants());
    let mut words =
        in_tool.flat_map(|node| node.attributes().map(|it| it.value()).chain(node.text()).chain([tag(node)]));
    if is_inhibitor && kinds.contains(&"normal")
        || !is_inhibitor && words.any(|word| word.trim().eq_ignore_ascii_case("inhibitor"))
    {
        return Err(error(
            arc,
            "this arc is marked both as normal and as an inhibitor; give it one <type value=\"…\"/>".into(),
        ));
    }
    Ok(is_inhibitor)
}

fn position_of(node: Node<'_, '_>) -> Option<(f64, f64)> {
    let position = child(child(node, "graphics")?, "position")?;
    let along = |axis| position.attribute(axis)?.parse().ok().filter(|value: &f64| value.abs() < 1e6);
    Some((along("x")?, along("y")?))
}

fn name_of<'a>(node: Node<'a, 'a>) -> Option<&'a str> {
    text_of(child(node, "name")?).filter(|name| !name.is_empty())
}

pub(crate) fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}
