//! The messages of a user's own document grow with what is new, and not with the document.
use serde::{Deserialize, Serialize};
use serde_json::json;
use synod_crdt::{
    AddWinsSet, Causal, CrdtError, Document, DocumentVersion, Fugue, LastWriterWins, Lattice, MovableTree,
    NodeId, PnCounter, ProcessId, TwoPhaseSet, lattice,
    replica::{Config, Replica, Request, Timer},
};
use synod_protocol::by_hand::Cluster;

use crate::{ANNA, BEN, trial::joined};

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(remote = "Self")]
struct Note {
    text: Fugue<char>,
    tags: Causal<AddWinsSet<u32>>,
}
lattice!(saved Note { text, tags });

impl Document for Note {
    type Change = u32;
    type Reading = ();

    fn carry_out(&mut self, replica: ProcessId, tag: &u32) -> Result<Self, CrdtError> {
        let text = self.text.insert(replica, self.text.len(), 'x')?;
        Ok(Note { text, tags: self.tags.update(replica, |tags, dot| tags.add(*tag, dot))? })
    }
    fn read(&self) {}
}

fn size(message: &impl Serialize) -> usize {
    serde_json::to_vec(message).expect("plain data").len()
}

#[test]
fn a_replica_relays_only_what_is_new() {
    let mut cluster: Cluster<Replica<Note>, ()> =
        Cluster::with(Config::new((1..=3).map(NodeId)), 3, |_| Ok(()));
    for round in 1..=60 {
        for id in 1..=3 {
            cluster.call(id, id, round.into(), Request::Change(round * 3 + id));
            cluster.fire(id, Timer::Exchange);
        }
        for envelope in &cluster.network {
            assert!(size(&envelope.message) < 1_000, "in round {round}: {:?}", envelope.message);
        }
        cluster.deliver();
    }

    assert_eq!(cluster.node(2).known(), cluster.node(1).known());
    assert!(size(&cluster.node(1).known().document) > 23_000);
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self")]
struct Folder {
    note: Note,
    views: PnCounter,
    cover: LastWriterWins<String>,
    files: MovableTree<u32, ()>,
}
lattice!(saved Folder { note, views, cover, files });

/// Returns a document of which each field is large, and a third of whose tags were removed.
fn large_folder() -> Result<Folder, CrdtError> {
    let mut folder = Folder::default();
    folder.cover.write(ANNA, "x".repeat(2_000))?;
    for number in 1..=300 {
        folder.note.carry_out(ANNA, &number)?;
        folder.views.add(ProcessId((number + 10).into()), 1)?;
        folder.files.put(ANNA, number, 0, ())?;
    }
    folder.note.tags.update_all(ANNA, 100..200, |tags, tag, _| tags.remove(&tag))?;
    Ok(folder)
}

#[test]
fn a_returning_peer_gets_only_what_it_lacks() -> Result<(), CrdtError> {
    let mut server = large_folder()?;
    let mut phone = server.clone();
    // A register is always sent, because a restored replica may have given its stamp to another value.
    let cover = Folder { cover: server.cover.clone(), ..Folder::default() };
    assert_eq!(server.delta_since(&phone.document_version()), cover);
    assert!(size(&phone.note.document_version()) < 250);

    // A register has no IDs, so a new value changes the digest without being a sign of a reused ID.
    let mut renamed = server.clone();
    let title = renamed.cover.write(ANNA, "new".into())?;
    assert_eq!(renamed.delta_since(&phone.document_version()), Folder { cover: title, ..Folder::default() });

    // Removals take no dots, so the two contexts stay equal.
    let text = server.note.text.delete(5)?;
    let tags = server.note.tags.update(ANNA, |tags, _| tags.remove(&17))?;
    let (views, files) = (server.views.add(ANNA, -1)?, server.files.put(ANNA, 1, 2, ())?);
    let missed = Folder { note: Note { text, tags }, views, files, ..Folder::default() };

    let question = postcard::to_vec(&phone.document_version()).expect("plain data");
    let answer = server.delta_since(&postcard::from_bytes(&question).expect("it was just written"));
    assert_eq!(answer, joined(&missed, &cover));
    assert_eq!(phone.new_part_of(&server), missed);
    phone.receive(BEN, &answer)?;
    assert_eq!(phone, server);
    Ok(())
}

#[test]
fn a_set_without_dots_relays_only_new_elements() {
    let mut set = TwoPhaseSet::default();
    set.add(1);
    let before = set.clone();
    let added = set.add(2);
    assert_eq!(before.new_part_of(&set), added);
}

#[test]
fn a_peer_that_does_not_know_a_field_gets_all_of_it() -> Result<(), CrdtError> {
    #[derive(Clone, PartialEq, Eq, Serialize)]
    struct OldNote {
        text: Fugue<char>,
    }
    lattice!(OldNote { text });

    let note = large_folder()?.note;
    let answer = note.delta_since(&OldNote { text: note.text.clone() }.document_version());
    assert_eq!(answer, Note { tags: note.tags, ..Note::default() });
    Ok(())
}

#[test]
fn countless_removals_are_not_listed() {
    let state = json!({"store": [], "context": {"up_to": [[1, u64::MAX]], "beyond": []}});
    let tags: Causal<AddWinsSet<u32>> = serde_json::from_value(state).expect("a state");
    assert_eq!(tags.delta_since(&DocumentVersion::default()), tags);
    assert_eq!(tags.delta_since(&tags.document_version()), Causal::default());
}

#[test]
fn the_answer_to_a_garbled_version_removes_nothing() -> Result<(), CrdtError> {
    let tags = large_folder()?.note.tags;
    let runs = json!([[9, []], [1, [[250, 3], [0, 0], [u64::MAX, 120], [5, u64::MAX]]], [1, [[1, 1]]]]);
    let version = json!({"seen": runs, "removed": runs, "fields": {}});
    let answer = tags.delta_since(&serde_json::from_value(version).expect("it has the form of a version"));
    assert_eq!(joined(&tags, &answer), tags);
    Ok(())
}
