//! Draws a net as a self-contained SVG image.
use crate::{Net, extended::Rules, pnml::escaped};

type Point = (f64, f64);

/// The radius of a place, and half the side of a transition.
const RADIUS: f64 = 16.0;
/// The width of a character of a label, roughly.
const CHARACTER: f64 = 7.0;
const LAYER_HEIGHT: f64 = 100.0;

const STYLE: &str = "<style>text{font:12px sans-serif;fill:#111;paint-order:stroke;stroke:#fff;stroke-width:3px}\
    .middle{text-anchor:middle}.node{fill:#fff;stroke:#111;stroke-width:1.5}.enabled{fill:#8fd19e}\
    .arc{fill:none;stroke:#667;marker-end:url(#head)}.read{stroke-dasharray:4 3;marker-start:url(#head)}</style>\n\
    <marker id=\"head\" viewBox=\"0 0 10 10\" refX=\"10\" refY=\"5\" markerWidth=\"8\" markerHeight=\"8\" \
    orient=\"auto-start-reverse\"><path d=\"M0 0L10 5L0 10z\" fill=\"#667\"/></marker>\n";

const INHIBITOR: &str = "<style>.inhibitor{marker-end:url(#ring)}</style>\n\
    <marker id=\"ring\" viewBox=\"0 0 10 10\" refX=\"10\" refY=\"5\" markerWidth=\"10\" markerHeight=\"10\" \
    orient=\"auto\"><circle cx=\"5\" cy=\"5\" r=\"4\" fill=\"#fff\" stroke=\"#667\"/></marker>\n";

impl Net {
    /// Draws the net with this marking, and fills the transitions that the marking enables. An arc in both
    /// directions is one dashed line. The nodes keep the positions of the file if all have different ones,
    /// and otherwise stand in layers.
    pub fn to_svg(&self, marking: &[u64]) -> String {
        self.draw(&Rules::default(), marking)
    }

    pub(crate) fn draw(&self, rules: &Rules, marking: &[u64]) -> String {
        // Here the places are the first nodes, and the transitions follow.
        let places = self.places.len();
        let mut names: Vec<String> = self
            .places
            .iter()
            .map(|it| it.name.clone())
            .chain(self.transitions.iter().map(|it| it.name.clone()))
            .collect();
        for (place, capacity) in &rules.capacities {
            names[*place] += &format!(" (capacity {capacity})");
        }
        for (t, priority) in rules.priorities.iter().enumerate().filter(|(_, priority)| **priority > 0) {
            names[places + t] += &format!(" (priority {priority})");
        }

        let is_enabled = rules.enabled(self, marking);
        let widths: Vec<f64> = names.iter().map(|name| CHARACTER * name.chars().count() as f64).collect();
        let arcs = self.lines(rules);
        let (points, bend) = match self.positions() {
            Some(points) => (points, 0.0),
            None => (self.layers(&arcs, &widths), 0.25),
        };

        let mut body = String::new();
        let mut low = (f64::MAX, f64::MAX);
        let mut high = (f64::MIN, f64::MIN);
        let mut include = |(x, y): Point| {
            low = (low.0.min(x), low.1.min(y));
            high = (high.0.max(x), high.1.max(y));
        };

        for &Line { from, to, weight, class } in &arcs {
            let a = points[from];
            let b = points[to];
            // An arc that goes back or skips a layer bends, so that it passes beside the nodes on its way.
            let is_direct = b.1 > a.1 && b.1 - a.1 <= LAYER_HEIGHT;
            let bend = if is_direct { 0.0 } else { bend };
            // An inhibitor arc often runs beside an ordinary arc between the same nodes, and would hide
            // behind it.
            let bend = if class == "arc inhibitor" { bend + 0.15 } else { bend };
            let via = ((a.0 + b.0) / 2.0 + bend * (b.1 - a.1), (a.1 + b.1) / 2.0 - bend * (b.0 - a.0));

            let a = border(a, via, from < places);
            let b = border(b, via, to < places);
            let middle = ((a.0 + b.0) / 4.0 + via.0 / 2.0, (a.1 + b.1) / 4.0 + via.1 / 2.0);
            include(middle);
            body += &format!("<path class=\"{class}\" d=\"M{}Q{} {}\"/>\n", pair(a), pair(via), pair(b));
            if weight > 1 {
                body += &text(middle, "middle", &weight.to_string());
            }
        }

        for (node, &(x, y)) in points.iter().enumerate() {
            include((x - RADIUS, y - RADIUS));
            include((x + RADIUS + widths[node], y + RADIUS));
            body += &match node.checked_sub(places) {
                None => place((x, y), marking[node]),
                Some(t) => {
                    let class = if is_enabled(t) { "node enabled" } else { "node" };
                    let x = x - RADIUS;
                    let y = y - RADIUS;
                    let side = 2.0 * RADIUS;
                    format!(
                        "<rect class=\"{class}\" x=\"{x:.0}\" y=\"{y:.0}\" width=\"{side}\" height=\"{side}\"/>\n"
                    )
                }
            };
            body += &text((x + RADIUS + 4.0, y + 12.0), "name", &names[node]);
        }

        let x = low.0 - 20.0;
        let y = low.1 - 20.0;
        let width = high.0 - low.0 + 40.0;
        let height = high.1 - low.1 + 40.0;
        let inhibitor = if rules.inhibitors.is_empty() { "" } else { INHIBITOR };
        let size = format!("width=\"{width:.0}\" height=\"{height:.0}\"");
        format!(
            "<svg xmlns=\"http://www.w3.org/2000/svg\" {size} viewBox=\"{x:.0} {y:.0} {width:.0} {height:.0}\">\n\
             <title>{}</title>\n{STYLE}{inhibitor}<rect x=\"{x:.0}\" y=\"{y:.0}\" {size} fill=\"#fff\"/>\n{body}</svg>\n",
            escaped(&self.name)
        )
    }

