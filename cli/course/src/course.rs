//! Generates the parts of the course that come from its lessons and from the source code.
//!
//! The name of a lesson says where it belongs. `08-3-partition` is question 3 of chapter 08, and
//! `08-tour-2pc` is a tour. Any other name that begins with `08-` is an example of that chapter.
use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
};

use synod_cli_lessons::{FOLDER, Lesson, names_in};
use synod_lab_core::Entry;

use crate::{ANSWERS, CHAPTERS, Site, figure, listing::listing, questions};

const FIGURES: &str = "docs/course/figures";
const END: &str = "<!-- end generated -->";

/// The chapters and lessons of the course, or of one week.
#[derive(Debug)]
pub struct Course {
    root: PathBuf,
    /// The names of the chapters' files.
    chapters: Vec<String>,
    /// The names of the lessons and figures that count begin with this.
    prefix: String,
    pub lessons: Vec<Lesson>,
}

/// The contents that a generated file of the source tree should have.
#[derive(Debug)]
pub struct Generated {
    pub path: String,
    pub text: String,
}

impl Course {
    /// Returns the name of the chapter's file that `8`, `08` or `08-impossibility` stands for.
    pub fn chapter(root: &Path, name: &str) -> Option<String> {
        let name = Path::new(name).file_stem()?.to_str()?;
        let is_meant = |file: &String| {
            file.strip_suffix(".md") == Some(name)
                || name.parse::<u32>().is_ok_and(|it| week(file) == Some(it))
        };
        chapters(root).into_iter().find(is_meant)
    }

    /// Reads the lessons of one chapter, or all.
    ///
    /// # Errors
    /// One of them is invalid.
    pub fn read(root: &Path, chapter: Option<&str>) -> Result<Course, String> {
        let prefix = chapter.map_or("", prefix).to_owned();
        let lessons = lessons(root, |name| name.starts_with(&prefix))?;
        let chapters = chapter.map_or_else(|| chapters(root), |chapter| vec![chapter.to_owned()]);
        Ok(Course { root: root.to_owned(), chapters, prefix, lessons })
    }

    /// Returns the generated files that differ from those in the source tree.
    ///
    /// # Errors
    /// A marker is wrong, or a figure cannot be drawn.
    pub fn stale(&self, entries: &'static [Entry]) -> Result<Vec<Generated>, String> {
        let mut files = Vec::new();
        let mut answers = self.text(ANSWERS)?;
        for chapter in &self.chapters {
            let path = format!("{CHAPTERS}/{chapter}");
            let asked = self.questions(chapter)?;
            let text = self.page(&path, &asked)?;
            // A chapter without lesson files has its answers written out.
            if !asked.is_empty() {
                let title = text.lines().next().unwrap_or_default().trim_start_matches("# ");
                answers = with_answers(&answers, title, &questions::answers(&asked))?;
            }
            files.push(Generated { path, text });
        }
        files.push(Generated { path: ANSWERS.to_owned(), text: answers });
        files.push(Generated { path: Site::FIRST_PAGE.to_owned(), text: self.page(Site::FIRST_PAGE, &[])? });

        for lesson in &self.lessons {
            for figure in &lesson.figures {
                let wrong =
                    |why: &str| format!("{}: the figure {}: {why}", lesson.file.display(), figure.file);
                let path = format!("{FIGURES}/{}", figure.file);
                if files.iter().any(|file| file.path == path) {
                    return Err(wrong("another figure has this name"));
                }
                let text = figure::draw(lesson, figure, entries).map_err(|why| wrong(&why))?;
                files.push(Generated { path, text });
            }
        }

        files.retain(|file| !self.text(&file.path).is_ok_and(|text| text == file.text));
        Ok(files)
    }

    /// Names the lessons and figures that no page links to, the figures that no lesson draws, and the links
    /// to lessons that do not exist.
    pub fn loose_ends(&self) -> Vec<String> {
        let pages = ["docs", CHAPTERS].into_iter().flat_map(|folder| {
            names_in(&self.root.join(folder)).into_iter().map(move |name| format!("{folder}/{name}"))
        });
        // The page of answers links to every question, and the manual of lessons has made-up names.
        let pages = pages.filter(|it| it.ends_with(".md") && ![ANSWERS, "docs/lessons.md"].contains(&&**it));
        let text: String = pages.filter_map(|path| self.text(&path).ok()).collect();
        let links = ["playground.md#lesson=", "playground.md#guide="].map(|start| text.split(start).skip(1));
        let linked: BTreeSet<&str> =
            links.into_iter().flatten().filter_map(|it| it.split([')', '&']).next()).collect();

        let mut loose = Vec::new();
        let mut drawn = BTreeSet::new();
        for lesson in &self.lessons {
            let is_asked = self.chapters.iter().any(|chapter| question_number(lesson, chapter).is_some());
            if !is_asked && lesson.figures.is_empty() && !linked.contains(lesson.name.as_str()) {
                loose.push(format!(
                    "{FOLDER}/{0}.toml: no page links to playground.md#lesson={0}",
                    lesson.name
                ));
            }
            drawn.extend(lesson.figures.iter().map(|figure| &figure.file));
        }

        for file in drawn.iter().filter(|file| !text.contains(&format!("figures/{file})"))) {
            loose.push(format!("{FIGURES}/{file}: no page shows it; write ![…](figures/{file})"));
        }
        for file in names_in(&self.root.join(FIGURES)) {
            if file.starts_with(&self.prefix) && !drawn.contains(&file) {
                loose.push(format!("{FIGURES}/{file}: no lesson has this [[figure]]; remove the file"));
            }
        }

        for name in linked.iter().filter(|name| name.starts_with(&self.prefix)) {
            if !self.lessons.iter().any(|lesson| lesson.name == *name && lesson.algorithm.is_some()) {
                loose.push(format!("a page links to the lesson {name}, and {FOLDER} has no such cluster"));
            }
        }
        loose
    }

