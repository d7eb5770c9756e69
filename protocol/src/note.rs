//! The description of an event for people: its text, its reason, its importance, and what it means for the node's role.
//!
//! Diagrams, films, the story of a run and the rows of a trace all take their words from one [`Note`].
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

/// The description of one event.
///
/// ```
/// use synod_protocol::note;
///
/// let note = note!("refuses n{}", 2).refuses("it voted for n3").detail();
/// assert_eq!(note.explained().as_deref(), Some("refuses n2: it voted for n3"));
/// assert_eq!(note.caption().as_deref(), Some("refuses n2"));
/// ```
///
/// The default note describes nothing, and the lab then spells out the name and the fields of the event.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Note {
    /// The event in a few words. Words in capitals stand out in diagrams and films, and the story writes them in lower case.
    pub text: Option<Text>,
    /// Whether the text has a subject of its own. Otherwise it follows the name of the node.
    pub has_subject: bool,
    /// Why the event happened. Films and the story have room for this, and diagrams have not.
    pub reason: Option<Text>,
    /// Whether the story of a run has the event.
    pub importance: Importance,
    /// Whether diagrams and films have the event.
    pub shown: Shown,
    /// What the event means for who leads.
    pub role: Option<RoleChange>,
    /// What the node answers to the message that it handles.
    pub reply: Option<Reply>,
}

/// Decides whether the story that `synod run` prints has a line for an event.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Importance {
    /// The story leaves the event out.
    #[default]
    Minor,
    /// The story has the event with `--verbose`.
    Detail,
    /// The story always has the event.
    Major,
}

/// Decides which pictures of a run have a caption for an event.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Shown {
    /// Diagrams and films have a caption.
    #[default]
    Everywhere,
    /// Only diagrams have one.
    InDiagrams,
    /// Neither has one.
    Nowhere,
}

/// What an event means for who leads.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum RoleChange {
    /// The node asks the others this question. With a term, it is a candidate for that term.
    Asks {
        /// What traces call the messages that ask: `vote`.
        question: &'static str,
        /// `None`: the node only asks whether it could win.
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
        /// The reason, in words that follow the name of the node.
        why: &'static str,
    },
}

/// A term, ballot or epoch: `term 4`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Term {
    /// What the algorithm calls it: `term`.
    pub unit: &'static str,
    /// Its number, as it is displayed: `4`.
    pub number: String,
}

impl fmt::Display for Term {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.unit, self.number)
    }
}

/// The node's answer to the message that it handles, for the row of that message in a trace. A row has room for thirty characters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reply {
    /// An agreement.
    Yes,
    /// A refusal, with its reason.
    No(Text),
    /// An answer that is neither yes nor no.
    Other(Text),
}

impl Note {
    /// Describes an event in words that follow the name of its node: `votes for n2`.
    pub fn new(text: impl Into<Text>) -> Note {
        Note { text: Some(text.into()), ..Note::default() }
    }

    #[doc(hidden)]
    pub fn formatted(text: fmt::Arguments<'_>) -> Note {
        Note::new(text.as_str().map_or_else(|| Text::from(text.to_string()), Text::from))
    }

    /// Describes an event in words that have their own subject: `job 3 is over`.
    pub fn fact(text: impl Into<Text>) -> Note {
        Note { has_subject: true, ..Note::new(text) }
    }

    /// Describes an event that needs no words.
    pub fn silent() -> Note {
        Note::default().implied()
    }

    /// Gives the reason, as a clause: `it hears no majority`.
    pub fn because(self, reason: impl Into<Text>) -> Note {
        Note { reason: Some(reason.into()), ..self }
    }

    /// Puts the event into the story of a run.
    pub fn major(self) -> Note {
        self.major_if(true)
    }

    /// Puts the event into the story that `--verbose` prints.
    pub fn detail(self) -> Note {
        self.major_if(false)
    }

    /// Makes the event [`major`](Note::major) if the condition holds, and a [`detail`](Note::detail) otherwise.
    pub fn major_if(self, condition: bool) -> Note {
        Note { importance: if condition { Importance::Major } else { Importance::Detail }, ..self }
    }

    /// Leaves the event out of films, because it happens all the time.
    pub fn routine(self) -> Note {
        Note { shown: Shown::InDiagrams, ..self }
    }

    /// Leaves the event out of diagrams and films, because the messages of its step show it.
    pub fn implied(self) -> Note {
        Note { shown: Shown::Nowhere, ..self }
    }

    /// Says that the node answers yes to the message that it handles.
    pub fn agrees(self) -> Note {
        Note { reply: Some(Reply::Yes), ..self }
    }

    /// Says that the node answers no, and why: `it voted for n3`. This is also the reason, unless the text has one after a colon.
    pub fn refuses(self, why: impl Into<Text>) -> Note {
        let why = why.into();
        let has_reason = self.text.as_ref().is_some_and(|text| text.contains(':'));
        Note { reply: Some(Reply::No(why.clone())), ..if has_reason { self } else { self.because(why) } }
    }

    /// Says that the node answers neither yes nor no: `stored`. After a timer, this is what the node does by itself: `takes over`.
    pub fn answers(self, what: impl Into<Text>) -> Note {
        Note { reply: Some(Reply::Other(what.into())), ..self }
    }

    /// Says that the node asks whether it could win an election, by messages that traces call `question`: `pre-vote`.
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

    /// Says that the node no longer hears its leader.
    pub fn misses(self, leader: NodeId) -> Note {
        self.role(RoleChange::Misses(leader))
    }

    /// Says that a leader or a candidate gives up, in words that follow its name: `hears no majority`.
    pub fn resigns(self, why: &'static str) -> Note {
        self.role(RoleChange::Resigns { why })
    }

    fn role(self, change: RoleChange) -> Note {
        Note { role: Some(change), ..self }
    }

    /// Returns the caption for a diagram.
    pub fn caption(self) -> Option<String> {
        self.text.filter(|_| self.shown != Shown::Nowhere).map(Cow::into_owned)
    }

    /// Returns the text with its reason.
    pub fn explained(&self) -> Option<String> {
        let text = self.text.as_ref()?;
        Some(match &self.reason {
            Some(reason) if text.contains(':') => format!("{text}; {reason}"),
            Some(reason) => format!("{text}: {reason}"),
            None => text.to_string(),
        })
    }
}
