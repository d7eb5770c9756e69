//! The events of a Jepsen history, however they are written: as maps of EDN or JSON, or as Jepsen prints
//! them, a table with tabs, also among the other lines of its log.
//!
//! ```text
//! {:type :invoke, :process 0, :f :cas, :value [1 2], :time 1234, :index 0}
//! {"type":"invoke","process":0,"f":"cas","value":[1,2],"time":1234,"index":0}
//! INFO [2021-04-13 23:32:29,761] jepsen worker 0 - jepsen.util 0 :invoke :cas [1 2]
//! ```
//!
//! Other tools record such events, too, and have a `client` for the process, or an `op` for the function.
//!
//! Real time is the order of the lines, unless `:index` gives another order. Without an `:index`, `:time`
//! decides.
use super::{
    columns::Column,
    edn::{Edn, Reader},
    fields::{Unread, is_acknowledgement, is_blank, is_failure, is_flag, is_no},
    json::Objects,
    keys::Columns,
    legend::Legend,
    outcomes::question,
    times::moment,
    truncate::brief,
};
use crate::{HistoryError, Value, function::Function, sort};

/// The invocation or completion of one operation.
#[derive(Debug)]
pub(crate) struct Event {
    pub(crate) line: usize,
    /// When it happened, unless the order of the lines says that.
    pub(crate) at: Option<u64>,
    /// Any value names a process.
    pub(crate) process: Edn,
    pub(crate) kind: Kind,
    /// `:f`, which a transaction may leave out.
    pub(crate) function: Option<String>,
    pub(crate) key: Option<Edn>,
    pub(crate) value: Edn,
    /// The response of a write, if it has a member of its own, and the name of that.
    pub(crate) write_response: Option<Box<(String, Edn)>>,
    /// The members that may name the object: those that are not read, and those of declared keys.
    pub(super) others: Vec<(String, Edn)>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Kind {
    Invoke,
    /// The operation took effect.
    Ok,
    /// The operation had no effect.
    Fail,
    /// The outcome is unknown.
    Info,
}

impl Kind {
    pub(super) fn keyword(self) -> &'static str {
        match self {
            Kind::Invoke => ":invoke",
            Kind::Ok => ":ok",
            Kind::Fail => ":fail",
            Kind::Info => ":info",
        }
    }

    pub(super) fn named(word: &str) -> Option<Kind> {
        Some(match word {
            "invoke" => Kind::Invoke,
            "ok" => Kind::Ok,
            "fail" => Kind::Fail,
            "info" => Kind::Info,
            _ => return None,
        })
    }
}

/// A streaming reader of events. It keeps none, because parsed forms are many times as large as their text.
pub(crate) struct Events<'a> {
    syntax: Syntax,
    reader: Reader<'a>,
    /// Whether the reader is inside one vector that holds all events.
    is_vector: bool,
    /// The events in their order, where lines do not give it.
    sorted: Option<std::vec::IntoIter<EventPosition<'a>>>,
    /// Whether the last row of a table ended with an error, whose text may go on in the next lines.
    is_in_error: bool,
    pub(crate) unread: Unread,
    /// Whether an event must name its process. Otherwise that is nil.
    pub(crate) needs_process: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Syntax {
    Maps,
    /// Whether it is a log, in which other lines come between the events.
    Table {
        is_log: bool,
    },
}

/// The position of an event in the text, with its index and time.
struct EventPosition<'a> {
    index: Option<i64>,
    time: Option<i64>,
    rest: &'a str,
    line: usize,
}

/// Selects the index or the time of an event.
type SortKey<'a> = fn(&EventPosition<'a>) -> Option<i64>;

impl<'a> Events<'a> {
    pub(crate) fn new(text: &'a str) -> Result<Self, HistoryError> {
        let mut events = Self::in_lines(text)?;
        if may_run_backwards(text) {
            events.sorted = Self::in_lines(text)?.sort()?.map(Vec::into_iter);
        }
        Ok(events)
    }

