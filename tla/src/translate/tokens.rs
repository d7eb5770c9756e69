//! Splits a module or a cfg into tokens, as SANY does.
use std::{ops::Range, sync::Arc};

use super::{Place, Refusal};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Sort {
    Name,
    Number,
    Text,
    /// An operator, a bracket or a reserved word, in one of its spellings.
    Sign,
}

#[derive(Clone, Debug)]
pub(super) struct Token {
    pub(super) sort: Sort,
    pub(super) text: String,
    pub(super) line: usize,
    /// Columns count from 1. They decide where an item of a list of `/\` or `\/` ends.
    pub(super) column: usize,
}

/// The last token of every module and cfg.
pub(super) const END: &str = "====";

const RESERVED: &str = "ACTION ASSUME ASSUMPTION AXIOM BY CASE CHOOSE CONSTANT CONSTANTS COROLLARY DEF DEFINE DEFS DOMAIN ELSE \
    ENABLED EXCEPT EXTENDS HAVE HIDE IF IN INSTANCE LAMBDA LEMMA LET LOCAL MODULE NEW OBVIOUS OMITTED ONLY OTHER PICK PROOF \
    PROPOSITION PROVE QED RECURSIVE STATE SUBSET SUFFICES TAKE TEMPORAL THEN THEOREM UNCHANGED UNION USE VARIABLE VARIABLES WITH \
    WITNESS _";

/// The list also has signs that the parser refuses, so that none of them is read as two shorter ones.
const SIGNS: &str = r"-+-> (\X) <=> |-> >>_ ... ::= (+) (-) (.) (/) == => =< =| <= >= /= /\ \/ << >> <- -> <> [] ]_ ~> .. :: := :> <: @@
    ++ -- ** // ^^ ## %% && || !! ?? $$ |- |= -| ^+ ^* ^# ( ) [ ] { } , : . ! @ ' = # < > ~ + - * / ^ % & | $ \";

const SPELLINGS: &[(&str, &str)] = &[
    ("/=", "#"),
    ("=<", "<="),
    (r"\leq", "<="),
    (r"\geq", ">="),
    (r"\land", r"/\"),
    (r"\lor", r"\/"),
    (r"\lnot", "~"),
    (r"\neg", "~"),
    (r"\equiv", "<=>"),
    (r"\union", r"\cup"),
    (r"\intersect", r"\cap"),
    (r"\times", r"\X"),
    (r"\circ", r"\o"),
    (r"\forall", r"\A"),
    (r"\exists", r"\E"),
    ("(+)", r"\oplus"),
    ("(-)", r"\ominus"),
    ("CONSTANTS", "CONSTANT"),
    ("VARIABLES", "VARIABLE"),
    ("ASSUMPTION", "ASSUME"),
    ("LEMMA", "THEOREM"),
    ("COROLLARY", "THEOREM"),
    ("PROPOSITION", "THEOREM"),
];

/// The tokens from a module's first line to its last. Text before and after these is no part of the module.
pub(super) fn of_module(file: &Arc<str>, text: &str) -> Result<Vec<Token>, Refusal> {
    let is_head =
        |at: &usize| text[*at..].trim_start_matches('-').trim_start_matches(' ').starts_with("MODULE");
    let start = text.match_indices("----").map(|(at, _)| at).find(is_head);
    let start = start
        .ok_or_else(|| Place { file: file.clone(), line: 1 }.refuse("no line `---- MODULE Name ----`"))?;
    let mut lexer = Lexer { file, rest: text, line: 1, column: 1 };
    lexer.skip(start);
    let mut tokens = Vec::new();
    while let Some(token) = lexer.token()? {
        let is_last = token.sort == Sort::Sign && token.text == END;
        tokens.push(token);
        if is_last {
            return Ok(tokens);
        }
    }
    Err(lexer.refuse("a module without a last line `====`"))
}

pub(super) fn of_cfg(file: &Arc<str>, text: &str) -> Result<Vec<Token>, Refusal> {
    let mut lexer = Lexer { file, rest: text, line: 1, column: 1 };
    let mut tokens = Vec::new();
    while let Some(token) = lexer.token()? {
        tokens.push(token);
    }
    tokens.push(Token { sort: Sort::Sign, text: END.into(), line: lexer.line, column: 1 });
    Ok(tokens)
}

/// The names in any cfg, each with its range of bytes. What is no token is passed over, since TLC may still read it.
pub(crate) fn cfg_words(text: &str) -> Vec<(Range<usize>, String)> {
    let (mut lexer, mut words) = (Lexer { file: &Arc::from(""), rest: text, line: 1, column: 1 }, Vec::new());
    while !lexer.rest.is_empty() {
        match lexer.token() {
            Ok(Some(token)) if token.sort == Sort::Name => {
                let end = text.len() - lexer.rest.len();
                words.push((end - token.text.len()..end, token.text));
            }
            Ok(_) => {}
            Err(_) => lexer.skip(lexer.rest.chars().next().map_or(0, char::len_utf8)),
        }
    }
    words
}

struct Lexer<'a> {
    file: &'a Arc<str>,
    rest: &'a str,
    line: usize,
    column: usize,
}

