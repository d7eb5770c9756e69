//! Inhibitor arcs, capacities and priorities, PIPE's files, and the names of places.
//!
//! PIPE writes two tokens of the class `Default` as `Default,2`.
use std::collections::BTreeMap;

use insta::assert_snapshot;
use synod_concurrency_nets::{Bound, End, ExtendedNet, Net, Reachability};

const PLACES: usize = 3;

/// A net as matrices, with a firing rule that shares nothing with the crate. A zero is no arc, or no
/// capacity.
#[derive(Debug)]
struct Naive {
    tokens: [u64; PLACES],
    capacities: [u64; PLACES],
    /// The weights of the input, output and inhibitor arcs of each transition, and its priority.
    transitions: Vec<([[u64; PLACES]; 3], u64)>,
}

impl Naive {
    fn new(mut seed: u64) -> Naive {
        let mut one_of = |choices: &[u64]| {
            seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            choices[(seed >> 33) as usize % choices.len()]
        };
        let tokens = [(); PLACES].map(|()| one_of(&[0, 1, 2]));
        let capacities = [(); PLACES].map(|()| one_of(&[0, 0, 0, 0, 2, 3]));
        let count = one_of(&[2, 2, 3, 4]);
        let weights: [&[u64]; 3] = [&[0, 0, 0, 1, 1, 2], &[0, 0, 0, 1, 1, 2], &[0, 0, 0, 0, 0, 0, 1, 3]];
        let transition =
            |_| (weights.map(|all| [(); PLACES].map(|()| one_of(all))), one_of(&[0, 0, 0, 0, 1, 2]));
        Naive { tokens, capacities, transitions: (0..count).map(transition).collect() }
    }

    fn successors(&self, marking: [u64; PLACES]) -> BTreeMap<usize, [u64; PLACES]> {
        let mut all = BTreeMap::new();
        for (t, ([input, output, inhibitor], _)) in self.transitions.iter().enumerate() {
            if (0..PLACES).all(|p| marking[p] >= input[p] && (inhibitor[p] == 0 || marking[p] < inhibitor[p]))
            {
                all.insert(t, std::array::from_fn(|p| marking[p] - input[p] + output[p]));
            }
        }
        all.retain(|_, next: &mut [u64; PLACES]| {
            next.iter().zip(self.capacities).all(|(it, max)| max == 0 || *it <= max)
        });
        let highest = all.keys().map(|t| self.transitions[*t].1).max();
        all.retain(|t, _| Some(self.transitions[*t].1) == highest);
        all
    }

    /// Returns the markings that are reachable from one, unless there are more than 100.
    fn reachable(&self, from: [u64; PLACES]) -> Option<Vec<[u64; PLACES]>> {
        let mut all = vec![from];
        for at in 0..100 {
            let Some(&marking) = all.get(at) else { return Some(all) };
            for next in self.successors(marking).into_values() {
                all.extend(Some(next).filter(|next| !all.contains(next)));
            }
        }
        None
    }

    /// Returns the marking after these transitions have fired from the initial one.
    fn fired(&self, firings: &[usize]) -> [u64; PLACES] {
        let fire = |marking, t| {
            *self.successors(marking).get(t).unwrap_or_else(|| panic!("{firings:?} in {self:?}"))
        };
        firings.iter().fold(self.tokens, fire)
    }

    fn to_pipe(&self) -> String {
        let label = |tag: &str, value: String| format!("<{tag}><value>{value}</value></{tag}>");
        let mut text = String::new();
        for p in 0..PLACES {
            let tokens = label("initialMarking", format!("Default,{}", self.tokens[p]));
            text += &format!(
                "<place id='p{p}'>{tokens}{}</place>",
                label("capacity", self.capacities[p].to_string())
            );
        }
        for (t, (weights, priority)) in self.transitions.iter().enumerate() {
            let timed = label("timed", (*priority == 0).to_string());
            let priority = label("priority", priority.to_string());
            text += &format!("<transition id='t{t}'>{timed}{priority}</transition>");
            for (kind, p) in (0..3)
                .flat_map(|kind| (0..PLACES).map(move |p| (kind, p)))
                .filter(|(kind, p)| weights[*kind][*p] > 0)
            {
                let ends = if kind == 1 {
                    format!("source='t{t}' target='p{p}'")
                } else {
                    format!("source='p{p}' target='t{t}'")
                };
                let weight = label("inscription", format!("Default,{}", weights[kind][p]));
                text += &format!(
                    "<arc {ends}>{weight}<type value='{}'/></arc>",
                    ["normal", "normal", "inhibitor"][kind]
                );
            }
        }
        pipe(&text)
    }
}

