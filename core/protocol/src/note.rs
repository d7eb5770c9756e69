//! The description of an event for people: its text, its reason, its importance, and what it means for the
//! node's role.
//!
//! Diagrams, HTML timelines, run summaries and trace spans all take their text from one [`Note`].
use alloc::{
    borrow::Cow,
    format,
    string::{String, ToString},
};
use core::fmt;

use crate::NodeId;

type Text = Cow<'static, str>;

/// Makes a [`Note`](crate::Note) whose text is formatted as by `format!`: `note!("votes for {candidate}")`.
#[macro_export]
macro_rules! note {
    ($($text:tt)+) => {
        $crate::Note::formatted(::core::format_args!($($text)+))
    };
}

/// The human-readable description of an event, for diagrams, HTML timelines, run summaries and trace spans.
///
/// ```
/// # use synod_protocol::note;
/// let note = note!("refuses n{}", 2).refuses("it voted for n3").detail();
/// assert_eq!(note.text_with_reason().as_deref(), Some("refuses n2: it voted for n3"));
/// assert_eq!(note.caption().as_deref(), Some("refuses n2"));
/// ```
///
/// The default note is empty, and reports then print the event's name and fields.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Note {
    /// A short description. Words in capitals stand out in diagrams and timelines, and the run summary prints
    /// them in lower case.
    pub text: Option<Text>,
    /// Whether the text has a subject of its own. Otherwise it follows the name of the node.
    pub has_subject: bool,
    /// The reason for the event. Timelines and the run summary show it, but diagrams have no room for it.
    pub reason: Option<Text>,
    /// Whether the run summary includes the event.
    pub importance: Importance,
    /// Whether diagrams and timelines show the event.
    pub shown: Shown,
    /// The event's effect on leadership.
    pub role: Option<RoleChange>,
    /// The node's reply to the message that it handles.
    pub reply: Option<Reply>,
    /// Whether the node commits something. A new leader's first commit ends the trace of its election.
    pub is_commit: bool,
}

/// Decides whether the summary that `synod run` prints has a line for an event.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Importance {
    /// The summary omits the event.
    #[default]
    Minor,
    /// The summary includes the event with `--verbose`.
    Detail,
    /// The summary always includes the event.
    Major,
}

/// Decides which pictures of a run have a caption for an event.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Shown {
    /// Diagrams and timelines have a caption.
    #[default]
    Everywhere,
    /// Only diagrams have one.
    InDiagrams,
    /// Neither has one.
    Nowhere,
}

/// An event's effect on leadership.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum RoleChange {
    /// The node asks the others this question. With a term, it is a candidate for that term.
    Asks {
        /// The name of the requests in traces, such as `vote`.
        question: &'static str,
        /// The term, or `None` for a pre-vote.
        term: Option<Term>,
    },
    /// The node got a vote.
    GetsVote {
        /// The node that voted.
        voter: NodeId,
        /// The number of the term.
        number: String,
    },
    /// The node leads from now on.
    Leads(Term),
    /// The node no longer hears this leader.
    Misses(NodeId),
    /// The node is no longer a leader or a candidate, if it was one.
    Resigns {
        /// The reason, as a phrase that follows the name of the node.
        why: &'static str,
    },
}

/// A term, ballot or epoch: `term 4`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Term {
    /// The algorithm's name for it, such as `term`.
    pub unit: &'static str,
    /// Its number, as it is displayed: `4`.
    pub number: String,
}

impl fmt::Display for Term {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.unit, self.number)
    }
}

/// The node's reply to the message that it handles, for that message's span in a trace. A span has room for
/// thirty characters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reply {
    /// An agreement.
    Yes,
    /// A refusal, with its reason.
    No(Text),
    /// A response that is neither yes nor no.
    Other(Text),
}

impl Note {
    /// Describes an event with a phrase that follows the name of its node: `votes for n2`.
    pub fn new(text: impl Into<Text>) -> Note {
        Note { text: Some(text.into()), ..Note::default() }
    }

    #[doc(hidden)]
    pub fn formatted(text: fmt::Arguments<'_>) -> Note {
        Note::new(text.as_str().map_or_else(|| Text::from(text.to_string()), Text::from))
    }

