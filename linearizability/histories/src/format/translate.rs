//! Rewrites events that use the user's names and words as Jepsen events, on the same lines. The readers of
//! operations and of transactions then need no legend.
use super::{
    columns::Column,
    edn::Edn,
    events::{Events, Kind},
    fields::{is_acknowledgement, is_error, is_not_found, yes_or_no},
    legend::Legend,
    outcomes::{Glossary, Meaning, is_indefinite},
    row::Row,
};
use crate::{HistoryError, function::Function};

/// Returns the translated events, or `None` if the user has declared nothing that concerns them.
pub(super) fn events(
    text: &str,
    legend: &Legend,
    glossary: &Glossary,
) -> Result<Option<String>, HistoryError> {
    if legend.columns.is_empty() && legend.operations.is_empty() && glossary.0.is_empty() {
        return Ok(None);
    }

    let mut events = Events::in_lines(text)?;
    let mut translated = String::new();
    let mut lines = 1;
    while let Some((line, form)) = events.next_form()? {
        // Each event stays on its line, so that errors name the right one.
        for _ in lines..line {
            translated.push('\n');
        }
        lines = line;

        if !matches!(form, Edn::Map(_)) {
            // The reader reports this form.
            translated += &format!("{form} ");
        } else if let Some(Members(members)) = Members::of(&form, legend).translated(legend, glossary) {
            // A map that begins with a string would be taken for JSON.
            translated += "{:_ nil";
            for (name, member) in members {
                let is_keyword = !name.is_empty() && name.chars().all(char::is_alphabetic);
                let name = if is_keyword { Edn::Keyword(name) } else { Edn::Scalar(name.into()) };
                translated += &format!(" {name} {member}");
            }
            translated.push('}');
        }
    }
    Ok(Some(translated))
}

/// The members of one event.
struct Members(Vec<(String, Edn)>);

impl Members {
    fn of(event: &Edn, legend: &Legend) -> Self {
        let mut members = Vec::new();
        for (name, mut member) in event.entries().iter().cloned() {
            // A declared member of a map, such as `value.swapped`, becomes a member of the event.
            if let Edn::Map(entries) = &mut member {
                let path = |inner: &Edn| format!("{}.{}", name.text(), inner.text());
                let declared = entries.extract_if(.., |(inner, _)| legend.role(&path(inner)).is_some());
                members.extend(declared.map(|(inner, entry)| (path(&inner), entry)));
            }
            members.push((name.text().into_owned(), member));
        }
        members.retain(|(name, _)| legend.role(name) != Some(None));
        Members(members)
    }

    fn get(&self, name: &str) -> &Edn {
        self.0.iter().find(|(known, _)| known == name).map_or(&Edn::Nil, |(_, member)| member)
    }

    fn set(&mut self, name: &str, member: Edn) {
        self.0.retain(|(known, _)| known != name);
        self.0.push((name.to_owned(), member));
    }

