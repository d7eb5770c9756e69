//! Searches the pages of the site for words, section by section.
use std::cmp::Reverse;

use pulldown_cmark::{Event, Tag, TagEnd};

use crate::markdown::{Listed, escaped, parse};

const MAX_RESULTS: usize = 40;
/// An excerpt has this many words, and begins a few before the first match.
const EXCERPT_WORDS: usize = 32;
const WORDS_BEFORE: usize = 8;

/// The text from one heading to the next.
#[derive(Default)]
struct Section {
    anchor: String,
    heading: String,
    text: String,
}

/// Returns the results as HTML. `pages` come with their Markdown.
pub(crate) fn results(query: &str, pages: &[(Listed, String)]) -> String {
    let phrase = Vec::from_iter(query.to_lowercase().replace('"', " ").split_whitespace()).join(" ");
    let words: Vec<&str> = phrase.split_whitespace().collect();
    if words.is_empty() {
        return "<h1>Search</h1><p>Type a few words into the box above.</p>".to_owned();
    }

    let mut found = Vec::new();
    for (page, markdown) in pages {
        for section in sections(markdown) {
            let heading = section.heading.to_lowercase();
            let all = format!("{heading} {}", section.text.to_lowercase());
            if words.iter().all(|word| all.contains(word)) {
                // A student looks for the course first, and for the words in their order.
                let is_of_course = page.path.starts_with(crate::CHAPTERS);
                let rank = (is_of_course, heading.contains(&phrase), all.matches(&phrase).count());
                found.push((Reverse(rank), page, section));
            }
        }
    }
    found.sort_by_key(|(rank, ..)| *rank);

    let summary = match found.len() {
        0 => "No section has all of these words. Try fewer or shorter ones.".to_owned(),
        1 => "One section has these words.".to_owned(),
        count @ ..=MAX_RESULTS => format!("{count} sections have these words."),
        count => format!("These are the best {MAX_RESULTS} of {count} sections that have these words."),
    };
    let mut html = format!("<h1>Search: {}</h1><p>{summary}</p><ol class=\"results\">", escaped(query));
    for (_, page, Section { anchor, heading, text }) in found.iter().take(MAX_RESULTS) {
        let target = escaped(&format!("{}#{anchor}", page.path));
        let (heading, title, excerpt) = (escaped(heading), escaped(&page.title), excerpt(text, &words));
        html += &format!("<li><a href=\"{target}\">{heading}</a> <small>{title}</small><br>{excerpt}</li>");
    }
    html + "</ol>"
}

fn sections(markdown: &str) -> Vec<Section> {
    let mut sections = Vec::new();
    let mut open = Section::default();
    let mut is_heading = false;
    for event in parse(markdown) {
        match event {
            Event::Start(Tag::Heading { id, .. }) => {
                sections.push(open);
                open = Section { anchor: id.as_deref().unwrap_or_default().to_owned(), ..Section::default() };
                is_heading = true;
            }
            Event::End(TagEnd::Heading(_)) => is_heading = false,
            Event::Text(text) | Event::Code(text) if is_heading => open.heading += &text,
            Event::Text(text) | Event::Code(text) => open.text += &text,
            Event::SoftBreak | Event::End(TagEnd::Paragraph | TagEnd::Item | TagEnd::TableCell) => {
                open.text.push(' ');
            }
            _ => {}
        }
    }
    sections.push(open);
    sections
}

/// Returns the words around the first match as HTML, with the matches marked.
fn excerpt(text: &str, wanted: &[&str]) -> String {
    let is_wanted = |word: &str| wanted.iter().any(|it| word.to_lowercase().contains(it));
    let words: Vec<&str> = text.split_whitespace().collect();
    let first = words.iter().position(|word| is_wanted(word)).unwrap_or(0).saturating_sub(WORDS_BEFORE);

    let mut html = String::from(if first > 0 { "… " } else { "" });
    for word in words.iter().skip(first).take(EXCERPT_WORDS) {
        if is_wanted(word) {
            html += &format!("<mark>{}</mark> ", escaped(word));
        } else {
            html += &format!("{} ", escaped(word));
        }
    }
    html + if first + EXCERPT_WORDS < words.len() { "…" } else { "" }
}