    /// Describes an event with a sentence that has its own subject: `job 3 is over`.
    pub fn fact(text: impl Into<Text>) -> Note {
        Note { has_subject: true, ..Note::new(text) }
    }

    /// Creates a note that hides its event.
    pub fn silent() -> Note {
        Note::default().implied()
    }

    /// Gives the reason, as a clause: `it hears no majority`.
    pub fn because(self, reason: impl Into<Text>) -> Note {
        Note { reason: Some(reason.into()), ..self }
    }

    /// Includes the event in the run summary.
    pub fn major(self) -> Note {
        self.major_if(true)
    }

    /// Includes the event in the run summary only with `--verbose`.
    pub fn detail(self) -> Note {
        self.major_if(false)
    }

    /// Makes the event [`major`](Note::major) if the condition holds, and a [`detail`](Note::detail)
    /// otherwise.
    pub fn major_if(self, condition: bool) -> Note {
        Note { importance: if condition { Importance::Major } else { Importance::Detail }, ..self }
    }

    /// Omits a frequent event from timelines.
    pub fn routine(self) -> Note {
        Note { shown: Shown::InDiagrams, ..self }
    }

    /// Leaves the event out of diagrams and timelines, because the messages of its step show it.
    pub fn implied(self) -> Note {
        Note { shown: Shown::Nowhere, ..self }
    }

    /// Says that the node answers yes to the message that it handles.
    pub fn agrees(self) -> Note {
        Note { reply: Some(Reply::Yes), ..self }
    }

    /// Says that the node answers no, and why: `it voted for n3`. This is also the reason, unless the text
    /// has one after a colon.
    pub fn refuses(self, why: impl Into<Text>) -> Note {
        let why = why.into();
        let has_reason = self.text.as_ref().is_some_and(|text| text.contains(':'));
        let reply = Some(Reply::No(why.clone()));
        let note = if has_reason { self } else { self.because(why) };
        Note { reply, ..note }
    }

    /// Says that the node answers neither yes nor no: `stored`. After a timer, this is what the node does by
    /// itself: `takes over`.
    pub fn answers(self, what: impl Into<Text>) -> Note {
        Note { reply: Some(Reply::Other(what.into())), ..self }
    }

    /// Says that the node asks whether it could win an election, by messages that traces call `question`:
    /// `pre-vote`.
    pub fn asks(self, question: &'static str) -> Note {
        self.role(RoleChange::Asks { question, term: None })
    }

    /// Says that the node becomes a candidate: `stands("vote", "term", 4)`.
    pub fn stands(self, question: &'static str, unit: &'static str, number: impl ToString) -> Note {
        self.role(RoleChange::Asks { question, term: Some(Term { unit, number: number.to_string() }) })
    }

    /// Says that a candidate gets a vote for the term with this number.
    pub fn gets_vote(self, voter: NodeId, number: impl ToString) -> Note {
        self.role(RoleChange::GetsVote { voter, number: number.to_string() })
    }

    /// Says that the node becomes the leader: `leads("term", 4)`.
    pub fn leads(self, unit: &'static str, number: impl ToString) -> Note {
        self.role(RoleChange::Leads(Term { unit, number: number.to_string() }))
    }

    /// Says that the node commits something, such as entries of its log.
    pub fn commits(self) -> Note {
        Note { is_commit: true, ..self }
    }

    /// Says that the node no longer hears its leader.
    pub fn misses(self, leader: NodeId) -> Note {
        self.role(RoleChange::Misses(leader))
    }

    /// Says that a leader or a candidate steps down, with a phrase that follows its name:
    /// `hears no majority`.
    pub fn resigns(self, why: &'static str) -> Note {
        self.role(RoleChange::Resigns { why })
    }

    fn role(self, change: RoleChange) -> Note {
        Note { role: Some(change), ..self }
    }

    /// Returns the caption for a diagram.
    pub fn caption(self) -> Option<String> {
        if self.shown == Shown::Nowhere {
            return None;
        }
        self.text.map(Cow::into_owned)
    }

    /// Returns the text with its reason.
    pub fn text_with_reason(&self) -> Option<String> {
        let text = self.text.as_ref()?;
        Some(match &self.reason {
            Some(reason) if text.contains(':') => format!("{text}; {reason}"),
            Some(reason) => format!("{text}: {reason}"),
            None => text.to_string(),
        })
    }
}

impl Note {}