    fn lines(&self, rules: &Rules) -> Vec<Line> {
        let mut lines = Vec::new();
        for (node, transition) in (self.places.len()..).zip(&self.transitions) {
            for arc in &transition.inputs {
                let class = if transition.outputs.contains(arc) { "arc read" } else { "arc" };
                lines.push(Line { from: arc.place, to: node, weight: arc.weight, class });
            }
            for arc in transition.outputs.iter().filter(|arc| !transition.inputs.contains(arc)) {
                lines.push(Line { from: node, to: arc.place, weight: arc.weight, class: "arc" });
            }
        }
        for (t, arc) in &rules.inhibitors {
            lines.push(Line {
                from: arc.place,
                to: self.places.len() + t,
                weight: arc.weight,
                class: "arc inhibitor",
            });
        }
        lines
    }

    /// Returns the file's positions, spread out because most editors draw smaller nodes.
    fn positions(&self) -> Option<Vec<Point>> {
        let given =
            self.places.iter().map(|it| it.position).chain(self.transitions.iter().map(|it| it.position));
        let points: Vec<Point> =
            given.map(|point| point.map(|(x, y)| (1.5 * x, 1.5 * y))).collect::<Option<_>>()?;
        let mut rounded: Vec<_> = points.iter().map(|(x, y)| (*x as i64, *y as i64)).collect();
        rounded.sort_unstable();
        rounded.windows(2).all(|two| two[0] != two[1]).then_some(points)
    }

    /// Starts with the marked places. A transition follows the last of its inputs, and a place the first
    /// transition that fills it.
    fn layers(&self, arcs: &[Line], widths: &[f64]) -> Vec<Point> {
        let mut neighbours = vec![Vec::new(); widths.len()];
        let mut inputs = vec![0.0; widths.len()];
        for arc in arcs {
            neighbours[arc.from].push(arc.to);
            inputs[arc.to] += 1.0;
        }

        let mut points = vec![(0.0, 0.0); widths.len()];
        // The sum and the number of the positions above a node that lead to it.
        let mut predecessors = vec![(0.0, 0.0); widths.len()];
        let mut is_placed = vec![false; widths.len()];
        let mut layer: Vec<usize> = (0..self.places.len()).filter(|p| self.places[*p].tokens > 0).collect();
        let mut y = 0.0;
        let mut unreached = 0..widths.len();
        loop {
            if layer.is_empty() {
                let Some(node) = unreached.find(|node| !is_placed[*node]) else { return points };
                layer.push(node);
            }

            let preferred_x =
                |node: usize| (predecessors[node].0 / f64::max(predecessors[node].1, 1.0)) as i64;
            let mut order: Vec<_> = layer.drain(..).map(|node| (preferred_x(node), node as i64)).collect();
            order.sort_unstable();
            order.dedup();

            let room = |node: i64| 2.0 * RADIUS + 24.0 + widths[node as usize].max(40.0);
            let mut x = -order.iter().rev().skip(1).map(|(_, node)| room(*node)).sum::<f64>() / 2.0;
            for &(_, node) in &order {
                points[node as usize] = (x, y);
                is_placed[node as usize] = true;
                x += room(node);
            }

            for node in order.iter().map(|(_, node)| *node as usize) {
                for &next in neighbours[node].iter().filter(|next| !is_placed[**next]) {
                    predecessors[next] = (predecessors[next].0 + points[node].0, predecessors[next].1 + 1.0);
                    if next < self.places.len() || predecessors[next].1 >= inputs[next] {
                        layer.push(next);
                    }
                }
            }
            y += LAYER_HEIGHT;
        }
    }
}

/// An arc between two nodes.
struct Line {
    from: usize,
    to: usize,
    weight: u32,
    class: &'static str,
}

fn place((x, y): Point, tokens: u64) -> String {
    let circle = |class: &str, x: f64, radius: f64| {
        format!("<circle class=\"{class}\" cx=\"{x:.0}\" cy=\"{y:.0}\" r=\"{radius}\"/>\n")
    };
    let dot = |token: u64| circle("token", x + 9.0 * token as f64 - 4.5 * (tokens - 1) as f64, 3.5);
    let inside = if tokens <= 3 {
        (0..tokens).map(dot).collect()
    } else {
        text((x, y + 4.0), "middle", &tokens.to_string())
    };
    circle("node", x, RADIUS) + &inside
}

/// Returns the point where the line from the centre of a node towards `target` leaves the node.
fn border(centre: Point, target: Point, is_round: bool) -> Point {
    let dx = target.0 - centre.0;
    let dy = target.1 - centre.1;
    let length = if is_round { dx.hypot(dy) } else { dx.abs().max(dy.abs()) }.max(1.0);
    (centre.0 + RADIUS * dx / length, centre.1 + RADIUS * dy / length)
}

fn text((x, y): Point, class: &str, content: &str) -> String {
    format!("<text class=\"{class}\" x=\"{x:.0}\" y=\"{y:.0}\">{}</text>\n", escaped(content))
}

fn pair((x, y): Point) -> String {
    format!("{x:.0} {y:.0}")
}