fn pipe(content: &str) -> String {
    format!(
        "<pnml><net id='n' type='P/T net'><token id='Default'/><token id='Off' enabled='false'/>\n{content}</net></pnml>"
    )
}

#[test]
#[ignore = "slow"]
fn verdicts_agree_with_a_naive_search() {
    let mut live = 0;
    let mut bounded = 0;
    let mut pumps = 0;
    for naive in (0..3_000).map(Naive::new) {
        let net = ExtendedNet::from_pnml(&naive.to_pipe()).unwrap();
        let found = net.analyse(&[net.condition("p0 >= 3").unwrap()], &mut |states, _| states < 200);
        if let Some(pump) = &found.pump {
            let [once, often] =
                [1, 9].map(|times| naive.fired(&[&pump.prefix[..], &pump.cycle.repeat(times)].concat()));
            assert!(pump.places.iter().all(|place| often[*place] > once[*place]), "{naive:?}");
            assert!(net.extensions().is_empty() || found.end == End::Stopped, "{naive:?}");
            pumps += 1;
        }
        for answer in [&found.deadlock, &found.conditions[0]] {
            if let Reachability::Reachable(Some(witness)) = answer {
                assert_eq!(naive.fired(&witness.firings)[..], witness.marking);
            }
        }
        let Some(all) = naive.reachable(naive.tokens) else { continue };
        let degrees = || all.iter().map(|marking| naive.successors(*marking).len() as u64);
        let counts = (all.len() as u64, degrees().sum(), degrees().filter(|it| *it == 0).count() as u64);
        assert_eq!(
            (found.end, (found.markings, found.firings, found.deadlocks)),
            (End::Complete, counts),
            "{naive:?}"
        );
        let max = |place: usize| all.iter().map(|marking| marking[place]).max().unwrap();
        assert_eq!(found.bounds, (0..PLACES).map(|place| Bound::Exactly(max(place))).collect::<Vec<_>>());
        assert_eq!(found.conditions[0] == Reachability::Unreachable, max(0) < 3);
        let dead_from = |marking| {
            let later = naive.reachable(marking).unwrap();
            (0..naive.transitions.len())
                .filter(|t| !later.iter().any(|it| naive.successors(*it).contains_key(t)))
                .collect::<Vec<_>>()
        };
        assert_eq!(found.dead_transitions, Some(dead_from(naive.tokens)));
        assert_eq!(found.is_live, Some(all.iter().all(|it| dead_from(*it).is_empty())), "{naive:?}");
        live += usize::from(found.is_live == Some(true));
        bounded += 1;
    }
    assert!(live >= 5 && bounded >= 300 && pumps >= 50, "{live} live, {bounded} bounded, {pumps} pumps");
}