    /// Reads the events in line order, for callers that need only the first ones.
    pub(crate) fn in_lines(text: &'a str) -> Result<Self, HistoryError> {
        let syntax = match first_row(text) {
            Some(row) => Syntax::Table { is_log: row.is_logged },
            None => Syntax::Maps,
        };
        let mut reader = if is_json(text) { Reader::json(text) } else { Reader::new(text) };
        let is_vector = syntax == Syntax::Maps && reader.enter_vector()?;
        Ok(Events {
            syntax,
            reader,
            is_vector,
            sorted: None,
            is_in_error: false,
            unread: Unread::default(),
            needs_process: true,
        })
    }

    /// Returns the next event of a client; those of the nemesis say nothing about the object.
    pub(crate) fn next_event(&mut self) -> Result<Option<Event>, HistoryError> {
        loop {
            let Some((at, line, form)) = self.next_in_order()? else { return Ok(None) };
            if let Some(event) = Event::new(at, line, form, &mut self.unread, self.needs_process)? {
                return Ok(Some(event));
            }
        }
    }

    /// Returns the next event in real-time order, as (time, line, form). It has a time only if the events
    /// were sorted by their times.
    fn next_in_order(&mut self) -> Result<Option<(Option<u64>, usize, Edn)>, HistoryError> {
        let Some(sorted) = &mut self.sorted else {
            return Ok(self.next_form()?.map(|(line, form)| (None, line, form)));
        };
        let Some(EventPosition { time, rest, line, .. }) = sorted.next() else { return Ok(None) };
        self.reader = self.reader.moved_to(rest, line);
        self.is_vector = false;
        let at = time.and_then(|time| u64::try_from(time).ok());
        Ok(self.next_form()?.map(|(line, form)| (at, line, form)))
    }

    pub(super) fn next_form(&mut self) -> Result<Option<(usize, Edn)>, HistoryError> {
        if let Syntax::Table { is_log } = self.syntax {
            return self.next_row(is_log);
        }

        if self.is_vector && self.reader.leave_vector()? {
            self.is_vector = false;
            let line = self.reader.skip_to_form()?;
            return match self.reader.next_form()? {
                None => Ok(None),
                Some(form) => {
                    let reason = format!("{} follows the end of the history", brief(&form));
                    Err(HistoryError::Log { line, reason })
                }
            };
        }

        let line = self.reader.skip_to_form()?;
        Ok(self.reader.next_form()?.map(|form| (line, form)))
    }

    fn next_row(&mut self, is_log: bool) -> Result<Option<(usize, Edn)>, HistoryError> {
        loop {
            let rest = self.reader.rest();
            let line = self.reader.line_number();
            let Some(content) = rest.lines().next() else { return Ok(None) };
            let next = rest.find('\n').map_or("", |end| &rest[end + 1..]);
            self.reader = self.reader.moved_to(next, line + 1);

            // To skip this line as other output would lose events.
            if hides_events(content) {
                let reason =
                    "the encoding changes here, as when UTF-16 and UTF-8 are joined; save each part as UTF-8";
                return Err(HistoryError::NeedsOption { line, reason: reason.to_owned() });
            }

            // Lines that are not events are skipped in a log, and in the text of an error.
            match Row::of(content) {
                // The text of an error may mention `:ok`.
                Some(_) if self.is_in_error && !is_log && !is_like_event(content) => {}
                Some(row) => {
                    let (form, has_error) = row.form(line)?;
                    self.is_in_error = has_error;
                    return Ok(Some((line, form)));
                }
                None if (is_log || self.is_in_error) && !is_like_event(content)
                    || content.trim().is_empty() => {}
                None => {
                    let reason = format!(
                        "`{}` is not an event; expected PROCESS :invoke :f VALUE",
                        brief(content.trim())
                    );
                    return Err(HistoryError::Log { line, reason });
                }
            }
        }
    }

