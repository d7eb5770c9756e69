//! The links, anchors and code of a Markdown page.
use pulldown_cmark::{BrokenLink, CodeBlockKind, Event, LinkType, Options, Parser, Tag, TagEnd};

#[derive(Default)]
pub(crate) struct Page {
    /// The targets of links and images, each with its line.
    pub(crate) links: Vec<(usize, String)>,
    /// The names of reference-style links that have no definition.
    pub(crate) undefined: Vec<String>,
    pub(crate) blocks: Vec<Block>,
    headings: Vec<String>,
    ids: Vec<String>,
}

/// A fenced block of code.
pub(crate) struct Block {
    pub(crate) line: usize,
    /// The line above the opening fence, without its indentation.
    pub(crate) line_above: String,
    /// What follows the opening fence, such as `rust,no_run`.
    pub(crate) info: String,
    pub(crate) code: String,
}

impl Page {
    pub(crate) fn parse(text: &str) -> Page {
        let mut page = Page::default();
        let mut undefined = Vec::new();
        let mut words = String::new();
        let mut block = None;
        let note = |link: BrokenLink<'_>| {
            // Brackets on their own, as in `[1]`, are ordinary text.
            undefined.extend((link.link_type != LinkType::Shortcut).then(|| link.reference.to_string()));
            None
        };
        let parser = Parser::new_with_broken_link_callback(text, Options::ENABLE_TABLES, Some(note));
        for (event, range) in parser.into_offset_iter() {
            let line = || text[..range.start].matches('\n').count() + 1;
            match event {
                Event::Start(Tag::Link { link_type: LinkType::Email, .. }) => {}
                Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => {
                    page.links.push((line(), dest_url.to_string()));
                }
                Event::Start(Tag::Heading { .. }) => words.clear(),
                Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(info))) => {
                    let line_above =
                        text[..range.start].rsplit('\n').nth(1).unwrap_or_default().trim().into();
                    block =
                        Some(Block { line: line(), line_above, info: info.to_string(), code: String::new() });
                    words.clear();
                }
                Event::End(TagEnd::CodeBlock) => {
                    page.blocks.extend(block.take().map(|block| Block { code: words.clone(), ..block }));
                }
                Event::Text(more) | Event::Code(more) => words.push_str(&more),
                Event::End(TagEnd::Heading(_)) => page.headings.push(words.to_lowercase()),
                Event::Start(Tag::HtmlBlock) | Event::InlineHtml(_) => {
                    let html = &text[range.clone()];
                    page.links.extend(attributes(html, ["href=", "src="]).map(|link| (line(), link)));
                    page.ids.extend(attributes(html, ["id=", "name="]));
                }
                _ => {}
            }
        }
        Page { undefined, ..page }
    }

    /// Whether the anchor works both on GitHub and in mdBook. They differ in characters such as `²`, which
    /// only mdBook keeps.
    pub(crate) fn has_anchor(&self, anchor: &str) -> bool {
        let has = |keeps: fn(char) -> bool| {
            let slug =
                |heading: &String| heading.replace(' ', "-").replace(|c| !keeps(c) && !"-_".contains(c), "");
            let slugs: Vec<String> = self.headings.iter().map(slug).collect();
            slugs.iter().enumerate().any(|(at, slug)| {
                let earlier = slugs[..at].iter().filter(|it| *it == slug).count();
                anchor == if earlier == 0 { slug.clone() } else { format!("{slug}-{earlier}") }
            })
        };
        self.ids.iter().any(|id| id == anchor)
            || (has(|c| c.is_alphabetic() || c.is_ascii_digit()) && has(char::is_alphanumeric))
    }
}

/// Returns the values of these attributes, outside comments.
fn attributes(html: &str, names: [&str; 2]) -> impl Iterator<Item = String> {
    let tags = html.split("-->").filter_map(|text| text.split("<!--").next());
    let values = tags
        .flat_map(str::split_whitespace)
        .filter_map(move |word| names.iter().find_map(|name| word.strip_prefix(name)));
    values.filter_map(|value| value.split(['"', '\'', '>']).find(|it| !it.is_empty()).map(str::to_owned))
}
