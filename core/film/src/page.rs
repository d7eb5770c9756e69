//! The page around the data: one file, which loads nothing.
//!
//! A table of a state shows 100 items of a list, and 2,000 characters of a field. A timeline has the picture
//! of the cluster for up to 36 nodes.
//!
//! All modules of the page are joined into one script, so their top-level names must differ.
use std::io::{self, Write};

use base64::prelude::{BASE64_STANDARD, Engine as _};

/// The modules that the debugger's page has too, each after those that it imports from.
const SHARED: &[&str] = &[
    include_str!("page/data.js"),
    include_str!("page/words.js"),
    include_str!("page/marks.js"),
    include_str!("page/pace.js"),
    include_str!("page/panel.js"),
    include_str!("page/rows.js"),
    include_str!("page/captions.js"),
    include_str!("page/moment.js"),
    include_str!("page/pen.js"),
    include_str!("page/placement.js"),
    include_str!("page/ideas/raft.js"),
    include_str!("page/ideas/table.js"),
    include_str!("page/ideas/paxos.js"),
    include_str!("page/ideas/commit.js"),
    include_str!("page/ideas/chain.js"),
    include_str!("page/ideas/broadcast.js"),
    include_str!("page/ideas/crdt.js"),
    include_str!("page/ideas/quorum.js"),
    include_str!("page/ideas/dynamo.js"),
    include_str!("page/ideas/mapreduce.js"),
    include_str!("page/ideas/snapshot.js"),
    include_str!("page/ideas/stream.js"),
    include_str!("page/ideas/gossip.js"),
    include_str!("page/ideas/chord.js"),
    include_str!("page/ideas/spanner.js"),
    include_str!("page/ideas/sharded.js"),
    include_str!("page/ideas/saga.js"),
    include_str!("page/ideas/byzantine.js"),
    include_str!("page/ideas/rpc.js"),
    include_str!("page/ideas/supervisor.js"),
    include_str!("page/ideas.js"),
    include_str!("page/cluster.js"),
];

/// The other modules of a timeline.
const MODULES: &[&str] = &[
    include_str!("page/scale.js"),
    include_str!("page/snapshots.js"),
    include_str!("page/picture.js"),
    include_str!("page/overview.js"),
    include_str!("page/chart.js"),
    include_str!("page/lecture.js"),
    include_str!("page/search.js"),
    include_str!("page/main.js"),
];

/// The style of the shared modules.
pub const SHARED_STYLE: &str = include_str!("page/shared.css");

/// The page around the data is at most this large.
pub(crate) const BYTES: usize = 400_000;

/// The element that holds the text for reproducing the run, as a JSON string.
pub(crate) const ORIGIN: &str = "<script type=\"text/plain\" id=\"origin\">";

/// A chart over time, as SVG.
#[derive(Clone, Debug)]
pub(crate) struct Chart {
    pub svg: String,
    /// The page shows the chart above the picture.
    pub leads: bool,
}

/// # Errors
/// Fails if `out` fails.
pub(crate) fn write(
    out: &mut impl Write,
    data: &[u8],
    origin: Option<&str>,
    chart: Option<&Chart>,
) -> io::Result<()> {
    let [before, after] = [include_str!("page/page.html"), "</script>\n</body>\n</html>\n"];
    let (head, body) = before.split_once("{{style}}").expect("the page has a place for its style");
    out.write_all(head.as_bytes())?;
    out.write_all(SHARED_STYLE.as_bytes())?;
    out.write_all(include_str!("page/page.css").as_bytes())?;
    out.write_all(body.as_bytes())?;
    if let Some(origin) = origin {
        // With its `<` escaped, the text cannot end the element.
        writeln!(out, "{ORIGIN}{}</script>", serde_json::to_string(origin)?.replace('<', "\\u003c"))?;
    }
    if let Some(Chart { svg, leads }) = chart {
        writeln!(out, "<template id=\"chart\" data-leads=\"{leads}\">{svg}</template>")?;
    }
    // Base64 has no `<`, so the run's values cannot end the element.
    out.write_all(b"<script type=\"text/plain\" id=\"data\">")?;
    out.write_all(BASE64_STANDARD.encode(data).as_bytes())?;
    out.write_all(b"</script>\n<script type=\"module\">\n")?;
    out.write_all(script(MODULES).as_bytes())?;
    out.write_all(after.as_bytes())
}

/// Joins the shared modules and these into one script, because a page that was opened from a disk may not
/// load modules beside it. Each import and export is written on one line, and names are unique among all
/// modules.
pub fn script(modules: &[&str]) -> String {
    let mut script = String::new();
    for line in SHARED.iter().chain(modules).flat_map(|module| module.lines()) {
        if !line.starts_with("import ") {
            script += line.strip_prefix("export ").unwrap_or(line);
            script.push('\n');
        }
    }
    script
}

/// Returns a name that two modules of a script declare, which would keep the whole script from running.
pub fn declared_twice(script: &str) -> Option<&str> {
    let mut names = Vec::new();
    for line in script.lines() {
        let words = ["function ", "async function ", "const ", "let ", "class "];
        let Some(rest) = words.iter().find_map(|word| line.strip_prefix(word)) else { continue };
        // A line may declare several constants.
        let further = rest.split(", ").skip(1).filter_map(|part| Some(part.split_once(" = ")?.0));
        names.extend(further.filter(|name| name.starts_with(char::is_uppercase)));
        names.extend(rest.split(|letter: char| !letter.is_alphanumeric() && letter != '_').next());
    }
    names.sort_unstable();
    names.windows(2).find(|pair| pair[0] == pair[1] && !pair[0].is_empty()).map(|pair| pair[0])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_data_is_standard_base64_with_padding() {
        let mut page = Vec::new();
        write(&mut page, &[0xfb, 0xff, 0xfe, b'f'], None, None).expect("a vector takes all bytes");
        assert!(page.len() < BYTES, "{}", page.len());
        assert!(String::from_utf8_lossy(&page).contains("id=\"data\">+//+Zg==</script>"));
    }

    #[test]
    fn the_modules_become_one_script() {
        let script = script(MODULES);
        let loads = |line: &str| line.starts_with("import") || line.starts_with("export");
        assert_eq!(script.lines().find(|line| loads(line)), None);
        assert!(!script.contains("</script"), "the script would end there");
        assert_eq!(declared_twice(&script), None);
        assert_eq!(declared_twice("const A = 1, B = 2;\nfunction B() {}"), Some("B"));
    }
}
