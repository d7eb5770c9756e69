//! `-D NAME=VALUE`: the properties of a Hadoop job, by their names of today and by those of Hadoop 1.
//!
//! There are four kinds: supported ones that change the output, ones that only tune a cluster, unsupported
//! ones that change the output, and the user's own. Programs get all of them as environment variables.
use std::str::FromStr;

use synod_mapreduce_files::{Error, KeyPart, Streaming};

/// Earlier names, and what they are called today.
const LEGACY_NAMES: [(&str, &str); 27] = [
    ("mapred.reduce.tasks", "mapreduce.job.reduces"),
    ("mapred.map.tasks", "mapreduce.job.maps"),
    ("mapred.job.name", "mapreduce.job.name"),
    ("mapred.task.timeout", "mapreduce.task.timeout"),
    ("mapred.map.max.attempts", "mapreduce.map.maxattempts"),
    ("mapred.reduce.max.attempts", "mapreduce.reduce.maxattempts"),
    ("mapred.min.split.size", "mapreduce.input.fileinputformat.split.minsize"),
    ("mapred.max.split.size", "mapreduce.input.fileinputformat.split.maxsize"),
    ("mapred.line.input.format.linespermap", "mapreduce.input.lineinputformat.linespermap"),
    ("mapred.input.dir.recursive", "mapreduce.input.fileinputformat.input.dir.recursive"),
    ("mapred.output.compress", "mapreduce.output.fileoutputformat.compress"),
    ("mapred.output.compression.codec", "mapreduce.output.fileoutputformat.compress.codec"),
    ("mapred.output.compression.type", "mapreduce.output.fileoutputformat.compress.type"),
    ("mapred.textoutputformat.separator", "mapreduce.output.textoutputformat.separator"),
    ("mapred.text.key.partitioner.options", "mapreduce.partition.keypartitioner.options"),
    ("mapred.text.key.comparator.options", "mapreduce.partition.keycomparator.options"),
    ("mapred.output.key.comparator.class", "mapreduce.job.output.key.comparator.class"),
    ("mapred.output.value.groupfn.class", "mapreduce.job.output.group.comparator.class"),
    ("mapred.partitioner.class", "mapreduce.job.partitioner.class"),
    ("mapreduce.partitioner.class", "mapreduce.job.partitioner.class"),
    ("map.output.key.field.separator", "mapreduce.map.output.key.field.separator"),
    ("mapred.compress.map.output", "mapreduce.map.output.compress"),
    ("mapred.map.output.compression.codec", "mapreduce.map.output.compress.codec"),
    ("mapred.job.queue.name", "mapreduce.job.queuename"),
    ("mapred.skip.map.max.skip.records", "mapreduce.map.skip.maxrecords"),
    ("fs.default.name", "fs.defaultFS"),
    ("stream.num.reduce.output.fields", "stream.num.reduce.output.key.fields"),
];

/// Properties that say how fast or where a cluster works, by the beginnings of their names. The output is the
/// same without them.
const TUNING_PREFIXES: [&str; 49] = [
    "mapreduce.job.name",
    "mapreduce.job.queuename",
    "mapreduce.job.priority",
    "mapreduce.job.tags",
    "mapreduce.job.user",
    "mapreduce.job.acl",
    "mapreduce.job.jvm",
    "mapreduce.job.ubertask",
    "mapreduce.job.reduce.slowstart",
    "mapreduce.job.running",
    "mapreduce.job.speculative",
    "mapreduce.job.counters",
    "mapreduce.job.end-notification",
    "mapreduce.map.memory",
    "mapreduce.map.cpu",
    "mapreduce.map.java",
    "mapreduce.map.log",
    "mapreduce.map.sort.spill",
    "mapreduce.map.speculative",
    "mapreduce.map.output.compress",
    "mapreduce.reduce.memory",
    "mapreduce.reduce.cpu",
    "mapreduce.reduce.java",
    "mapreduce.reduce.log",
    "mapreduce.reduce.speculative",
    "mapreduce.reduce.shuffle",
    "mapreduce.reduce.input",
    "mapreduce.reduce.merge",
    "mapreduce.task.io",
    "mapreduce.task.profile",
    "mapreduce.task.userlog",
    "mapreduce.tasktracker",
    "mapreduce.jobtracker",
    "mapreduce.jobhistory",
    "mapreduce.client",
    "mapreduce.cluster",
    "mapreduce.framework",
    "mapreduce.am",
    "mapreduce.fileoutputcommitter.algorithm",
    "mapreduce.input.fileinputformat.input.dir.recursive",
    "mapreduce.input.fileinputformat.list-status",
    "mapreduce.output.fileoutputformat.compress.type",
    "mapred.child.java",
    "mapred.map.tasks.speculative",
    "mapred.reduce.tasks.speculative",
    "mapred.job",
    "stream.tmpdir",
    "stream.joindelay",
    "stream.jobconf.truncate",
];

