//! Reading, writing and drawing.
use insta::assert_snapshot;
use synod_concurrency_nets::{Arc, Net, models};

/// Returns a document whose page has this content, from line 3 on.
fn document(kind: &str, page: &str) -> String {
    format!(
        "<pnml><net id='n' type='http://www.pnml.org/version-2009/grammar/{kind}'>\n<page id='g'><place id='p'/><transition id='t'/>\n{page}</page></net></pnml>"
    )
}

#[test]
fn a_written_net_is_read_back() {
    let mut net = models::kanban(5);
    net.transition("a < b & c", &[0, 0, 1], &[2]);
    assert_eq!(Net::from_pnml(&net.to_pnml()), Ok(net));
}

#[test]
fn pages_references_and_parallel_arcs_are_flattened() {
    let page = "<arc id='a' source='r' target='t'><inscription><graphics/><text> 2 </text></inscription></arc>
        <page id='h'><referencePlace id='r' ref='p'/><toolspecific tool='x'><place id='p'/></toolspecific></page>
        <arc id='b' source='p' target='t'><arctype><text>normal</text></arctype></arc>";
    let net = Net::from_pnml(&document("ptnet", page)).unwrap();
    assert_eq!((net.places.len(), &*net.transitions[0].inputs), (1, &[Arc { place: 0, weight: 3 }][..]));
}

#[test]
fn names_that_repeat_give_way_to_ids() {
    let mut net = Net::new("twins");
    net.place("same", 0);
    net.place("same", 0);
    assert_eq!(Net::from_pnml(&net.to_pnml()).unwrap().places[1].name, "p1");
}

#[test]
fn mistakes_and_other_kinds_of_net_are_named_with_their_line() {
    let refused = |text: &str, line: usize| {
        let error = Net::from_pnml(text).expect_err(text);
        assert_eq!(error.line, line, "{text}: {error}");
        error.message
    };
    assert_snapshot!(refused(&document("symmetricnet", ""), 1), @"coloured nets are not supported, and this one has the net type `symmetricnet`; export a plain place/transition net (the PNML type `ptnet`)");
    assert_snapshot!(refused(&document("tpn", ""), 1), @"timed nets are not supported, and this one has the net type `tpn`; export a plain place/transition net (the PNML type `ptnet`)");
    assert_snapshot!(refused("<html/>", 1), @"this is not PNML: it has no <net> within <pnml>");
    assert_snapshot!(refused("<pnml>\n<net>\n", 2), @"this is not well-formed XML: the root node was opened but never closed");
    assert_snapshot!(refused(&"<a b='/>'>".repeat(100_000), 1), @"elements are nested more than 100 deep");
    assert_snapshot!(refused(&format!("<a><!--> <b ' -->{}", "<a>".repeat(200)), 1), @"elements are nested more than 100 deep");
    let pages = [
        "<place id='q'><hlinitialMarking/></place>",
        "<transition id='u'><delay/></transition>",
        "<arc id='a' source='p' target='t' type='timed'/>",
        "<arc id='a' source='t' target='p' type='inhibitor'/>",
        "<arc id='a' source='p' target='t' type='normal'><type value='inhibitor'/></arc>",
        "<arc id='a' source='p' target='t'><toolspecific><inhibitor/></toolspecific></arc>",
        "<arc id='a' source='p' target='t'><arctype><text>reset</text></arctype></arc>",
        "<arc id='a' source='p' target='t' arctype='inhibitor'/>",
        "<place id='q'><capacity><text>1</text></capacity></place>",
        "<place id='q' initialMarking='1'/>",
        "<place id='q'><initialMarking><text>-1</text></initialMarking></place>",
        "<place id='q'><initialMarking><text>1<!-- -->0</text></initialMarking></place>",
        "<place id='q'><initialMarking>1</initialMarking></place>",
        "<arc id='a' source='p' target='t'><inscription><text>0</text></inscription></arc>",
        "<arc id='a' source='p' target='p'/>",
        "<arc id='a' source='p' target='x'/>",
        "<referencePlace id='r' ref='r'/><arc id='a' source='r' target='t'/>",
        "<place id='t'/>",
        "<place/>",
        "<place id='q'>",
    ];
    assert_snapshot!(pages.map(|page| refused(&document("ptnet", page), 3)).join("\n"), @r#"
    coloured nets are not supported, and this one has <hlinitialMarking>; export a plain place/transition net (the PNML type `ptnet`)
    timed nets are not supported, and this one has <delay>; export a plain place/transition net (the PNML type `ptnet`)
    timed nets are not supported, and this one has an arc of the type `timed`; export a plain place/transition net (the PNML type `ptnet`)
    an inhibitor arc must lead from a place to a transition
    this arc is marked both as normal and as an inhibitor; give it one <type value="…"/>
    this arc is marked both as normal and as an inhibitor; give it one <type value="…"/>
    an arc of the type `reset` is not supported; export a plain place/transition net (the PNML type `ptnet`)
    the attribute `arctype` is not supported; export a plain place/transition net (the PNML type `ptnet`)
    <capacity> is not supported; export a plain place/transition net (the PNML type `ptnet`)
    the attribute `initialMarking` is not supported; export a plain place/transition net (the PNML type `ptnet`)
    <initialMarking> needs a <text> with a whole number from 0 to 4294967295, not `-1`
    <initialMarking> needs a <text> with a whole number from 0 to 4294967295, not ``
    <initialMarking> needs a <text> with a whole number from 0 to 4294967295, not ``
    <inscription> needs a <text> with a whole number from 1 to 4294967295, not `0`
    an arc must join a place and a transition
    the arc's target `x` is not a place or transition
    the references from the arc's source form a cycle
    the id `t` is used twice
    <place> needs the attribute `id`
    this is not well-formed XML: expected 'place' tag, not 'page' at 3:15
    "#);
}

#[test]
fn a_drawing_has_every_node_at_a_place_of_its_own() {
    let mut generated = models::philosophers(3);
    generated.transition("<alone>", &[], &[]);
    let with_positions = Net::from_pnml(include_str!("../../models/mutex.pnml")).unwrap();
    for (net, enabled, arcs) in [(generated, 7, 48), (with_positions, 2, 16)] {
        let text = net.to_svg(&net.initial_marking());
        let svg = roxmltree::Document::parse(&text).unwrap();
        let of_class = |class| svg.descendants().filter(move |node| node.attribute("class") == Some(class));
        assert_eq!((of_class("node enabled").count(), of_class("arc").count()), (enabled, arcs));
        assert_eq!(of_class("token").count() as u64, net.initial_marking().iter().sum::<u64>());
        let labels: std::collections::BTreeSet<_> =
            of_class("name").map(|it| (it.attribute("x"), it.attribute("y"))).collect();
        assert_eq!(labels.len(), net.places.len() + net.transitions.len());
    }
}

#[test]
fn the_file_of_two_phase_commit_is_the_net_of_the_replay() {
    assert_eq!(
        Net::from_pnml(include_str!("../../models/two-phase-commit.pnml")),
        Ok(models::two_phase_commit(2))
    );
}
