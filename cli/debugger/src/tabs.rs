//! Gives each browser tab a session of its own. A tab makes up an id, and has its session below `tabs/ID/`.
use std::collections::VecDeque;

use serde_json::{Value as Json, json};

use crate::{Answer, Session};

/// The session that was used least recently makes room for one more. Its page opens it again when it needs
/// it.
const MAX_TABS: usize = 16;

/// Begins the session that a page asks for, as [`open`](crate::open) does.
type Opener<'a> = dyn Fn(&str) -> Result<Session, String> + 'a;

#[derive(Default)]
pub struct Tabs {
    /// The run that the program was started with. Each tab that names no other gets a copy.
    pub start: Option<Session>,
    /// The sessions by the ids of their tabs, with the most recently used one last.
    sessions: VecDeque<(String, Session)>,
}

impl Tabs {
    pub fn starting_with(start: Session) -> Tabs {
        Tabs { start: Some(start), sessions: VecDeque::new() }
    }

    /// Answers a request of a page that offers nothing but the run that the program was started with.
    pub fn answer_alone(&mut self, path: &str, body: Option<&str>) -> Answer {
        let open = |_: &str| Err("this program has only the run that it was started with".to_owned());
        self.answer(path, body, &|| json!({ "algorithm": [], "lesson": [] }), &open)
    }

    /// Answers a request for the page, or for a path below it. Only a POST has a body. `catalog` lists the
    /// algorithms and lessons that `open` knows.
    pub fn answer(
        &mut self,
        path: &str,
        body: Option<&str>,
        catalog: &dyn Fn() -> Json,
        open: &Opener<'_>,
    ) -> Answer {
        if let Some((id, path)) = path.strip_prefix("tabs/").and_then(|rest| rest.split_once('/')) {
            return self.answer_tab(id, path, body, open);
        }
        match (path, body) {
            ("", None) => self.page(catalog()),
            ("alive", None) => Answer::of("text/plain; charset=utf-8", "yes"),
            _ => Answer::refused(404, "there is no such page"),
        }
    }

    fn page(&self, mut catalog: Json) -> Answer {
        if let Some(start) = &self.start {
            catalog["start"] = json!({ "commands": start.history(), "told": start.told });
        }
        crate::page(&catalog, self.start.as_ref().is_none_or(|start| start.offers_test))
    }

    fn answer_tab(&mut self, id: &str, path: &str, body: Option<&str>, open: &Opener<'_>) -> Answer {
        let place = self.sessions.iter().position(|(it, _)| it == id);
        if let ("open", Some(setup)) = (path, body) {
            let opened = match &self.start {
                Some(start) if setup == "start" => Ok(start.anew()),
                _ => open(setup),
            };
            let mut session = match opened {
                Ok(session) => session,
                Err(why) => return Answer::refused(400, &why),
            };

            if let Some(place) = place.or((self.sessions.len() >= MAX_TABS).then_some(0)) {
                self.sessions.remove(place);
            }
            let state = session.get("state");
            self.sessions.push_back((id.to_owned(), session));
            return state;
        }

        let Some((id, mut session)) = place.and_then(|place| self.sessions.remove(place)) else {
            return Answer::refused(410, "this tab has no session; reload the page");
        };
        let answer = session.answer(path, body);
        self.sessions.push_back((id, session));
        answer
    }
}