    /// Returns the questions of a chapter, in their order.
    fn questions(&self, chapter: &str) -> Result<Vec<&Lesson>, String> {
        let numbered = self.lessons.iter().filter_map(|it| Some((question_number(it, chapter)?, it)));
        let mut numbered: Vec<_> = numbered.collect();
        numbered.sort_by_key(|(number, _)| *number);
        let check = |(expected, (number, lesson)): (u32, (u32, _))| match lesson {
            &Lesson { question: None, ref file, .. } => {
                Err(format!("{}: a lesson with a number in its name needs a `question`", file.display()))
            }
            Lesson { file, .. } if number != expected => {
                Err(format!("{}: this is question {expected} of its chapter; rename it", file.display()))
            }
            lesson => Ok(lesson),
        };
        (1..).zip(numbered).map(check).collect()
    }

    /// Returns a page with its generated blocks written anew.
    fn page(&self, path: &str, asked: &[&Lesson]) -> Result<String, String> {
        let old = self.text(path)?;
        if !asked.is_empty() && !old.contains("<!-- generated: questions -->") {
            return Err(format!(
                "{path}: put the lines <!-- generated: questions --> and {END} where the questions go"
            ));
        }

        let mut new = String::new();
        let mut lines = (1..).zip(old.lines());
        while let Some((number, line)) = lines.next() {
            new += &format!("{line}\n");
            let Some(marker) = line.strip_prefix("<!-- generated:") else { continue };
            let wrong = |why: String| format!("{path}:{number}: {why}");
            let next_marker =
                lines.find(|(_, line)| line.starts_with(END) || line.starts_with("<!-- generated:"));
            if next_marker.is_none_or(|(_, line)| !line.starts_with(END)) {
                return Err(wrong(format!("close this block with the line {END}")));
            }

            let block = match marker.split_whitespace().collect::<Vec<_>>()[..] {
                ["questions", "-->"] if asked.is_empty() => {
                    Err(format!("{FOLDER} has no question of this chapter"))
                }
                ["questions", "-->"] => Ok(questions::questions(asked)),
                ["tours", "-->"] => {
                    lessons(&self.root, |it| it.contains("-tour-")).map(|it| questions::tours(&it))
                }
                ["listing", file, ref names @ .., "-->"] if !names.is_empty() => {
                    listing(&self.root, file, names)
                }
                _ => Err("a block is `questions`, `tours` or `listing FILE NAME…`".to_owned()),
            };
            new += &format!("{}{END}\n", block.map_err(wrong)?);
        }
        Ok(new)
    }

    fn text(&self, path: &str) -> Result<String, String> {
        let text =
            synod_cli_encoding::read(self.root.join(path)).map_err(|error| format!("{path}: {error}"))?;
        Ok(text.replace("\r\n", "\n"))
    }
}

/// Replaces the section of one week in the page of answers. `title` is like `Week 8: Two generals`.
fn with_answers(page: &str, title: &str, answers: &str) -> Result<String, String> {
    let week = title.split_inclusive(':').next().unwrap_or(title);
    let (before, rest) =
        page.split_once(&format!("\n## {week}")).ok_or(format!("{ANSWERS}: add the heading `## {title}`"))?;
    let after = rest.find("\n## ").map_or("", |next| &rest[next..]);
    Ok(format!("{before}\n## {title}\n\n<!-- generated: answers -->\n{answers}{END}\n{after}"))
}

fn chapters(root: &Path) -> Vec<String> {
    let mut names = names_in(&root.join(CHAPTERS));
    names.retain(|name| week(name).is_some() && name.ends_with(".md"));
    names
}

fn lessons(root: &Path, is_wanted: impl Fn(&str) -> bool) -> Result<Vec<Lesson>, String> {
    let folder = root.join(FOLDER);
    let files = names_in(&folder).into_iter().filter(|name| is_wanted(name)).map(|name| folder.join(name));
    files.filter(|file| Lesson::is_file(file)).map(|file| Lesson::read(&file)).collect()
}

/// Returns the `08-` of `08-impossibility.md`.
fn prefix(name: &str) -> &str {
    name.split_inclusive('-').next().unwrap_or(name)
}

fn week(name: &str) -> Option<u32> {
    name.split('-').next()?.parse().ok()
}

fn question_number(lesson: &Lesson, chapter: &str) -> Option<u32> {
    lesson.name.strip_prefix(prefix(chapter))?.split('-').next()?.parse().ok()
}