    /// Returns all events in the order of their indices, or else of their times, or none if lines have that
    /// order.
    fn sort(mut self) -> Result<Option<Vec<EventPosition<'a>>>, HistoryError> {
        let mut positions = Vec::new();
        let mut stamps = Vec::new();
        loop {
            // The saved position may lie before leading blanks, which the reader skips when it returns here.
            let rest = self.reader.rest();
            let before = self.reader.line_number();
            let Some((_, form)) = self.next_form()? else { break };
            let number = |name| match form.get(name) {
                Some(Edn::Scalar(Value::Number(number))) => Some(*number),
                _ => None,
            };
            let stamp = ["time", "timestamp", "ts"].into_iter().find_map(|name| form.get(name));
            stamps.push(stamp.and_then(|stamp| moment(&stamp.text())));
            positions.push(EventPosition {
                index: number("index"),
                time: number("time"),
                rest,
                line: before,
            });
        }

        if positions.iter().any(|position| position.time.is_none()) && stamps.iter().all(Option::is_some) {
            // Other tools write fractions or dates. Only their order matters, so each becomes its rank.
            let mut sorted = stamps.clone();
            sort::by(&mut sorted, Ord::cmp);
            for (position, stamp) in positions.iter_mut().zip(&stamps) {
                position.time = Some(sorted.partition_point(|earlier| earlier < stamp) as i64);
            }
        }

        let is_in_order = |key: SortKey<'a>, may_be_equal: bool| {
            let keys = positions.iter().filter_map(key);
            keys.clone().zip(keys.skip(1)).all(|(one, next)| one < next || may_be_equal && one == next)
        };
        let index: SortKey<'a> = |position| position.index;
        let time: SortKey<'a> = |position| position.time;
        let has_all = |key: SortKey<'a>| positions.iter().all(|position| key(position).is_some());
        let has_index = positions.iter().any(|position| position.index.is_some());
        if has_index && is_in_order(index, false) || !has_index && is_in_order(time, true) {
            return Ok(None);
        }

        if has_all(index) {
            let mut indices: Vec<Option<i64>> = positions.iter().map(index).collect();
            sort::by(&mut indices, Ord::cmp);
            if indices.windows(2).all(|pair| pair[0] != pair[1]) {
                sort::by_key(&mut positions, |position| position.index);
                // The order of the indices counts, so times that disagree are left out.
                for position in &mut positions {
                    position.time = None;
                }
                return Ok(Some(positions));
            }
        }

        if has_all(time) && positions.iter().all(|position| position.time >= Some(0)) {
            sort::by_key(&mut positions, |position| position.time);
            return Ok(Some(positions));
        }

        let key = if has_index { index } else { time };
        let backwards = positions.windows(2).find(|pair| key(&pair[1]) <= key(&pair[0]));
        Err(HistoryError::Log {
            line: backwards.map_or(1, |pair| pair[1].line),
            reason: "the order of the events is in doubt: `:index` and `:time` run backwards here, or occur twice, \
                     and neither is there for all events to sort them by"
                .to_owned(),
        })
    }
}

