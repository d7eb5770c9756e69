//! The arguments of `synod lin`.
use std::{path::PathBuf, time::Duration};

use clap::Args;
use synod_linearizability::{DataType, Format, outcomes::Definition, transactions::Model};

use super::{bytes, time_limit};
use crate::{exit, lin::consistency::RequestedModel};

const LIN_EXAMPLES: &str = "\
Examples:
  # Check a history from `synod run`
  synod lin synod-out/raft-seed-7/history.jsonl

  # Check Jepsen and Porcupine histories, plain or gzipped
  synod lin history.edn jepsen.log h.json.gz

  # Name the data type, and set a time limit
  synod lin --model queue --timeout 10s h.jsonl

  # Check a weaker consistency model
  synod lin --consistency causal h.jsonl

  # Check transactions on lists or registers, as Elle does
  synod lin --consistency read-committed t.jsonl

  # Let registers start at 0 instead of nil
  synod lin --initial 0 history.edn

  # The column `path` names the object
  synod lin --key path h.csv

  # The column `who` names the client
  synod lin --column who=client h.csv

  # The operation `UPSERT` is a put
  synod lin --operation UPSERT=put h.csv

  # The status `ACK` means success
  synod lin --outcome ACK=ok h.csv

  # Print the results as JSON
  synod lin --json *.jsonl

  # Write an HTML timeline that shows where the search failed
  synod lin h.jsonl --html h.html

