//! The setting that a measurement varies, and its values.
use std::str::FromStr;

/// A setting with a list of values, such as `nodes=3,5,7`, `node.fanout=1..4` or `network.loss=0%,10%`.
///
/// `A..B` between two whole numbers stands for all of them, including B. Any other value stays as it is, so
/// `1ms..5ms` is one value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Over {
    /// A name that `--set` takes.
    pub setting: String,
    /// The values, one for each row.
    pub values: Vec<String>,
}

const MAX_VALUES: u64 = 1_000;

impl FromStr for Over {
    type Err = String;

    fn from_str(text: &str) -> Result<Over, String> {
        const HOW: &str = "write SETTING=VALUES, such as nodes=3,5,7 or clients=1..10";
        let (setting, list) = text.split_once('=').filter(|(name, _)| !name.trim().is_empty()).ok_or(HOW)?;
        let mut values = Vec::new();
        for value in list.split(',').map(str::trim) {
            let number = |text: &str| text.trim().parse::<u64>().ok();
            // `1..10` and `1..=10` both include 10.
            let range = value
                .split_once("..")
                .and_then(|(from, to)| number(from).zip(number(to.trim_start_matches('='))));
            match range {
                Some((from, to)) if from > to => return Err(format!("{value} is empty; write {to}..{from}")),
                // One value beyond the limit triggers the error below, so a huge range is never expanded in
                // full.
                Some((from, to)) => {
                    values.extend((from..=to).take(MAX_VALUES as usize + 1).map(|value| value.to_string()))
                }
                None if value.is_empty() => return Err(format!("a value is missing; {HOW}")),
                None => values.push(value.to_owned()),
            }
            if values.len() as u64 > MAX_VALUES {
                return Err(format!(
                    "there are more than {MAX_VALUES} values; list fewer, such as 10,100,1000"
                ));
            }
        }
        Ok(Over { setting: setting.trim().to_owned(), values })
    }
}

#[cfg(test)]
mod tests {
    use super::Over;

    #[test]
    fn only_ranges_of_whole_numbers_are_expanded() {
        let over: Over = "a = 1..3, 10,1ms..5ms,7..=8".parse().expect("it is a list");
        assert_eq!((&*over.setting, over.values.join(" ")), ("a", "1 2 3 10 1ms..5ms 7 8".to_owned()));
        let refused = |text: &str| text.parse::<Over>().expect_err(text);
        insta::assert_snapshot!(refused("nodes"), @"write SETTING=VALUES, such as nodes=3,5,7 or clients=1..10");
        insta::assert_snapshot!(refused("=3"), @"write SETTING=VALUES, such as nodes=3,5,7 or clients=1..10");
        insta::assert_snapshot!(refused("nodes=3,,5"), @"a value is missing; write SETTING=VALUES, such as nodes=3,5,7 or clients=1..10");
        insta::assert_snapshot!(refused("nodes=5..3"), @"5..3 is empty; write 3..5");
        insta::assert_snapshot!(refused("nodes=0..18446744073709551615"), @"there are more than 1000 values; list fewer, such as 10,100,1000");
    }
}
