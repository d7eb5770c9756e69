//! Nets of any size.
use crate::Net;

/// The dining philosophers, who take their forks in either order, as in the Model Checking Contest. The net
/// has 3ⁿ markings.
pub fn philosophers(count: usize) -> Net {
    let mut net = Net::new(&format!("{count} philosophers"));
    let forks: Vec<_> = (1..=count).map(|i| net.place(&format!("fork_{i}"), 1)).collect();
    for i in 1..=count {
        let left = forks[i - 1];
        let right = forks[i % count];
        let thinks = net.place(&format!("thinks_{i}"), 1);
        let eats = net.place(&format!("eats_{i}"), 0);
        for (side, first, other_side, second) in
            [("left", left, "right", right), ("right", right, "left", left)]
        {
            let has = net.place(&format!("has_{side}_{i}"), 0);
            net.transition(&format!("take_{side}_{i}"), &[thinks, first], &[has]);
            net.transition(&format!("add_{other_side}_{i}"), &[has, second], &[eats]);
        }
        net.transition(&format!("finish_{i}"), &[eats], &[thinks, left, right]);
    }
    net
}

/// The Kanban system of Ciardo and Tilgner (1996): four cells of a factory, each with this many cards.
pub fn kanban(cards: u32) -> Net {
    let mut net = Net::new(&format!("Kanban with {cards} cards"));
    let [a, b, c, d] = [1, 2, 3, 4].map(|i| {
        let free = net.place(&format!("cards_{i}"), cards);
        let [machine, back, done] =
            ["machine", "back", "done"].map(|name| net.place(&format!("{name}_{i}"), 0));
        net.transition(&format!("redo_{i}"), &[machine], &[back]);
        net.transition(&format!("retry_{i}"), &[back], &[machine]);
        net.transition(&format!("ok_{i}"), &[machine], &[done]);
        (free, machine, done)
    });
    // Each cell is a tuple of places: 0 has its free cards, 1 the parts in its machine, and 2 its finished
    // parts.
    net.transition("enter", &[a.0], &[a.1]);
    net.transition("fork", &[a.2, b.0, c.0], &[a.0, b.1, c.1]);
    net.transition("join", &[b.2, c.2, d.0], &[b.0, c.0, d.1]);
    net.transition("leave", &[d.2], &[d.0]);
    net
}

/// One transaction of two-phase commit with presumed abort.
///
/// A transition has the name of a `CommitEvent` of `synod-atomic-commit`, then the vote or decision, then the
/// participant's number. Transitions for the same event differ after a slash. Messages can be repeated and
/// late, so a transition reads the place that stands for a message, and leaves the token there.
pub fn two_phase_commit(participants: usize) -> Net {
    let mut net = Net::new("two-phase commit");
    let idle = net.place("idle", 1);
    let [voting, committing, forgotten, aborted, commit_sent, abort_sent] =
        ["voting", "committing", "forgotten", "aborted", "commit_sent", "abort_sent"]
            .map(|name| net.place(name, 0));

    let mut began = vec![voting];
    let mut all_counted = vec![voting];
    let mut decided = vec![committing, commit_sent];
    let mut all_acked = vec![committing];

    for i in 1..=participants {
        let mut place = |name: &str| net.place(&format!("{name}_{i}"), 0);
        let [working, prepared, has_committed, has_aborted] =
            ["working", "prepared", "committed", "aborted"].map(&mut place);
        let [yes_sent, uncounted, counted, unacked, acked] =
            ["yes_sent", "uncounted", "counted", "unacked", "acked"].map(place);

        let mut add = |name: &str, reads: &[usize], takes: &[usize], gives: &[usize]| {
            net.transition(
                &name.replace('#', &i.to_string()),
                &[takes, reads].concat(),
                &[gives, reads].concat(),
            );
        };

        add("Prepared_#", &[], &[working], &[prepared, yes_sent]);
        // A participant that has refused tells the others when they ask.
        add("Refused_#", &[], &[working], &[has_aborted, abort_sent]);
        add("GotVote_yes_#", &[voting, yes_sent], &[uncounted], &[counted]);
        add("GotVote_yes_#/again", &[voting, counted], &[], &[]);
        add("GotVote_no_#", &[voting, has_aborted], &[], &[]);
        add("InDoubt_#", &[prepared], &[], &[]);
        add("Learned_commit_#", &[commit_sent], &[prepared], &[has_committed]);
        add("Learned_abort_#", &[abort_sent], &[prepared], &[has_aborted]);
        add("GotAck_#", &[has_committed], &[unacked], &[acked]);
        // The coordinator keeps acknowledgements only in memory.
        add("Restarted/unacked_#", &[], &[acked], &[unacked]);

        began.extend([working, uncounted]);
        all_counted.push(counted);
        decided.push(unacked);
        all_acked.push(acked);
    }

    net.transition("Began", &[idle], &began);
    net.transition("Decided_commit", &all_counted, &decided);
    net.transition("Decided_abort", &[voting], &[aborted, abort_sent]);
    net.transition("Restarted/abort", &[voting], &[aborted, abort_sent]);
    net.transition("Forgot", &all_acked, &[forgotten]);

    let loops = [
        ("SentAgain", committing),
        ("Told_commit", commit_sent),
        ("Told_abort", abort_sent),
        ("Presumed", aborted),
        ("Presumed/forgotten", forgotten),
    ];
    for (name, place) in loops {
        net.transition(name, &[place], &[place]);
    }
    net
}
