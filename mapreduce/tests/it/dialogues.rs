//! Golden dialogues: what one would show in a lecture, as a play (see `synod_protocol::by_hand::dialogue`).
//! The first node is the coordinator. `UPDATE_DIALOGUES=1 cargo test -p synod-mapreduce` regenerates the
//! files: read the difference before you commit it.
use synod_protocol::dialogues;

use crate::script::Stage;

dialogues! {
    d01_words_are_counted: Stage,
    d02_a_worker_dies: Stage,
    d03_back_from_the_dead: Stage,
    d04_a_straggler_and_its_backup: Stage,
    d05_a_bad_record: Stage,
    d06_the_coordinator_restarts: Stage,
}