impl Event {
    /// Returns `None` for an event of the nemesis, which is Jepsen's fault injector and not a client.
    fn new(
        at: Option<u64>,
        line: usize,
        form: Edn,
        unread: &mut Unread,
        needs_process: bool,
    ) -> Result<Option<Event>, HistoryError> {
        let bad = |reason: String| HistoryError::Log { line, reason };
        let Edn::Map(entries) = form else { return Err(bad(format!("{} is not an event", brief(&form)))) };

        let mut process = None;
        let mut kind = None;
        let mut function = None;
        let mut key = None;
        let mut value = None;
        // Members may have other names than Jepsen's. If an event has both, Jepsen's name counts.
        let mut others = Vec::new();
        let mut keys = Vec::new();
        for (name, entry) in entries {
            let Some(name) = name.word() else { continue };
            if unread.is_key(name) && entry != Edn::Nil && Column::named(name) != Some(Column::Key) {
                keys.push((name.to_owned(), entry.clone()));
            }
            match name {
                "process" => process = Some(entry),
                "type" => kind = Some(entry),
                "f" => function = Some(entry),
                "key" => key = Some(entry),
                "value" => value = Some(entry),
                // The type gives the outcome of an operation, whatever its error is.
                "time" | "index" | "error" => {}
                _ if entry == Edn::Nil => {}
                _ => others.push((Column::named(name), name.to_owned(), entry)),
            }
        }

        let mut take = |column| {
            let index = others.iter().position(|(known, ..)| *known == Some(column))?;
            let (_, name, entry) = others.remove(index);
            Some((name, entry))
        };
        let mut or_synonym = |own: Option<Edn>, column| own.or_else(|| take(column).map(|(_, entry)| entry));
        process = or_synonym(process, Column::Client);
        function = or_synonym(function, Column::Op);
        key = or_synonym(key, Column::Key);
        value = or_synonym(value, Column::Value);
        let output = take(Column::Output).or_else(|| take(Column::Found));

        if needs_process && process.is_none() {
            return Err(lacks_member(line, "process", "client"));
        }
        let process = process.unwrap_or(Edn::Nil);
        if process.word() == Some("nemesis") {
            return Ok(None);
        }
        let kind = kind.ok_or_else(|| lacks_member(line, "type", "type"))?;
        let kind = kind.word().and_then(Kind::named).ok_or_else(|| {
            let reason =
                format!("{} is none of :invoke, :ok, :fail, :info; {}", brief(&kind), question(&kind.text()));
            HistoryError::NeedsOption { line, reason }
        })?;
        let function = match function {
            None | Some(Edn::Nil) => None,
            Some(function) => match function.word() {
                Some(word) => Some(word.to_owned()),
                None => return Err(bad(format!("`:f {}` does not name an operation", brief(&function)))),
            },
        };

        let key = key.filter(|key| *key != Edn::Nil);
        let has_value = value.is_some();
        let value = value.unwrap_or(Edn::Nil);
        let mut event =
            Event { line, at, process, kind, function, key, value, write_response: None, others: keys };
        if kind == Kind::Ok
            && let Some((name, output)) = output
        {
            event.answer(name, output, has_value)?;
        }

        if matches!(kind, Kind::Invoke | Kind::Ok) {
            for (_, name, entry) in &others {
                let key = event.key.as_ref().map(Edn::text).unwrap_or_default();
                unread.check(line, [event.name(), &key], name, &entry.text())?;
            }
        }
        event.others.extend(others.into_iter().map(|(_, name, entry)| (name, entry)));
        Ok(Some(event))
    }

    /// Passes on the members that may name the object.
    pub(crate) fn pass_unread(&self, columns: &mut Columns) {
        for (name, entry) in &self.others {
            columns.cell(name, &entry.text());
        }
    }

    /// Accepts a response that is given beside the value, under this name. A value of nil counts for
    /// `has_value`.
    fn answer(&mut self, name: String, output: Edn, has_value: bool) -> Result<(), HistoryError> {
        let text = output.text();
        let is_ack = is_acknowledgement(&text);

        match self.function.as_deref().and_then(Function::named) {
            Some(function) if function.is_silent() => self.write_response = Some(Box::new((name, output))),
            Some(function) if function.finds_values() && (has_value || is_flag(&name)) => {
                // A read has both a value and a response. The response may be a flag for "not found", a mere
                // status, or the value that was read.
                let is_unset = is_blank(&self.value.text());
                let is_only_status =
                    is_ack && has_value && (output == Edn::Keyword("ok".into()) || self.value != Edn::Nil)
                        || matches!(output, Edn::Map(_)) && self.value != Edn::Nil;

                if is_flag(&name) && is_no(&text) && is_unset {
                    self.value = Edn::Nil;
                } else if !is_only_status && text != self.value.text() {
                    // The value of a `get-and-set` is what it wrote.
                    if is_failure(&text) || is_ack || !is_unset && function != Function::GetAndSet {
                        return Err(HistoryError::unsupported_field(self.line, &name, text, self.name()));
                    }
                    self.value = output;
                }
            }
            // A read without a value has found this word, even if it looks like a status.
            Some(function) if function.finds_values() => self.value = output,
            known if is_ack && (known.is_none() || output.word().is_some()) => {}
            Some(_) if !is_failure(&text) => self.value = output,
            _ => return Err(HistoryError::unsupported_field(self.line, &name, text, self.name())),
        }
        Ok(())
    }

