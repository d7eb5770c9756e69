//! Detects the format of a text, and passes it to the reader of that format.
use std::{borrow::Cow, fmt, str::FromStr};

use super::{
    csv, etcd, event_rows, events, jepsen, json, jsonl,
    keys::{Columns, KeyColumns},
    outcomes::{self, Definition, Glossary},
    porcupine, quotes, table, translate, truncate,
};
use crate::{DataType, History, HistoryBuilder, HistoryError, Legend, Value, symbol::Symbol};

/// The file format of a history.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Format {
    /// One JSON object a line, which is Synod's own format; or an array of them; or a table with the same
    /// columns, separated by commas.
    Jsonl,
    /// Jepsen's history: EDN maps with `:process`, `:type`, `:f` and `:value`, one after the other or in one
    /// vector; the same in JSON; or the table that Jepsen prints, alone or in its log. `:ok` took effect,
    /// `:fail` did not, `:info` is unknown.
    Jepsen,
    /// The console logs of Jepsen that come with Porcupine, of an etcd register. Here `:fail :cas` means that
    /// the operation took effect and found something else.
    Etcd,
    /// The logs of a key–value store that come with Porcupine: EDN maps with `:key`, where an absent key
    /// reads as the empty string, or as nil. Also Porcupine's own `Operation`s as JSON, such as the
    /// `operations.json` of etcd.
    PorcupineKv,
}

impl Format {
    /// All formats.
    pub const ALL: [Format; 4] = [Format::Jsonl, Format::Jepsen, Format::Etcd, Format::PorcupineKv];

    /// Returns its name on a command line.
    pub fn name(self) -> &'static str {
        match self {
            Format::Jsonl => "jsonl",
            Format::Jepsen => "jepsen",
            Format::Etcd => "etcd",
            Format::PorcupineKv => "porcupine-kv",
        }
    }

    /// Detects the format from the beginning of a text. The fallback is JSON lines, whose parser then reports
    /// the error.
    pub fn of(text: &str) -> Format {
        Self::detect(text, &Legend::default())
    }

    fn detect(text: &str, legend: &Legend) -> Format {
        let text = text.trim_start_matches('\u{feff}');
        let start = text.trim_start();

        if events::is_table(text) {
            return if start.starts_with("INFO  jepsen.util - ") { Format::Etcd } else { Format::Jepsen };
        }

        if events::is_json(text) {
            return if events::are_jepsens(text, legend) {
                Format::Jepsen
            } else if porcupine::is_recognised(text) {
                Format::PorcupineKv
            } else {
                Format::Jsonl
            };
        }

        if let Some(table) = csv::Csv::of(text, legend).filter(|table| table.is_of_operations) {
            return if event_rows::are_in(&table, legend) { Format::Jepsen } else { Format::Jsonl };
        }

        // Maps of EDN may also be the rows of a table.
        let is_map = start.trim_start_matches('[').starts_with("{:");
        if is_map
            && !json::first_object(text).contains(":type :invoke")
            && !events::are_jepsens(text, legend)
            && table::is_recognised(text, legend)
        {
            return Format::Jsonl;
        }

        // Any other text is read as EDN, in which only Porcupine's events have a `:key`.
        let is_event = |line: &&str| line.contains(":process") || line.contains(":client ");
        let first = start.lines().take(1_000).find(is_event).unwrap_or_default();
        if first.contains(":key ") && first.contains(":f ") {
            Format::PorcupineKv
        } else if !first.is_empty() || start.starts_with([';', '#', '[', '(']) || start.starts_with("{:") {
            Format::Jepsen
        } else {
            Format::Jsonl
        }
    }

    /// Returns the columns of a table of operations that [`History::read`] does not know by their names, and
    /// ignores. Other texts have none.
    ///
    /// ```
    /// # use synod_linearizability_histories as synod_linearizability;
    /// let table = "client,op,key,value,start,end,region\nc1,put,x,1,0.1,0.2,eu\n";
    /// assert_eq!(synod_linearizability::Format::unread_columns(table), ["region"]);
    /// ```
    pub fn unread_columns(text: &str) -> Vec<String> {
        ReadOptions::default().unread_columns(text)
    }
}