#[test]
fn pipes_labels_are_read_or_refused_with_their_line() {
    let marked = |value: &str| {
        format!("<place id='p'><initialMarking><value>{value}</value></initialMarking></place>")
    };
    let rated = |rate: &str| {
        format!(
            "<definition name='r' expression='2'/><transition id='t'><rate><value>{rate}</value></rate></transition>"
        )
    };
    for (value, tokens) in [("2", 2), ("Default,2", 2), ("Off,0,Red,2", 2), ("Default,0", 0), ("", 0)] {
        let untyped = pipe(&(marked(value) + &rated("r"))).replace(" type='P/T net'", "");
        assert_eq!(Net::from_pnml(&untyped).unwrap().initial_marking(), [tokens]);
    }
    let refused = [
        marked("Default,1,Red,1"),
        marked("Default,1") + &marked("Red,1").replace("'p'", "'q'"),
        marked("Off,1"),
        marked("Default,#(q)"),
        marked("2").replace("</place>", "<capacity><value>1</value></capacity></place>"),
        rated("0"),
        rated("#(p)"),
        "<transition id='t' priority='2'/>".into(),
        "<transition id='t'><timed><value>1</value></timed></transition>".into(),
        "<place id='p'><tagged><value>TRUE</value></tagged></place>".into(),
        "<place id='p' invariant='&lt; inf'/>".into(),
    ];
    let errors = refused.map(|content| {
        let error = ExtendedNet::from_pnml(&pipe(&content)).expect_err(&content);
        assert_eq!(error.line, 2, "{content}: {error}");
        error.message
    });
    assert_snapshot!(errors.join("\n"), @"
    coloured nets are not supported, and this one uses the token classes `Default` and `Red`; give each class places of its own
    coloured nets are not supported, and this one uses the token classes `Default` and `Red`; give each class places of its own
    the token class `Off` is used but not enabled; enable it
    <initialMarking> needs a <value> with a whole number from 0 to 4294967295, not `Default,#(q)`
    `p` has 2 tokens and the capacity 1; raise the capacity
    the rate `0` is not a positive number, so it may keep the transition from firing; write a positive number
    the rate `#(p)` is not a positive number, so it may keep the transition from firing; write a positive number
    the attribute `priority` is not supported; export a plain place/transition net (the PNML type `ptnet`)
    <timed> needs `true` or `false`, not `1`
    tagged tokens are not supported; remove the tags
    timed nets are not supported, and this is a timed-arc net of TAPAAL; export it as PNML
    ");
}

#[test]
fn every_spelling_of_an_inhibitor_arc_is_read_and_drawn() {
    let spellings =
        [" type='inhibitor'>", "><type value='inhibitor'/>", "><arctype><text>inhibitor</text></arctype>"];
    let nodes = "<place id='p'><initialMarking><text>1</text></initialMarking></place><transition id='t'/>";
    let content = |arc: &str| format!("{nodes}<arc source='p' target='t'{arc}</arc>");
    let standard = spellings.map(|arc| format!("<pnml><net type='ptnet'>{}</net></pnml>", content(arc)));
    for text in standard
        .into_iter()
        .chain([pipe(&content("><inscription><value/></inscription><type value='inhibitor'/>"))])
    {
        let net = ExtendedNet::from_pnml(&text).unwrap();
        let svg = net.to_svg(&[1]);
        assert!(
            svg.contains("\"arc inhibitor\"")
                && !svg.contains("node enabled")
                && net.to_svg(&[0]).contains("node enabled")
        );
        insta::allow_duplicates! {
            assert_snapshot!(Net::from_pnml(&text).unwrap_err().message, @"a `Net` cannot hold inhibitor arcs; read the file with `ExtendedNet::from_pnml`");
        }
    }
}

#[test]
fn a_word_that_fits_several_places_is_refused() {
    let places = [("p1", "p2"), ("p2", "a"), ("p3", "b"), ("p4", "a+b"), ("p5", "twin"), ("p6", "twin")];
    let place = |(id, name)| format!("<place id='{id}'><name><value>{name}</value></name></place>");
    let reference = "<referencePlace id='r' ref='p1'><name><text>p6</text></name></referencePlace>";
    let net = ExtendedNet::from_pnml(&pipe(&(places.map(place).concat() + reference))).unwrap();
    for text in ["p2", "a + p2 > 1", "b, twin", "a+b", "a+b = 1", "p6"] {
        assert!(net.condition(text).unwrap_err().contains("is ambiguous"), "{text}");
    }
    for (text, place) in
        [("name:p2", 0), ("r", 0), ("id:p2", 1), ("a", 1), ("name:a+b > 0", 3), ("id:p6 = 1", 5)]
    {
        let holds =
            |at| net.condition(text).unwrap().holds(&[0, 1, 2, 3, 4, 5].map(|it| u64::from(it == at)));
        assert_eq!((0..6).filter(|at| holds(*at)).collect::<Vec<_>>(), [place], "{text}");
    }
}
