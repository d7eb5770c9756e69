//! The chapters of the course, and the other pages, that an exported repository gets.
use crate::{Checkout, Lab, Result, checkout::Files};

const FOLDER: &str = "docs/course";

/// This page describes the library of the open labs.
pub(super) const GUIDE: &str = "docs/stepped-mode.md";

/// Returns the chapters that lead to these labs. Only a chapter's name begins with a digit, so neither the page of answers nor a
/// lesson file is among them.
pub(super) fn chapters(checkout: &Checkout, labs: &[Lab], book: Option<&str>) -> Result<Files> {
    let mut files = Files::new();
    for name in checkout.entries(FOLDER)?.iter().filter(|name| name.starts_with(|c: char| c.is_ascii_digit()))
    {
        let text = checkout.read(&format!("{FOLDER}/{name}"))?;
        let about_labs = text.rsplit("## The lab").next().unwrap_or_default();
        if labs.iter().any(|lab| about_labs.contains(&format!("/{}/handout.md", lab.name))) {
            files.insert(format!("weeks/{name}"), relinked(&without_listings(&text), labs, book));
            for figure in text.split("](figures/").skip(1).filter_map(|rest| rest.split(')').next()) {
                let picture = checkout.read(&format!("{FOLDER}/figures/{figure}"))?;
                files.insert(format!("weeks/figures/{figure}"), picture);
            }
            // The experiments run in the top folder of the repository, as they do in a checkout.
            for path in text
                .split([' ', '`', '\n'])
                .filter(|it| it.starts_with("scenarios/") && it.ends_with(".toml"))
            {
                files.insert(path.into(), checkout.read(path)?);
            }
        }
    }
    Ok(files)
}

/// Returns the page [`GUIDE`]. Its links begin in the folder above that of the chapters.
pub(super) fn guide(checkout: &Checkout, book: Option<&str>) -> Result<String> {
    let text =
        checkout.read(GUIDE)?.replace("](", "](../").replace("](../#", "](#").replace("](../http", "](http");
    Ok(relinked(&text, &[], book))
}

/// Leaves out the listings of source code, because a chapter's handlers are what its lab asks the student to write.
fn without_listings(text: &str) -> String {
    let mut parts = text.split("<!-- generated: listing ");
    let mut done = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        done += "*This copy of the chapter leaves out a listing, which may solve a part of a lab.*";
        done += part.split_once("<!-- end generated -->").map_or("", |(_, rest)| rest);
    }
    done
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
        done += before;
        done += &match lab {
            Some(lab) => format!("[{label}](../{}/README.md)", lab.name),
            None if target.contains("://") || target.starts_with('#') || target.starts_with("figures/") => {
                format!("[{label}]({target})")
            }
            // The book has no handouts.
            None if target.contains("/handout.md") => label.to_owned(),
            None => match book {
                Some(book) => format!("[{label}]({}/{})", book.trim_end_matches('/'), in_book(target)),
                None if let Some((_, lesson)) = target.split_once("#lesson=") => {
                    format!("{label} (`synod learn {}`)", lesson.split('&').next().unwrap_or(lesson))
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