    pub(super) fn name(&self) -> &str {
        self.function.as_deref().unwrap_or("nil")
    }
}

pub(super) fn lacks_member(line: usize, member: &str, role: &str) -> HistoryError {
    let reason = format!("the event has no :{member}; if that has another name, pass --column NAME={role}");
    HistoryError::NeedsOption { line, reason }
}

/// A line of the table.
struct Row<'a> {
    process: &'a str,
    kind: &'a str,
    /// The operation, its value, and an error if there was one.
    rest: &'a str,
    /// Whether something comes before the event, such as the time.
    is_logged: bool,
}

impl<'a> Row<'a> {
    fn of(line: &'a str) -> Option<Self> {
        let mut process: Option<&str> = None;
        let mut from = 0;
        for (words_before, word) in line.split_whitespace().enumerate() {
            from += line[from..].find(word)? + word.len();
            let kind = word.strip_prefix(':').filter(|word| Kind::named(word).is_some());
            if let (Some(kind), Some(process)) = (kind, process) {
                let is_map = process.ends_with(":type") || process.contains('{');
                let is_logged = words_before > 1;
                return (!is_map).then_some(Row { process, kind, rest: &line[from..], is_logged });
            }
            process = Some(word);
        }
        None
    }

    /// Returns the event as a map, and whether an error follows it.
    fn form(&self, line: usize) -> Result<(Edn, bool), HistoryError> {
        let keyword = |name: &str| Edn::Keyword(name.to_owned());
        let mut event = vec![(keyword("type"), keyword(self.kind))];
        let mut forms = Reader::new(self.process).moved_to(self.process, line);
        let process = forms.next_form()?.unwrap_or(Edn::Nil);

        // Events of the nemesis have many forms, so the rest of their lines is not read.
        let mut has_error = true;
        if process.word() != Some("nemesis") {
            let mut forms = forms.moved_to(self.rest, line);
            event.push((keyword("f"), forms.next_form()?.unwrap_or(Edn::Nil)));
            event.push((keyword("value"), forms.next_form()?.unwrap_or(Edn::Nil)));
            let error = forms.rest().trim();
            has_error = !error.is_empty();

            // A number, string or boolean in the place of the error is probably a second value, which must
            // not be dropped silently.
            let is_value = error.starts_with(|first: char| first.is_ascii_digit() || first == '"')
                && !self.rest.contains('\t')
                || error.parse::<i64>().is_ok()
                || error.parse::<bool>().is_ok();
            if is_value && matches!(self.kind, "invoke" | "ok") {
                let reason = format!(
                    "`{}` follows the value of this event, which has one; write a key and a value as a pair, such as [\"k\" 1]",
                    brief(error)
                );
                return Err(HistoryError::NoOperation { line, reason });
            }
        }

        event.push((keyword("process"), process));
        Ok((Edn::Map(event), has_error))
    }
}

/// Returns whether a line is a row of the table, or a damaged one: a keyword follows a process, and then an
/// operation or a tab.
fn is_like_event(line: &str) -> bool {
    let words = line.split_whitespace().collect::<Vec<_>>();
    let is_operation = |word: &str| {
        word.strip_prefix(':').is_some_and(|name| name == "txn" || Function::named(name).is_some())
    };
    // The line begins as an event does: a process, and then a keyword.
    if let [process, kind, ..] = words[..]
        && kind.starts_with(':')
        && (process.parse::<u64>().is_ok() || process == ":nemesis")
    {
        return true;
    }

    // Otherwise look for a process, a type and an operation anywhere in the line, since a prefix may precede
    // them. A `{` in place of the process begins a map.
    words.windows(3).enumerate().any(|(index, row)| {
        let (process, kind, function) = (row[0], row[1], row[2]);
        (index == 0 || process.parse::<u64>().is_ok())
            && !process.contains('{')
            && kind.starts_with(':')
            && is_operation(function)
            && (line.contains('\t') || Kind::named(&kind[1..]).is_some())
    })
}