impl fmt::Display for Format {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// There is no such format.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("unknown format `{name}`; choose one of {}", Format::ALL.map(Format::name).join(", "))]
pub struct UnknownFormat {
    name: String,
}

impl FromStr for Format {
    type Err = UnknownFormat;

    fn from_str(name: &str) -> Result<Self, UnknownFormat> {
        let known = Self::ALL.into_iter().find(|format| format.name() == name);
        known.ok_or_else(|| UnknownFormat { name: name.to_owned() })
    }
}

/// Options for reading a history. Unset options are inferred from the text.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct ReadOptions {
    /// The file format.
    pub format: Option<Format>,
    /// The data type of the objects.
    pub data_type: Option<DataType>,
    /// The initial value of each object; see [`HistoryBuilder::initial`].
    pub initial: Option<Value>,
    /// The user's meanings for status words, such as `ACK=ok`.
    glossary: Glossary,
    legend: Legend,
}

impl ReadOptions {
    /// Sets the file format.
    pub fn format(mut self, format: Format) -> Self {
        self.format = Some(format);
        self
    }

    /// Sets the data type.
    pub fn data_type(mut self, data_type: DataType) -> Self {
        self.data_type = Some(data_type);
        self
    }

    /// Sets the initial value of each object.
    pub fn initial(mut self, initial: impl Into<Value>) -> Self {
        self.initial = Some(initial.into());
        self
    }

    /// Adds meanings of the words with which a file says how an operation ended. Each parses from the
    /// text that `synod lin --outcome` takes, such as `ACK=ok`.
    pub fn define(mut self, definitions: Vec<Definition>) -> Self {
        self.glossary.0.extend(definitions);
        self
    }

    /// Sets the meanings of the file's columns, operations and values.
    pub fn legend(mut self, legend: Legend) -> Self {
        self.legend = legend;
        self
    }

    /// Returns the columns of a table that have neither a usual name nor a role in the legend.
    #[doc(hidden)]
    pub fn unread_columns(&self, text: &str) -> Vec<String> {
        if self.format_of(text) == Format::Jsonl {
            table::unread_columns(text, &self.legend)
        } else {
            Vec::new()
        }
    }

    /// Returns the members of the first events that have neither a usual name nor a role in the legend.
    #[doc(hidden)]
    pub fn unread_members(&self, text: &str) -> Vec<String> {
        let rows = event_rows::of(text, &self.legend).ok().flatten();
        jepsen::unread_members(&self.translated(rows.as_deref().unwrap_or(text)))
    }

    /// Applies the legend to Jepsen's events, for the reader of transactions. Other texts stay as they are,
    /// and so do malformed events.
    #[doc(hidden)]
    pub fn translated<'a>(&self, text: &'a str) -> Cow<'a, str> {
        if self.format_of(text) == Format::Jsonl {
            return Cow::Borrowed(text);
        }
        match translate::events(text, &self.legend, &self.glossary) {
            Ok(Some(translated)) => Cow::Owned(translated),
            Ok(None) | Err(_) => Cow::Borrowed(text),
        }
    }

    /// Returns the question to ask if the text fits both [`Format::Etcd`] and [`Format::Jepsen`], and has a
    /// failed `cas`, on which these differ.
    #[doc(hidden)]
    pub fn doubtful_swap(&self, text: &str) -> Option<HistoryError> {
        if self.format.is_some() || self.format_of(text) != Format::Etcd {
            return None;
        }
        let index = text.lines().position(|line| line.contains(":fail") && line.contains(":cas"))?;
        let reason = "the verdict may depend on what `:fail :cas` means; pass --format jepsen if nothing happened, or \
                      --format etcd if the register held another value";
        Some(HistoryError::NeedsOption { line: index + 1, reason: reason.to_owned() })
    }

    fn format_of(&self, text: &str) -> Format {
        self.format.unwrap_or_else(|| Format::detect(text, &self.legend))
    }

    fn builder(&self) -> HistoryBuilder {
        let mut builder = HistoryBuilder::default().of_file();
        builder.glossary = self.glossary.clone();
        builder.legend = self.legend.clone();
        if let Some(data_type) = self.data_type {
            builder = builder.data_type(data_type);
        }
        if let Some(initial) = &self.initial {
            builder = builder.initial(initial.clone());
            // An initial value such as `unset` is a value, as if an operation had written it.
            // `interpret_initial` decides about `nil`.
            if initial.characters().contains(char::is_alphabetic) && !csv::is_null(&initial.characters()) {
                builder.legend.values.push((initial.characters(), false));
            }
        }
        builder
    }
}