    /// Returns the event with Jepsen's members, or `None` if its operation is ignored.
    fn translated(mut self, legend: &Legend, glossary: &Glossary) -> Option<Self> {
        let role = |name: &str| Some(legend.role(name)??.column);
        let mut declared: Vec<(Column, Edn)> =
            self.0.iter().filter_map(|(name, member)| Some((role(name)?, member.clone()))).collect();
        // The sort puts the name of the operation before its result, and the result before the outcome.
        crate::sort::by_key(&mut declared, |(column, member)| (*column as u8, *member != Edn::Nil));
        self.0.retain(|(name, _)| role(name).is_none());

        for (column, member) in declared.iter().filter(|(_, member)| *member != Edn::Nil).cloned() {
            match column {
                Column::Client => self.set("process", member),
                Column::Op => self.set("f", member),
                Column::Key => self.set("key", member),
                Column::Type => self.set("type", member),
                Column::Time => self.set("time", member),
                Column::Value | Column::Amount => self.set("value", member),
                Column::Owner => self.set("value", Edn::Map(vec![(Edn::Keyword("client".into()), member)])),
                Column::Version => self.set("value", Edn::Vector(vec![self.get("value").clone(), member])),
                _ => {}
            }
        }

        // The operation gets the name that the legend gives it.
        let mut function = None;
        for (_, name) in self.0.iter_mut().filter(|(name, _)| Column::named(name) == Some(Column::Op)) {
            let text = name.text().into_owned();
            let known = legend.function(&text)?;
            if known != text {
                *name = Edn::Scalar(known.into());
            }
            function = function.or(Function::named(&name.text()));
        }

        let member =
            |column| declared.iter().rfind(|(known, _)| *known == column).map(|(_, member)| member.clone());
        if function == Some(Function::Cas)
            && let Some(from) = member(Column::From)
        {
            let to = member(Column::To).unwrap_or_else(|| self.get("value").clone());
            self.set("value", Edn::Vector(vec![from, to]));
        }

        // The type, the declared members and the response may each change the outcome.
        let kind = self.get("type").text().into_owned();
        if Kind::named(&kind).is_none() {
            self.end(&kind, glossary.exact(&kind), function);
        }
        for (column, member) in declared {
            if self.get("type").word() == Some("ok") {
                self.complete(column, member, function, glossary);
            }
        }
        if let Some(function) = function
            && !function.finds_values()
            && self.get("type").word() == Some("ok")
        {
            self.define_response(function, glossary);
        }
        Some(self)
    }

    /// Applies a definition such as `enq:false=fail` to the response of an `:ok`.
    fn define_response(&mut self, function: Function, glossary: &Glossary) {
        let position = |column| self.0.iter().position(|(name, _)| Column::named(name) == Some(column));
        let Some(index) = position(Column::Output).or(position(Column::Value)) else { return };
        let (_, response) = &self.0[index];
        if let meaning @ Some(_) = glossary.scoped(function, &response.text()) {
            self.0.remove(index);
            self.end("ok", meaning, Some(function));
        }
    }

    /// Applies a declared member to an `:ok`.
    fn complete(&mut self, column: Column, member: Edn, function: Option<Function>, glossary: &Glossary) {
        let word = member.text().into_owned();
        let meaning = match (column, yes_or_no(&word)) {
            (Column::Output, _) if function.is_some_and(Function::is_silent) => {
                return self.set("output", member);
            }
            // If the value was a pair of a key and a value, the reader takes the key from the call.
            (Column::Output, _) => return self.set("value", member),
            _ if member == Edn::Nil => return,
            (Column::Found, Some(false)) => Some(Meaning::NotFound),
            (Column::TimedOut | Column::Failed, Some(true)) => Some(Meaning::Unknown),
            (Column::Error, _) if !is_error(&word) => return,
            (Column::Error | Column::Ok | Column::Status | Column::Code, _) => function
                .map_or(glossary.exact(&word), |function| glossary.of(function, &word))
                .or(is_not_found(&word).then_some(Meaning::NotFound))
                .or(is_indefinite(&word).then_some(Meaning::Unknown))
                .or((column != Column::Error && is_acknowledgement(&word)).then_some(Meaning::Ok)),
            _ => return,
        };
        self.end(&word, meaning, function);
    }

    /// Sets the type of a completion. A word without a meaning becomes the type, so that the reader asks for
    /// its meaning.
    fn end(&mut self, word: &str, meaning: Option<Meaning>, function: Option<Function>) {
        let kind = match meaning {
            None => word,
            Some(Meaning::Ok) => "ok",
            Some(Meaning::Unknown) => "info",
            Some(Meaning::NotFound) if function.is_some_and(|function| !function.is_silent()) => {
                let value = if function.is_some_and(Row::is_lookup) { Edn::Nil } else { Edn::Bool(false) };
                self.set("value", value);
                "ok"
            }
            Some(Meaning::Fail | Meaning::NotFound) => "fail",
        };
        self.set("type", Edn::Scalar(kind.into()));
    }
}