A history has one JSON object per line. Times may have any unit, and `return` is null if no response \
arrived:
  {\"client\":2,\"call\":7,\"return\":9,\"op\":{\"f\":\"get\",\"key\":1},\"output\":3}

For a transaction, `ok` is true if it committed, false if it aborted, and null if the outcome is unknown:
  {\"client\":1,\"call\":0,\"return\":5,\"txn\":[[\"append\",1,4],[\"r\",2,[3]]],\"ok\":true}

A history may also be a CSV table with this header:
  client,op,key,value,start,end";

#[derive(Clone, Debug, Args)]
#[command(after_help = format!("{LIN_EXAMPLES}\n\n{}", exit::HELP))]
pub(crate) struct LinArgs {
    /// History files, not directories; `-` is standard input
    #[arg(required = true, value_name = "FILE")]
    pub files: Vec<PathBuf>,

    /// The data type [default: inferred from the operations]: register, cas-register, kv, queue, stack, set,
    /// priority-queue, counter, bank, append-log, lock, reentrant-lock, fenced-lock, versioned-kv, etcd. The
    /// last is the whole store of etcd's robustness tests; Jepsen's etcd logs are a cas-register
    #[arg(long, value_name = "MODEL", value_parser = data_type)]
    pub model: Option<DataType>,

    /// Check only this consistency model: linearizable, sequential, causal, read-your-writes,
    /// monotonic-reads, monotonic-writes, writes-follow-reads. For transactions: read-uncommitted,
    /// read-committed, snapshot-isolation, serializable, strict-serializable; the first four also take the
    /// prefix strong-session- or strong- [default: linearizable, and the weaker models if that fails;
    /// strict-serializable for transactions]
    #[arg(long, value_name = "C")]
    pub consistency: Option<RequestedModel>,

    /// The file format [default: detected]: jsonl, jepsen, etcd, porcupine-kv. `etcd` is Porcupine's copy of
    /// Jepsen's etcd logs, where `:fail :cas` means that the comparison failed; in `jepsen` it means that
    /// nothing happened. By default both are tried
    #[arg(long, value_name = "FORMAT")]
    pub format: Option<Format>,

    /// The initial value of a register, a key, a counter, or each bank account. "{0 100, 1 0}" sets accounts
    /// one by one [default: nil; 0 for a counter; 10 for an account, but inferred from the reads in Jepsen
    /// histories]
    #[arg(long, value_name = "VALUE", allow_negative_numbers = true)]
    pub initial: Option<String>,

    /// The column or member that names the object of an operation, besides one called `key`. Separate several
    /// by commas
    #[arg(long, value_name = "COLUMN", value_delimiter = ',')]
    pub key: Vec<String>,

    /// A column or member that is not part of the key; it is ignored even if it would change the verdict
    #[arg(long, value_name = "COLUMN", value_delimiter = ',')]
    pub not_key: Vec<String>,

    /// The role of a column or member: client, op, key, value, output, start, end, latency (times may end in
    /// _s, _ms, _us or _ns), from, to, amount, owner, version, status, code, error, the flags ok, found,
    /// failed and timed-out, type and time of an event, or ignore. NAME may be nested, as in request.key, or
    /// a position, as in column-3 if that has no name. command.0 is the first word of a cell such as
    /// `SET k v`
    #[arg(long, value_name = "NAME=ROLE")]
    pub column: Vec<String>,

    /// The meaning of an operation's name, such as UPSERT=put or PING=ignore. A `*` stands for any text
    #[arg(long, value_name = "NAME=OPERATION")]
    pub operation: Vec<String>,

    /// Whether a text stands for no value (TEXT=absent) or for itself (TEXT=literal). With "Some(*)=unwrap",
    /// the result Some(5) stands for 5
    #[arg(long, value_name = "TEXT=MEANING", allow_hyphen_values = true)]
    pub value: Vec<String>,

    /// Whether 5, 5.0 and "5" are the same key or value [default: refuse a history that mixes types]
    #[arg(long, value_name = "BOOL")]
    pub loose_types: Option<bool>,

    /// Do not check what writes and deletes return, such as a revision or a length
    #[arg(long)]
    pub ignore_write_results: bool,

    /// In a table, read a delete's 1, 0, true or false as whether it removed the key, even if that could be a
    /// return code
    #[arg(long, conflicts_with = "ignore_write_results")]
    pub delete_counts: bool,

    /// Give each row of a table its own client: for tables without clients, or whose clients overlap their
    /// calls
    #[arg(long)]
    pub no_clients: bool,

    /// Read the time 1,5 in a table as 1.5
    #[arg(long)]
    pub decimal_comma: bool,

    /// Leave out the lines that match, such as "WARN*". A `*` stands for any text
    #[arg(long, value_name = "PATTERN", allow_hyphen_values = true)]
    pub skip: Vec<String>,

    /// The meaning of a status or an error: ok, fail (no effect), unknown (may have taken effect), not-found
    /// (a read found no value), or false (a condition did not hold). Repeat it for each word. A WORD with `*`
    /// matches only unfamiliar words, and "*=unknown" matches them all. In get:false=not-found, the word is
    /// defined for one operation
    #[arg(long, value_name = "WORD=MEANING", allow_hyphen_values = true)]
    pub outcome: Vec<Definition>,

    /// Whether the accounts of a bank in a Jepsen history may be overdrawn [default: refuse a history with a
    /// negative balance]
    #[arg(long, value_name = "BOOL")]
    pub negative_balances: Option<bool>,

    /// Time limit for each file; after it the verdict is unknown
    #[arg(long, value_name = "D", value_parser = time_limit, allow_hyphen_values = true)]
    pub timeout: Option<Duration>,

    /// Memory limit for a history and its check, such as 512MB [default: 8GiB for a search, but on Linux at
    /// most a third of what the machine, the container and ulimit allow]
    #[arg(long, value_name = "B", value_parser = bytes)]
    pub memory: Option<usize>,

    /// Print the results as JSON
    #[arg(long)]
    pub json: bool,

    /// Also write the history as a self-contained HTML timeline; takes one FILE only
    #[arg(long, value_name = "OUT")]
    pub html: Option<PathBuf>,
}

/// Users of Elle and Maelstrom pass the names of their workloads and isolation levels.
fn data_type(name: &str) -> Result<DataType, String> {
    if matches!(name.trim_start_matches("txn-"), "list-append" | "rw-register") {
        return Err("transactions need no --model; leave it out".to_owned());
    }
    if name.parse::<Model>().is_ok() {
        return Err(format!("this is an isolation level; pass --consistency {name}"));
    }
    name.parse::<DataType>().map_err(|error| error.to_string())
}
