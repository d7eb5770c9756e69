//! Adapts the examples in the help, which are written for `synod` and Raft, to a program with other
//! algorithms.

/// Returns a subcommand's help with its examples rewritten for this program and algorithm.
pub(crate) fn with(help: &str, program: &str, algorithm: &str) -> String {
    let named = |text: &str| {
        text.replace(" raft", &format!(" {algorithm}")).replace("/raft-", &format!("/{algorithm}-"))
    };
    let rows: Vec<(String, String)> = help
        .lines()
        .map(|line| {
            let Some(example) = line.strip_prefix("  synod ") else {
                return (line.to_owned(), String::new());
            };
            let (words, comment) = example.split_once("  ").unwrap_or((example, ""));
            (format!("  {program} {}", named(words)), named(comment.trim_start()))
        })
        .collect();
    let explained = rows.iter().filter(|(_, comment)| !comment.is_empty());
    let width = explained.map(|(words, _)| words.chars().count()).max().unwrap_or(0);
    let line = |(words, comment): &(String, String)| match comment.is_empty() {
        true => words.clone(),
        false => format!("{words:width$}  {comment}"),
    };
    rows.iter().map(line).collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    #[test]
    fn commands_are_renamed_and_comments_stay_in_one_column() {
        let help = "Examples:
  synod run raft                  five nodes
  synod lin out/raft-1/a.jsonl    writes out/raft-1/b.jsonl

A raft is also a boat.";
        let mine = "Examples:
  lock run lock-service                five nodes
  lock lin out/lock-service-1/a.jsonl  writes out/lock-service-1/b.jsonl

A raft is also a boat.";
        assert_eq!(super::with(help, "lock", "lock-service"), mine);
    }
}
