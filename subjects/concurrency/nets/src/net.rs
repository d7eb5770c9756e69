//! A net, and the firing rule. A marking is a slice with the number of tokens in each place.

/// A place/transition net with weighted arcs, and its initial marking.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Net {
    /// A title for people, which does not affect the analysis.
    pub name: String,
    /// A marking has one number for each of these, in this order.
    pub places: Vec<Place>,
    /// Firing sequences name these by their indices.
    pub transitions: Vec<Transition>,
}

/// A holder of any number of tokens.
#[derive(Clone, Debug, PartialEq)]
pub struct Place {
    /// The word for the place in reports and in a [`Condition`](crate::Condition).
    pub name: String,
    /// The tokens of the initial marking.
    pub tokens: u32,
    /// The position in the file's drawing.
    pub position: Option<(f64, f64)>,
}

/// A transition has at most one input arc and one output arc for each place.
#[derive(Clone, Debug, PartialEq)]
pub struct Transition {
    /// The word for the transition in reports and drawings.
    pub name: String,
    /// The tokens that a firing needs and consumes. Without inputs, the transition is always enabled.
    pub inputs: Vec<Arc>,
    /// The tokens that a firing produces. A place may be both an input and an output.
    pub outputs: Vec<Arc>,
    /// The position in the file's drawing.
    pub position: Option<(f64, f64)>,
}

/// Connects a place with the transition that lists the arc.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Arc {
    /// An index into [`Net::places`].
    pub place: usize,
    /// The number of tokens that one firing moves.
    pub weight: u32,
}

impl Net {
    /// Makes a net without places or transitions.
    pub fn new(name: &str) -> Net {
        Net { name: name.to_owned(), ..Net::default() }
    }

    /// Adds a place, and returns its index.
    pub fn place(&mut self, name: &str, tokens: u32) -> usize {
        self.places.push(Place { name: name.to_owned(), tokens, position: None });
        self.places.len() - 1
    }

    /// Adds a transition. A place that is listed twice gets an arc of weight two.
    pub fn transition(&mut self, name: &str, inputs: &[usize], outputs: &[usize]) {
        let arcs = |places: &[usize]| {
            let mut arcs: Vec<Arc> = Vec::new();
            for &place in places {
                match arcs.iter_mut().find(|arc| arc.place == place) {
                    Some(arc) => arc.weight += 1,
                    None => arcs.push(Arc { place, weight: 1 }),
                }
            }
            arcs
        };
        let inputs = arcs(inputs);
        let outputs = arcs(outputs);
        self.transitions.push(Transition { name: name.to_owned(), inputs, outputs, position: None });
    }

    /// Returns the tokens of each place, in the order of [`Net::places`].
    pub fn initial_marking(&self) -> Vec<u64> {
        self.places.iter().map(|place| place.tokens.into()).collect()
    }
}

impl Transition {
    /// Says whether each input place has at least its arc's weight. Panics if the marking lacks a place that
    /// is looked at.
    #[inline]
    pub fn is_enabled(&self, marking: &[u64]) -> bool {
        self.inputs.iter().all(|arc| marking[arc.place] >= u64::from(arc.weight))
    }

    /// Fires the transition if it is enabled, and returns whether it was.
    pub fn fire(&self, marking: &mut [u64]) -> bool {
        if !self.is_enabled(marking) {
            return false;
        }
        for arc in &self.inputs {
            marking[arc.place] -= u64::from(arc.weight);
        }
        for arc in &self.outputs {
            marking[arc.place] += u64::from(arc.weight);
        }
        true
    }

    /// Returns the places whose tokens a firing changes, each with the change: a column of the incidence
    /// matrix.
    pub fn effect(&self) -> Vec<(usize, i64)> {
        let mut effect: Vec<_> = self.inputs.iter().map(|arc| (arc.place, -i64::from(arc.weight))).collect();
        for arc in &self.outputs {
            match self.inputs.iter().position(|input| input.place == arc.place) {
                Some(at) => effect[at].1 += i64::from(arc.weight),
                None => effect.push((arc.place, arc.weight.into())),
            }
        }
        effect.retain(|(_, change)| *change != 0);
        effect
    }
}