impl History {
    /// Reads a history in any of the formats.
    ///
    /// ```
    /// # use synod_linearizability_histories as synod_linearizability;
    /// use synod_linearizability::{Format, History, ReadOptions};
    ///
    /// let log = "INFO  jepsen.util - 0\t:invoke\t:write\t3\nINFO  jepsen.util - 0\t:ok\t:write\t3\n";
    /// assert_eq!(Format::of(log), Format::Etcd);
    /// let history = History::read(log, &ReadOptions::default())?;
    /// assert_eq!(history.operation(0).to_string(), "client 0: write(3) → null [1, 2]");
    /// # Ok::<(), synod_linearizability::HistoryError>(())
    /// ```
    ///
    /// # Errors
    /// The text is malformed or ambiguous, as when a column that is not read may be a key, or a status needs
    /// [`ReadOptions::define`].
    pub fn read(text: &str, options: &ReadOptions) -> Result<History, HistoryError> {
        let (history, columns) = Self::read_with_columns(text, options, KeyColumns::default())?;
        columns.refuse_keys(|parts| history.split(parts).is_some())?;

        if let Some(doubt) = history.tally().doubts().first() {
            let word = truncate::brief(&doubt.word);
            let reason = format!("the verdict may depend on `{word}`; {}", outcomes::question(&doubt.word));
            return Err(HistoryError::NeedsOption { line: doubt.first_line, reason });
        }
        Ok(history)
    }

    /// Reads a history with these key columns, and returns its unread columns. The caller must find out
    /// whether one of them is a key, so this does not refuse a column such as `bucket` for its name.
    #[doc(hidden)]
    pub fn read_with_columns(
        text: &str,
        options: &ReadOptions,
        declared: KeyColumns,
    ) -> Result<(History, Columns), HistoryError> {
        let mut history = Self::read_into(options.builder().with_columns(declared), text, options)?;
        let columns = history.take_columns();
        columns.check_found(history.packed().iter().any(|operation| operation.key != Symbol::NONE))?;
        Ok((history, columns))
    }

    fn read_into(
        builder: HistoryBuilder,
        text: &str,
        options: &ReadOptions,
    ) -> Result<History, HistoryError> {
        if let Some(question) = options.doubtful_swap(text) {
            return Err(question);
        }

        let text = text.trim_start_matches('\u{feff}');
        json::refuse_cut_array(text)?;
        match options.format_of(text) {
            Format::Jsonl if table::is_recognised(text, &options.legend) => table::read(builder, text),
            Format::Jsonl => jsonl::read_text(builder, text),
            Format::PorcupineKv | Format::Etcd if etcd::is_recognised(text) => etcd::read(builder, text),
            Format::PorcupineKv if porcupine::is_recognised(text) => porcupine::read(builder, text),
            format => {
                let rows = event_rows::of(text, &options.legend)?;
                let text = rows.as_deref().unwrap_or(text);
                let translated = translate::events(text, &options.legend, &options.glossary)?;
                let text = translated.as_deref().unwrap_or(text);
                // The cells of a table have no types.
                let loose_types = if rows.is_some() { Some(true) } else { options.legend.loose_types };
                jepsen::read(builder, text, format, quotes::Quotes::new(text, loose_types)?)
            }
        }
    }
}