impl Lexer<'_> {
    fn token(&mut self) -> Result<Option<Token>, Refusal> {
        self.skip_blanks()?;
        let rest = self.rest;
        let Some(first) = rest.chars().next() else { return Ok(None) };
        let run = |from: usize, is: fn(char) -> bool| {
            rest[from..].find(|c| !is(c)).map_or(rest.len(), |end| from + end)
        };
        let word = &rest[..run(0, |c| c.is_ascii_alphanumeric() || c == '_')];
        let (sort, length, text) = if rest.starts_with("----") {
            (Sort::Sign, run(0, |c| c == '-'), "----")
        } else if rest.starts_with(END) {
            (Sort::Sign, run(0, |c| c == '='), END)
        } else if word.starts_with("WF_") || word.starts_with("SF_") {
            (Sort::Sign, 3, &word[..3])
        } else if !word.is_empty() {
            let sort = match word {
                _ if word.bytes().all(|byte| byte.is_ascii_digit()) => Sort::Number,
                _ if RESERVED.split(' ').any(|reserved| reserved == word) => Sort::Sign,
                _ => Sort::Name,
            };
            (sort, word.len(), word)
        } else if first == '<'
            && run(1, |c| c.is_ascii_digit()) > 1
            && rest[run(1, |c| c.is_ascii_digit())..].starts_with('>')
        {
            return Err(self.refuse("a proof"));
        } else if first == '"' {
            let end = run(1, |c| (' '..='~').contains(&c) && c != '"' && c != '\\');
            if !rest[end..].starts_with('"') {
                return Err(self.refuse("a string with an escape, a character beyond ASCII, or no end"));
            }
            (Sort::Text, end + 1, &rest[1..end])
        } else if first == '\\' && rest[1..].starts_with(|c: char| c.is_ascii_alphabetic()) {
            let end = run(1, |c| c.is_ascii_alphanumeric());
            (Sort::Sign, end, &rest[..end])
        } else {
            let sign = SIGNS.split_whitespace().find(|sign| rest.starts_with(sign));
            let sign = sign.ok_or_else(|| self.refuse(&format!("the character `{first}`")))?;
            (Sort::Sign, sign.len(), sign)
        };
        let spelling = SPELLINGS.iter().find(|(other, _)| sort == Sort::Sign && *other == text);
        let text = spelling.map_or(text, |(_, usual)| usual).to_owned();
        let token = Token { sort, text, line: self.line, column: self.column };
        self.skip(length);
        Ok(Some(token))
    }

    fn skip_blanks(&mut self) -> Result<(), Refusal> {
        let (mut depth, mut opened) = (0, self.line);
        while let Some(first) = self.rest.chars().next() {
            if self.rest.starts_with("(*") {
                opened = if depth == 0 { self.line } else { opened };
                depth += 1;
                self.skip(2);
            } else if depth > 0 && self.rest.starts_with("*)") {
                depth -= 1;
                self.skip(2);
            } else if depth == 0 && self.rest.starts_with(r"\*") {
                self.skip(self.rest.find('\n').unwrap_or(self.rest.len()));
            } else if depth > 0 || [' ', '\t', '\n'].contains(&first) {
                self.skip(first.len_utf8());
            } else {
                break;
            }
        }
        if depth > 0 {
            return Err(Place { file: self.file.clone(), line: opened }.refuse("a comment without an end"));
        }
        Ok(())
    }

    fn skip(&mut self, bytes: usize) {
        let (skipped, rest) = self.rest.split_at(bytes);
        for letter in skipped.chars() {
            match letter {
                '\n' => (self.line, self.column) = (self.line + 1, 1),
                '\t' => self.column = self.column.next_multiple_of(8) + 1,
                _ => self.column += 1,
            }
        }
        self.rest = rest;
    }

    fn refuse(&self, what: &str) -> Refusal {
        Place { file: self.file.clone(), line: self.line }.refuse(what)
    }
}
