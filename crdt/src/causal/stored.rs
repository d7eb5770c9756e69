//! The serialized form of a [`Causal`].
use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error};

use super::Causal;
use crate::{
    CausalContext, DotStore,
    loaded::Loaded,
    marks::{First, Marking, read_marked},
    strict::Checked,
};

#[derive(Serialize, Deserialize)]
#[serde(rename = "Causal")]
struct Written<S, C> {
    store: S,
    context: C,
}

impl<S: Serialize> Serialize for Causal<S> {
    fn serialize<Z: Serializer>(&self, serializer: Z) -> Result<Z::Ok, Z::Error> {
        Written { store: &self.store, context: &self.context }.serialize(Marking::new(
            serializer,
            First::List,
            2,
        ))
    }
}

impl<'de, S: DotStore + Serialize + Deserialize<'de>> Deserialize<'de> for Causal<S> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        // The context has the dots of an unknown field too, so skipping that field would remove its data.
        let written: Written<Checked<S>, CausalContext> =
            read_marked(deserializer, First::List, 2, |format| Written::deserialize(format))?;
        let Written { store: Checked(mut store), context } = written;

        // The next update would get a dot that the context lacks, and take the element's place.
        if !store.dots().into_iter().all(|dot| context.contains(dot)) {
            return Err(Error::custom(
                "the state has an element that its context does not know: it was altered",
            ));
        }
        // Joining an empty store changes nothing, but builds the indexes of large maps. Otherwise the first
        // message would pay for that.
        store.join(&context, &S::default(), &CausalContext::default());
        let loaded = Loaded::with(context.runs().map(|(author, _)| author));
        Ok(Causal { store, context, loaded })
    }
}
