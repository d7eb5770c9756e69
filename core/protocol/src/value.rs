//! The bounds that values of an algorithm have to meet, such as its messages: they are plain data.
use core::{fmt::Debug, hash::Hash};

use serde::{Deserialize, Serialize, de::DeserializeOwned};

/// Plain data that can be cloned, compared and hashed, such as the state of a node.
///
/// `Ord` is deliberately absent: it would spread to every state machine that is replicated.
pub trait Value: Clone + Debug + Eq + Hash + Send + Sync + 'static {}
impl<T: Clone + Debug + Eq + Hash + Send + Sync + 'static> Value for T {}

/// A [`Value`] that can also be serialized into a message, a disk or a trace.
///
/// Generic types derive serde's traits with `#[serde(bound = "")]`.
#[diagnostic::on_unimplemented(note = "with `synod::prelude`, put `#[data]` on `{Self}`")]
pub trait Data: Value + Serialize + DeserializeOwned {}
#[diagnostic::do_not_recommend]
impl<T: Value + Serialize + DeserializeOwned> Data for T {}

/// An uninhabited type, for a node that has no messages, timers, records or events.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Never {}
