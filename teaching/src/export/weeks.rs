//! The chapters of the course, and the other pages, that an exported repository gets.
use crate::{Checkout, Error, Lab, Result, checkout::Files, plan::Week};

const FOLDER: &str = "docs/course";

/// This page describes the library of the open labs.
pub(super) const GUIDE: &str = "docs/any-language.md";

/// Returns all chapters, since they build on each other, with their figures and scenarios.
pub(super) fn chapters(checkout: &Checkout, labs: &[Lab], book: Option<&str>) -> Result<Files> {
    let mut files = Files::new();
    for name in checkout.entries(FOLDER)?.iter().filter(|name| chapter_number(name).is_some()) {
        let text = checkout.read(&format!("{FOLDER}/{name}"))?;
        files.insert(format!("weeks/{name}"), relinked(&text, labs, book));
        for figure in text.split("](figures/").skip(1).filter_map(|rest| rest.split(')').next()) {
            let picture = checkout.read(&format!("{FOLDER}/figures/{figure}"))?;
            files.insert(format!("weeks/figures/{figure}"), picture);
        }
        // The experiments run in the top folder of the repository, as they do in a checkout.
        for path in
            text.split([' ', '`', '\n']).filter(|it| it.starts_with("scenarios/") && it.ends_with(".toml"))
        {
            files.insert(path.into(), checkout.read(path)?);
        }
    }
    Ok(files)
}

/// Fails if a week names a chapter that the course lacks.
pub(super) fn check(checkout: &Checkout, weeks: &[Week]) -> Result {
    let known: Vec<u32> = checkout.entries(FOLDER)?.iter().filter_map(|name| chapter_number(name)).collect();
    match weeks.iter().flat_map(|week| &week.chapters).find(|chapter| !known.contains(chapter)) {
        Some(chapter) => Err(Error::Usage(format!(
            "--plan: there is no chapter {chapter}; they go from 1 to {}",
            known.len()
        ))),
        None => Ok(()),
    }
}

/// Returns the 8 of `08-impossibility.md`. The page of answers has no number.
fn chapter_number(name: &str) -> Option<u32> {
    name.split_once('-')?.0.parse().ok()
}

/// Returns links to the exported chapters that lead to a lab.
pub(super) fn reading(files: &Files, lab: &Lab) -> String {
    let handout = format!("](../{}/README.md)", lab.name);
    links(files, |_, text| text.rsplit_once("## The lab").is_some_and(|(_, labs)| labs.contains(&handout)))
}

/// Returns the README's section with the weeks of a plan, if it has any.
pub(super) fn schedule(files: &Files, weeks: &[Week]) -> String {
    if weeks.is_empty() {
        return String::new();
    }
    let mut text =
        "\n## Schedule\n\n| week | reading | lab | estimated hours in the lab |\n|--:|---|---|--:|\n"
            .to_owned();
    for (number, Week { chapters, work, hours }) in (1..).zip(weeks) {
        let reading = links(files, |chapter, _| chapters.contains(&chapter));
        text += &format!("| {number} | {reading} | {work} | {hours} |\n");
    }
    text
}

/// `is_wanted` gets the number and the text of each chapter. A link omits the title's "Week 8", since a plan
/// counts its own weeks.
fn links(files: &Files, is_wanted: impl Fn(u32, &str) -> bool) -> String {
    let link = |(path, text): (&String, &String)| {
        let number = chapter_number(path.strip_prefix("weeks/")?)?;
        let heading = text.lines().next()?.trim_start_matches("# ");
        let title = heading.split_once(": ").map_or(heading, |(_, title)| title);
        is_wanted(number, text).then(|| format!("[{title}]({path})"))
    };
    files.iter().filter_map(link).collect::<Vec<_>>().join("; ")
}

/// Returns the page [`GUIDE`]. Its links begin in the folder above that of the chapters.
pub(super) fn guide(checkout: &Checkout, book: Option<&str>) -> Result<String> {
    let text =
        checkout.read(GUIDE)?.replace("](", "](../").replace("](../#", "](#").replace("](../http", "](http");
    Ok(relinked(&text, &[], book))
}

/// Points the links of a chapter at the exported handouts, and at the book.
fn relinked(text: &str, labs: &[Lab], book: Option<&str>) -> String {
    let mut done = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once("](")
        && let (Some((before, label)), Some((target, after))) =
            (before.rsplit_once('['), after.split_once(')'))
    {
        let lab = labs.iter().find(|lab| target.contains(&format!("/{}/handout.md", lab.name)));
        let is_exported =
            target.starts_with('#') || target.starts_with("figures/") || chapter_number(target).is_some();
        done += before;
        done += &match lab {
            Some(lab) => format!("[{label}](../{}/README.md)", lab.name),
            None if is_exported || target.contains("://") => {
                format!("[{label}]({target})")
            }
            // The book has no handouts.
            None if target.contains("/handout.md") => label.to_owned(),
            None => match book {
                Some(book) => format!("[{label}]({}/{})", book.trim_end_matches('/'), in_book(target)),
                None if let Some((_, lesson)) =
                    target.split_once("#lesson=").or(target.split_once("#guide=")) =>
                {
                    format!("{label} (`synod learn {}`)", lesson.split('&').next().unwrap_or(lesson))
                }
                None if let Some((_, run)) = target.split_once("playground.md#") => {
                    format!("{label} (`synod play \"{run}\"`)")
                }
                None => format!("{label} (`{}` in Synod's book)", in_book(target)),
            },
        };
        rest = after;
    }
    done + rest
}

/// Returns where `scripts/book` puts the target of a chapter's link.
fn in_book(target: &str) -> String {
    let path = match target.strip_prefix("../").map(|rest| rest.strip_prefix("../").ok_or(rest)) {
        Some(Ok(from_the_top)) => from_the_top.to_owned(),
        Some(Err(in_docs)) => format!("docs/{in_docs}"),
        None => format!("{FOLDER}/{target}"),
    };
    path.replace("docs/playground.md#", "playground/index.html#")
        .replace("README.md", "index.md")
        .replace(".md", ".html")
}
