//! A file of either kind, for callers that do not know which they were given.
use crate::{Format, History, HistoryError, ReadOptions, transactions::TransactionHistory};

/// The contents of a history file.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Recording {
    /// Single operations on objects.
    Operations(History),
    /// Transactions on lists or registers.
    Transactions(TransactionHistory),
}

impl Recording {
    /// Reads operations or transactions in any of the formats.
    ///
    /// ```
    /// # use synod_linearizability_histories as synod_linearizability;
    /// use synod_linearizability::{HistoryError, ReadOptions, Recording};
    ///
    /// let read = |text: &str| Recording::read(text, &ReadOptions::default());
    /// assert!(matches!(read("client,op,key,value,start,end\na,put,x,1,1,2"), Ok(Recording::Operations(_))));
    /// let line = r#"{"client":1,"call":3,"return":5,"txn":[["append","x",1]],"ok":true}"#;
    /// assert!(matches!(read(line), Ok(Recording::Transactions(_))));
    /// let error: HistoryError = read(&line.replace('5', "2")).unwrap_err();
    /// assert!(error.to_string().starts_with("line 1: client 1 returns at 2, before its call at 3"));
    /// ```
    pub fn read(text: &str, options: &ReadOptions) -> Result<Recording, HistoryError> {
        // Data types, and the formats of Porcupine, are only for single operations.
        let may_be_transactions = options.data_type.is_none()
            && matches!(options.format, None | Some(Format::Jsonl | Format::Jepsen));
        let events = options.translated(text);
        if !(may_be_transactions && TransactionHistory::is_recognised(&events)) {
            return History::read(text, options).map(Recording::Operations);
        }

        let history =
            TransactionHistory::read(&events).map_err(|error| HistoryError::Transactions(Box::new(error)))?;
        Ok(Recording::Transactions(match &options.initial {
            Some(initial) => history.starting_with(initial.clone()),
            None => history,
        }))
    }
}