/// Unsupported properties that change the output, with the remedy. Most look like a user's own.
const REFUSED: [(&str, &str); 7] = [
    (
        "textinputformat.record.delimiter",
        "mappers read lines, so turn the delimiter into a line feed first, as `tr ';' '\\n'` does",
    ),
    (
        "mapreduce.job.output.group.comparator.class",
        "a reducer reads each pair with its own key, so let it compare the fields that make a group",
    ),
    ("fs.defaultFS", "jobs read and write files of this machine, so copy them here and leave it out"),
    ("fs.local.block.size", "set mapreduce.input.fileinputformat.split.maxsize instead"),
    ("tmpfiles", "give the files with -files"),
    ("tmparchives", "unpack the archive, and give the folder with -files FOLDER#NAME"),
    ("tmpjars", "no Java classes run here, so leave it out"),
];

/// Returns the class's name without its package, because Hadoop has most classes in both its old `mapred` and
/// its new `mapreduce` API.
pub(crate) fn class_name(class: &str) -> &str {
    class.rsplit('.').next().unwrap_or(class)
}

/// Returns what a property is called today.
fn current_name(name: &str) -> &str {
    LEGACY_NAMES.iter().find(|(earlier, _)| *earlier == name).map_or(name, |(_, now)| now)
}

fn is_tuning(name: &str) -> bool {
    TUNING_PREFIXES.iter().any(|start| name.starts_with(start))
}

/// Replaces each `${NAME}` in the values with the value of that property, as Hadoop does.
///
/// # Errors
/// Fails if a value refers to itself, or if one that can change the output refers to an unknown name, which
/// Hadoop may know from elsewhere.
pub(crate) fn expand(properties: &[(String, String)]) -> Result<Vec<(String, String)>, Error> {
    /// This is Hadoop's limit.
    const MAX_REPLACEMENTS: usize = 20;

    let mut expanded = properties.to_vec();
    for (name, value) in &mut expanded {
        let mut replacements = 0;
        let mut from = 0;
        while let Some((at, wanted)) = reference(value, from) {
            let end = at + wanted.len() + "${}".len();
            let found = properties.iter().rev().find(|(name, _)| current_name(name) == current_name(wanted));
            let Some((_, text)) = found else {
                if !is_tuning(current_name(name)) {
                    return Err(Error::Usage(format!(
                        "-D {name}: `${{{wanted}}}` has no value: add -D {wanted}=VALUE"
                    )));
                }
                from = end;
                continue;
            };

            replacements += 1;
            if replacements > MAX_REPLACEMENTS {
                return Err(Error::Usage(format!(
                    "-D {name}: its value refers to itself, or to more than {MAX_REPLACEMENTS} properties"
                )));
            }
            value.replace_range(at..end, text);
        }
    }
    Ok(expanded)
}

/// Returns the offset and the name of the first `${NAME}` at or after `from`.
fn reference(value: &str, from: usize) -> Option<(usize, &str)> {
    for (at, _) in value[from..].match_indices("${") {
        let (name, _) = value[from + at + 2..].split_once('}')?;
        if !name.is_empty() && !name.contains(['$', ' ']) {
            return Some((from + at, name));
        }
    }
    None
}

/// Applies the properties and `-partitioner` to the job, and returns their number of reduce tasks.
///
/// # Errors
/// A value cannot be read, or the property is not supported, or would have no effect.
pub(crate) fn set(
    streaming: &mut Streaming,
    properties: &[(String, String)],
    partitioner: Option<&str>,
) -> Result<Option<u32>, Error> {
    let mut reducers = None;
    let named: Vec<(&str, &str)> =
        properties.iter().map(|(name, value)| (current_name(name), &value[..])).collect();
    let value = |wanted: &str| named.iter().rev().find(|(name, _)| *name == wanted).map(|(_, value)| *value);
    for ((name, value), (given_name, _)) in named.iter().zip(properties) {
        set_one(streaming, &mut reducers, name, value, given_name)?;
    }

    // Hadoop takes the last program's lines apart, and writes its own separator between key and value.
    let separators = ["stream.map.output", "stream.reduce.input", "stream.reduce.output"];
    if separators.iter().any(|stream| value(&format!("{stream}.field.separator")).is_some()) {
        streaming.output.separator.get_or_insert_with(|| "\t".into());
    }

    let parts = |name: &str| value(name).map_or(Ok(Vec::new()), KeyPart::parse);
    let partition = "mapreduce.partition.keypartitioner.options";
    match partitioner.or(value("mapreduce.job.partitioner.class")).map(class_name) {
        Some("KeyFieldBasedPartitioner") => {
            // The number of fields takes precedence, as in Hadoop.
            streaming.keys.partition = match value("num.key.fields.for.partition") {
                Some(fields) => KeyPart::parse(&format!("-k1,{fields}"))?,
                None => parts(partition)?,
            };
        }
        None | Some("HashPartitioner") if value(partition).is_some() => {
            return Err(ignored(
                partition,
                "-partitioner org.apache.hadoop.mapred.lib.KeyFieldBasedPartitioner",
            ));
        }
        None | Some("HashPartitioner") => {}
        Some(other) => {
            return Err(unsupported(
                "-partitioner",
                other,
                "KeyFieldBasedPartitioner and HashPartitioner are",
            ));
        }
    }

    let class = "mapreduce.job.output.key.comparator.class";
    let options = "mapreduce.partition.keycomparator.options";
    match value(class).map(class_name) {
        Some("KeyFieldBasedComparator") => streaming.keys.order = parts(options)?,
        None if value(options).is_some() => {
            let comparator = "org.apache.hadoop.mapreduce.lib.partition.KeyFieldBasedComparator";
            return Err(ignored(options, &format!("-D {class}={comparator}")));
        }
        None => {}
        Some(other) => return Err(unsupported(class, other, "KeyFieldBasedComparator is")),
    }
    Ok(reducers)
}

