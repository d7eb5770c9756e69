//! Renders a page of the manual as HTML, and reads the manual's table of contents.
use pulldown_cmark::{CodeBlockKind, Event, Options, Parser, Tag, TagEnd, html};

/// A page in the table of contents.
pub(crate) struct Listed {
    /// The heading that the page stands under.
    pub part: String,
    pub title: String,
    /// The path from the top of the source tree.
    pub path: String,
    pub is_nested: bool,
}

/// Reads docs/SUMMARY.md.
pub(crate) fn contents(summary: &str) -> Vec<Listed> {
    let mut part = "";
    let mut pages = Vec::new();
    for line in summary.lines().skip(1) {
        part = line.strip_prefix("# ").unwrap_or(part);
        let link = line.split_once('[').and_then(|(_, rest)| rest.strip_suffix(')')?.split_once("]("));
        pages.extend(link.map(|(title, target)| Listed {
            part: part.to_owned(),
            title: title.replace('`', ""),
            path: target.strip_prefix("../").map_or_else(|| format!("docs/{target}"), str::to_owned),
            is_nested: line.starts_with(' '),
        }));
    }
    pages
}

/// Parses a page, and gives its headings their anchors.
pub(crate) fn parse(text: &str) -> Vec<Event<'_>> {
    let mut events: Vec<Event<'_>> = Parser::new_ext(text, Options::ENABLE_TABLES).collect();
    name_headings(&mut events);
    events
}

/// `playground` is the address of the debugger's page, which gets the links to runs.
pub(crate) fn render(text: &str, playground: &str) -> String {
    let mut comment = None;
    let events = parse(text).into_iter().flat_map(|event| match event {
        Event::Start(Tag::Link { link_type, dest_url, title, id }) => {
            let run = dest_url.split_once("playground.md#").filter(|(_, run)| run.contains('='));
            let run = run.map(|(_, run)| format!("{playground}#{run}").into());
            vec![Event::Start(Tag::Link { link_type, dest_url: run.unwrap_or(dest_url), title, id })]
        }
        Event::Html(html) if html.trim() == "<!-- playground -->" => {
            vec![Event::Html(format!("<p><a href=\"{playground}\">Open the playground</a></p>").into())]
        }
        // An element that is wider than a phone scrolls by itself, also with the keyboard.
        Event::Start(Tag::Table(_)) => vec![Event::Html("<div class=\"wide\" tabindex=\"0\">".into()), event],
        Event::End(TagEnd::Table) => vec![event, Event::Html("</div>".into())],
        Event::Start(Tag::Image { .. }) => {
            vec![Event::InlineHtml("<span class=\"wide\" tabindex=\"0\">".into()), event]
        }
        Event::End(TagEnd::Image) => vec![event, Event::InlineHtml("</span>".into())],
        Event::Start(Tag::CodeBlock(kind)) => {
            comment = match kind {
                CodeBlockKind::Fenced(language) => comment_sign(&language),
                CodeBlockKind::Indented => None,
            };
            vec![Event::Html("<pre tabindex=\"0\"><code>".into())]
        }
        Event::End(TagEnd::CodeBlock) => {
            comment = None;
            vec![Event::Html("</code></pre>".into())]
        }
        Event::Text(text) if comment.is_some() => vec![Event::Html(code(&text, comment).into())],
        event => vec![event],
    });

    let mut page = String::new();
    html::push_html(&mut page, events);
    page
}

/// Gives each heading the anchor that it has on GitHub.
fn name_headings(events: &mut [Event<'_>]) {
    let mut slugs: Vec<String> = Vec::new();
    for at in 0..events.len() {
        let [Event::Start(Tag::Heading { id, .. }), rest @ ..] = &mut events[at..] else { continue };
        let inside = rest.iter().take_while(|event| !matches!(event, Event::End(TagEnd::Heading(_))));
        let words = inside.filter_map(|event| match event {
            Event::Text(text) | Event::Code(text) => Some(text.to_lowercase().replace(' ', "-")),
            _ => None,
        });
        let slug =
            words.collect::<String>().replace(|it: char| !it.is_alphanumeric() && !"-_".contains(it), "");
        let earlier = slugs.iter().filter(|it| **it == slug).count();
        *id = Some(if earlier == 0 { slug.clone() } else { format!("{slug}-{earlier}") }.into());
        slugs.push(slug);
    }
}

/// Returns what begins a comment, for the name of a language or the extension of its files.
pub(crate) fn comment_sign(language: &str) -> Option<&'static str> {
    match language.split(',').next()? {
        "rust" | "rs" | "js" | "go" => Some("//"),
        "tla" => Some("\\*"),
        "toml" | "sh" | "python" | "py" => Some("#"),
        _ => None,
    }
}

/// Returns source code as HTML, in which the lines of comments stand out.
pub(crate) fn code(text: &str, comment: Option<&str>) -> String {
    let line = |line: &str| {
        if comment.is_some_and(|sign| line.trim_start().starts_with(sign)) {
            format!("<span class=\"comment\">{}</span>", escaped(line))
        } else {
            escaped(line)
        }
    };
    text.split_inclusive('\n').map(line).collect()
}

pub(crate) fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}