/// Returns whether a line has events in another encoding. Read as UTF-8, UTF-16 has a NUL beside each letter.
/// Read as UTF-16, UTF-8 has one character for every two bytes, and no line ends.
fn hides_events(line: &str) -> bool {
    if line.is_ascii() && !line.contains('\0') {
        return false;
    }

    let visible = usize::from(Row::of(line).is_some());
    [u16::to_le_bytes, u16::to_be_bytes].into_iter().any(|to_bytes| {
        let bytes: Vec<u8> = line.encode_utf16().flat_map(to_bytes).filter(|byte| *byte != 0).collect();
        String::from_utf8_lossy(&bytes).lines().filter_map(Row::of).count() > visible
    })
}

/// How many lines of a text are searched for the first row of a table.
const LINES: usize = 1_000;

/// Returns the first event of a table, if a text is one.
fn first_row(text: &str) -> Option<Row<'_>> {
    // A text of maps has no table rows.
    let start = text.trim_start();
    let is_map = |start: &str| start.starts_with(['{', '(', '#', ';']);
    if is_map(start) || start.strip_prefix('[').is_some_and(|rest| is_map(rest.trim_start())) {
        return None;
    }
    text.lines().take(LINES).find_map(Row::of)
}

/// Returns whether a text is Jepsen's table, alone or in a log.
pub(crate) fn is_table(text: &str) -> bool {
    first_row(text).is_some()
}

/// Returns whether the objects of a text are events with Jepsen's types. An operation with its start and its
/// end may have a type, too.
pub(super) fn are_jepsens(text: &str, legend: &Legend) -> bool {
    let reader = if is_json(text) { Reader::json } else { Reader::new };
    let kind = |form: Edn| {
        let column = |name: &Edn| Some(legend.meaning(&name.text())?.column);
        let declared = form.entries().iter().find(|(name, _)| column(name) == Some(Column::Type));
        let kind = Kind::named(declared.map(|(_, kind)| kind).or(form.get("type"))?.word()?)?;
        let has_start = form.entries().iter().any(|(name, _)| column(name) == Some(Column::Start));
        if has_start { None } else { Some(kind) }
    };

    let mut kinds =
        Objects::new(text).map_while(|(_, object)| reader(object).next_form().ok()?).map(kind).peekable();
    // Other tools also begin with `invoke`, but go on with `return`.
    kinds.peek().is_some() && kinds.find(|kind| *kind != Some(Kind::Invoke)) != Some(None)
}

/// Returns whether the first map of a text has strings for keys, as JSON has and no map of Jepsen's.
pub(crate) fn is_json(text: &str) -> bool {
    let start = text.trim_start().trim_start_matches('[').trim_start();
    start.strip_prefix('{').is_some_and(|rest| rest.trim_start().starts_with('"'))
}

/// Returns whether the events may be out of order: an index is not greater than the one before it or, without
/// indices, a time is less. This scans the text without parsing it, so a match may be part of a value. Such a
/// false positive only costs a pass of `sort`, which then finds the events in order.
fn may_run_backwards(text: &str) -> bool {
    let numbers = |name: &'static str| {
        text.match_indices(name).filter_map(move |(index, _)| {
            let rest = text[index + name.len()..].trim_start_matches(['"', ':', ' ']);
            let end = rest.find(|c: char| !c.is_ascii_digit()).unwrap_or(rest.len());
            rest[..end].parse::<u64>().ok()
        })
    };

    let [index_name, time_name] = if is_json(text) { ["\"index", "\"time"] } else { [":index", ":time"] };
    let mut indices = numbers(index_name).peekable();
    if indices.peek().is_some() {
        return !indices.is_sorted_by(|one, next| one < next);
    }

    let has_whole_times = text.match_indices(time_name).all(|(index, name)| {
        let rest = text[index + name.len()..].trim_start_matches(['"', ':', ' ']);
        !rest.trim_start_matches(char::is_numeric).starts_with(['.', '-'])
    });
    let has_stamps = ["timestamp", "\"ts\"", ":ts "].iter().any(|name| text.contains(name));
    !has_whole_times || has_stamps || !numbers(time_name).is_sorted()
}