/// Applies one property. `name` is its current name, and `given_name` the spelling that the user gave, for
/// error messages.
fn set_one(
    streaming: &mut Streaming,
    reducers: &mut Option<u32>,
    name: &str,
    value: &str,
    given_name: &str,
) -> Result<(), Error> {
    let keys = &mut streaming.keys;
    let is_true = || match value.trim() {
        "true" => Ok(true),
        "false" => Ok(false),
        _ => Err(Error::Usage(format!("-D {given_name}={value}: write true or false"))),
    };

    match name {
        "mapreduce.job.reduces" => *reducers = Some(number(given_name, value)?),
        "mapreduce.job.maps" => streaming.splits.pieces = number(given_name, value)?,
        "mapreduce.input.fileinputformat.split.minsize" => {
            streaming.splits.at_least = number(given_name, value)?
        }
        "mapreduce.input.fileinputformat.split.maxsize" => {
            streaming.splits.at_most = Some(number(given_name, value)?)
        }
        // Hadoop's unit is the millisecond.
        "mapreduce.task.timeout" => streaming.timeout = number::<u64>(given_name, value)?.div_ceil(1_000),
        "mapreduce.map.maxattempts" | "mapreduce.reduce.maxattempts" => {
            streaming.tries = number(given_name, value)?
        }
        "mapreduce.output.textoutputformat.separator" => streaming.output.separator = Some(value.into()),
        "mapreduce.output.fileoutputformat.compress" => streaming.output.gzip = is_true()?,
        "mapreduce.output.fileoutputformat.compress.codec" if class_name(value) == "GzipCodec" => {}
        "mapreduce.output.fileoutputformat.compress.codec" => {
            return Err(unsupported(given_name, value, "GzipCodec is"));
        }
        "mapreduce.fileoutputcommitter.marksuccessfuljobs" => streaming.marks_success = is_true()?,
        "mapreduce.map.output.key.field.separator" => keys.part_separator = value.into(),
        "stream.map.output.field.separator" => keys.separator = value.into(),
        "stream.num.map.output.key.fields" => keys.fields = number(given_name, value)?,
        "stream.reduce.input.field.separator" => keys.reducer_separator = value.into(),
        "stream.reduce.output.field.separator" => {
            streaming.output.reducer_keys.get_or_insert(("\t".into(), 1)).0 = value.into();
        }
        "stream.num.reduce.output.key.fields" => {
            streaming.output.reducer_keys.get_or_insert(("\t".into(), 1)).1 = number(given_name, value)?;
        }
        "stream.non.zero.exit.is.failure" => streaming.fails_on_status = is_true()?,
        "stream.map.input.field.separator" => streaming.place_separator = Some(value.into()),
        "stream.map.input.ignoreKey" => streaming.gives_places = !is_true()?,
        "mapreduce.input.lineinputformat.linespermap" => {
            let lines = number(given_name, value)?;
            // This applies only to `NLineInputFormat`, which has set `lines` already.
            streaming.splits.lines = streaming.splits.lines.map(|_| lines);
        }
        // These four depend on each other, so `set` applies them together.
        "mapreduce.partition.keypartitioner.options"
        | "mapreduce.partition.keycomparator.options"
        | "mapreduce.job.partitioner.class"
        | "mapreduce.job.output.key.comparator.class" => {}
        // These values ask for what every job here does.
        "mapreduce.map.skip.maxrecords" if value.trim() == "0" => {}
        "fs.defaultFS" if value.trim() == "local" || value.trim().starts_with("file:") => {}
        _ if is_tuning(name) => {}
        _ => check_is_users_own(name, given_name)?,
    }
    Ok(())
}

