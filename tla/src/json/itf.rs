//! Writes values in the Informal Trace Format (ITF) of Apalache's ADR-015.
//!
//! ITF has lists, records and maps, which are all functions in TLA+. A typed reader needs one form for a
//! variable, but a map may be empty in one state, and have the keys `1..n` in the next. So a `Layout` first
//! sees all values of a variable, and then writes them.
use std::collections::{BTreeMap, HashSet};

use serde_json::{Value as Json, json};

use super::{key_text, to_plain};
use crate::value::{Value, View};

/// The form of the values in one place. A part is `None` if no value has it.
pub(crate) struct Layout {
    elements: Option<Box<Layout>>,
    functions: Option<Box<FunctionForm>>,
}

enum FunctionForm {
    List(Layout),
    /// A list with a record in one position and a list in another, which must not turn both into maps.
    Tuple(Vec<Layout>),
    Record(BTreeMap<Value, Layout>),
    Map {
        keys: Layout,
        values: Layout,
    },
}

impl Layout {
    /// Finds the layout that suits all these values.
    pub(crate) fn of<'a>(values: impl IntoIterator<Item = &'a Value>) -> Layout {
        let mut seen = HashSet::new();
        let values: Vec<_> = values.into_iter().filter(|value| seen.insert(*value)).collect();
        let (functions, others): (Vec<&Value>, Vec<_>) =
            values.into_iter().partition(|value| value.is_function());

        let elements: Vec<_> = others.iter().flat_map(|set| set.items()).collect();
        Layout {
            elements: (!elements.is_empty()).then(|| Layout::of(elements).into()),
            functions: (!functions.is_empty()).then(|| FunctionForm::of(&functions).into()),
        }
    }

    /// Writes one of the values that the layout was made for. A model value is the string of its name.
    pub(crate) fn write(&self, value: &Value) -> Json {
        match (value.view(), &self.elements, &self.functions) {
            (View::Int(number), ..) => json!({"#bigint": number.to_string()}),
            (View::Set(elements), Some(layout), _) => json!({"#set": layout.write_all(elements)}),
            (View::Set(_), None, _) => json!({"#set": []}),
            (View::Function(..) | View::Tuple(_), _, Some(form)) => form.write(value),
            _ => to_plain(value),
        }
    }

    fn write_all(&self, values: &[Value]) -> Json {
        values.iter().map(|value| self.write(value)).collect()
    }
}

impl FunctionForm {
    fn of(functions: &[&Value]) -> FunctionForm {
        let items = || functions.iter().flat_map(|function| function.items());
        let pairs = || functions.iter().flat_map(|function| function.pairs());
        let is_list = |value: &Value| matches!(value.view(), View::Tuple(_));

        if functions.iter().all(|function| is_list(function)) {
            let length = functions[0].items().len();
            let column = |index: usize| functions.iter().map(move |function| &function.items()[index]);
            let is_tuple = functions.iter().all(|function| function.items().len() == length)
                && (0..length).any(|index| column(index).all(Value::is_record))
                && (0..length).any(|index| column(index).all(is_list));
            if is_tuple {
                return FunctionForm::Tuple((0..length).map(|index| Layout::of(column(index))).collect());
            }
            return FunctionForm::List(Layout::of(items()));
        }

        if functions.iter().all(|function| function.is_record())
            && pairs().all(|(key, _)| key.as_str().is_some_and(is_identifier))
        {
            let mut fields = BTreeMap::<_, Vec<_>>::new();
            for (key, value) in pairs() {
                fields.entry(key).or_default().push(value);
            }
            return FunctionForm::Record(
                fields.into_iter().map(|(key, values)| (key, Layout::of(values))).collect(),
            );
        }

        let keys: Vec<_> = pairs().map(|(key, _)| key).collect();
        FunctionForm::Map { keys: Layout::of(&keys), values: Layout::of(items()) }
    }

    fn write(&self, function: &Value) -> Json {
        match self {
            FunctionForm::List(layout) => layout.write_all(function.items()),
            FunctionForm::Tuple(layouts) => {
                layouts.iter().zip(function.items()).map(|(layout, item)| layout.write(item)).collect()
            }
            FunctionForm::Record(fields) => {
                function.pairs().map(|(key, value)| (key_text(&key), fields[&key].write(value))).collect()
            }
            FunctionForm::Map { keys, values } => {
                let pairs =
                    function.pairs().map(|(key, value)| json!([keys.write(&key), values.write(value)]));
                json!({"#map": pairs.collect::<Json>()})
            }
        }
    }
}

fn is_identifier(name: &str) -> bool {
    name.starts_with(|first: char| first.is_ascii_alphabetic())
        && name.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '_')
}