/// # Errors
/// Fails if Hadoop would act on this property.
fn check_is_users_own(name: &str, given_name: &str) -> Result<(), Error> {
    if let Some((_, remedy)) = REFUSED.iter().find(|(refused, _)| *refused == name) {
        return Err(Error::Usage(format!("-D {given_name} is not supported: {remedy}")));
    }
    if ["mapreduce.", "mapred.", "stream."].iter().any(|start| name.starts_with(start)) {
        return Err(Error::Usage(format!(
            "-D {given_name} is not supported; docs/mapreduce.md lists the properties that are. Programs find any other name among their \
             variables, such as `my_limit` for -D my.limit=5"
        )));
    }
    Ok(())
}

fn number<T: FromStr>(name: &str, value: &str) -> Result<T, Error> {
    value
        .trim()
        .parse()
        .map_err(|_| Error::Usage(format!("-D {name}={value}: write a whole number that is not negative")))
}

fn ignored(name: &str, needed: &str) -> Error {
    Error::Usage(format!("-D {name} would change nothing: add {needed}, or leave it out"))
}

fn unsupported(what: &str, class: &str, built: &str) -> Error {
    Error::Usage(format!("{what} {class} is not supported; {built}"))
}

/// Returns a property as an environment variable: `mapreduce.job.name` is `mapreduce_job_name`. Each has both
/// of its names.
pub(crate) fn variables((name, value): &(String, String)) -> impl Iterator<Item = (String, String)> {
    let other = LEGACY_NAMES.iter().find_map(|(earlier, now)| match &name[..] {
        name if name == *earlier => Some(*now),
        name if name == *now => Some(*earlier),
        _ => None,
    });
    let safe = |name: &str| name.replace(|letter: char| !letter.is_ascii_alphanumeric(), "_");
    [Some(safe(name)), other.map(safe)].into_iter().flatten().map(move |name| (name, value.clone()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn job_with(name: &str, value: &str) -> Result<Streaming, Error> {
        let mut job = Streaming::new("cat")?;
        set(&mut job, &[(name.into(), value.into())], None)?;
        Ok(job)
    }

    #[test]
    fn a_value_may_refer_to_other_properties() {
        let expanded = |value: &str| {
            let properties = [
                ("b", value),
                ("a", "0"),
                ("a", "1"),
                ("c", "${a}2"),
                ("mapreduce.job.reduces", "3"),
                ("mapred.job.name", "${x}"),
            ];
            let properties = properties.map(|(name, value)| (name.to_owned(), value.to_owned()));
            expand(&properties).map(|mut all| all.remove(0).1).ok()
        };
        for (value, expected) in [
            ("${a}x", "1x"),
            ("${c}${a}", "121"),
            ("${mapred.reduce.tasks}", "3"),
            ("$a ${} ${ a} ${a", "$a ${} ${ a} ${a"),
        ] {
            assert_eq!(expanded(value).as_deref(), Some(expected));
        }
        assert_eq!(expanded("${b}x"), None);
        assert_eq!(expanded("${user.name}/${a}"), None);
    }

    #[test]
    fn a_property_that_changes_the_result_is_honoured_or_refused() -> Result<(), Error> {
        for (name, value) in [
            ("textinputformat.record.delimiter", ";"),
            ("mapred.output.value.groupfn.class", "KeyFieldBasedComparator"),
            ("fs.default.name", "hdfs://cluster"),
            ("fs.local.block.size", "1024"),
            ("tmpfiles", "words.txt"),
        ] {
            let error = job_with(name, value).expect_err(name).to_string();
            assert!(error.starts_with(&format!("-D {name} is not supported: ")), "{error}");
        }

        for name in ["mapred.text.key.partitioner.options", "mapred.text.key.comparator.options"] {
            assert!(job_with(name, "-k1,1").expect_err(name).to_string().contains("would change nothing"));
        }

        assert_eq!(job_with("stream.map.input.field.separator", ",")?.place_separator.as_deref(), Some(","));
        for name in ["stream.map.output.field.separator", "stream.reduce.output.field.separator"] {
            assert_eq!(job_with(name, ",")?.output.separator.as_deref(), Some("\t"), "{name}");
        }

        for (name, value) in [
            ("fs.defaultFS", "file:///"),
            ("mapreduce.map.skip.maxrecords", "0"),
            ("io.sort.mb", "9"),
            ("my.limit", "5"),
        ] {
            assert_eq!(job_with(name, value)?, Streaming::new("cat")?, "{name}");
        }
        Ok(())
    }
}
