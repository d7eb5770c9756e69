//! Splits a TLA+ module or a cfg into tokens, as TLC's parser SANY does.
use std::{
    collections::HashSet,
    ops::Range,
    sync::{Arc, LazyLock},
};

use super::{Location, SpecError, did_you_mean, expressions::signs};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TokenKind {
    Name,
    Number,
    /// A string literal.
    Text,
    /// An operator, a bracket or a reserved word, in one of its spellings.
    Sign,
    /// The number and label of a step of a proof, such as `<1>a`.
    Step,
    /// A character that TLA+ does not have, such as a pasted no-break space.
    Foreign,
    /// A construct that the parser does not support. The text names it.
    Unsupported,
}

#[derive(Clone, Debug)]
pub(super) struct Token {
    pub(super) kind: TokenKind,
    pub(super) text: String,
    pub(super) line: usize,
    /// Columns count from 1. They decide where an item of a list of `/\` or `\/` ends.
    pub(super) column: usize,
    /// The token's byte range in the source.
    pub(super) bytes: Range<usize>,
}

/// The last token of every module and cfg.
pub(super) const END: &str = "====";

pub(super) const RESERVED: &str = "ACTION ASSUME ASSUMPTION AXIOM BY CASE CHOOSE CONSTANT CONSTANTS COROLLARY DEF DEFINE DEFS DOMAIN ELSE \
    ENABLED EXCEPT EXTENDS HAVE HIDE IF IN INSTANCE LAMBDA LEMMA LET LOCAL MODULE NEW OBVIOUS OMITTED ONLY OTHER PICK PROOF \
    PROPOSITION PROVE QED RECURSIVE STATE SUBSET SUFFICES TAKE TEMPORAL THEN THEOREM UNCHANGED UNION USE VARIABLE VARIABLES WITH \
    WITNESS _";

/// The list also has signs that the parser refuses, so that none of them is read as two shorter ones.
const SIGNS: &str = r"-+-> (\X) <=> |-> >>_ ... ::= (+) (-) (.) (/) == => =< =| <= >= /= /\ \/ << >> <- -> <> [] ]_ ~> .. :: := :> <: @@
    ++ -- ** // ^^ ## %% && || !! ?? $$ |- |= -| ^+ ^* ^# ( ) [ ] { } , : . ! @ ' = # < > ~ + - * / ^ % & | $ \";

/// The reserved words and the signs. The longest sign has `MAX_SIGN` bytes.
static KNOWN: LazyLock<HashSet<&str>> =
    LazyLock::new(|| RESERVED.split(' ').chain(SIGNS.split_whitespace()).collect());
const MAX_SIGN: usize = 4;

/// The synonyms among the signs, each with the spelling that its token gets.
pub(super) const SPELLINGS: &[(&str, &str)] = &[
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
    ("(.)", r"\odot"),
    ("(/)", r"\oslash"),
    (r"(\X)", r"\otimes"),
    ("CONSTANTS", "CONSTANT"),
    ("VARIABLES", "VARIABLE"),
    ("ASSUMPTION", "ASSUME"),
    ("LEMMA", "THEOREM"),
    ("COROLLARY", "THEOREM"),
    ("PROPOSITION", "THEOREM"),
];

/// The Unicode symbols of TLA+, each followed by its spelling in ASCII.
const UNICODE: &str = r"≜== ←<- →-> ↦|-> ⟨<< ⟩>> ∀\A ∃\E ∷:: ℕNat ℤInt ℝReal ¬~ □[] ◇<> ∧/\ ∨\/ ⇒=> ≡<=> ⇔<=> ↝~> ⇸-+-> ≠# ≤<= ≥>=
    ∈\in ∉\notin ⊂\subset ⊆\subseteq ⊃\supset ⊇\supseteq ∩\cap ∪\cup ×\X ÷\div ∘\o ‥.. …... ⊕\oplus ⊖\ominus ⊙\odot ⊘\oslash
    ⊗\otimes ≈\approx ≔:= ⩴::= ≍\asymp ◯\bigcirc ●\bullet ⋅\cdot ≅\cong ≐\doteq ‼!! ⁇?? ≪\ll ≫\gg ⊢|- ⊣-| ⊨|= ⫤=| ≺\prec ⪯\preceq
    ≻\succ ⪰\succeq ∝\propto ∼\sim ≃\simeq ⊓\sqcap ⊔\sqcup ⊏\sqsubset ⊑\sqsubseteq ⊐\sqsupset ⊒\sqsupseteq ⋆\star ⊎\uplus ‖|| ≀\wr ⁺^+";

/// Returns the name of each module in a file, with the offset at which it begins.
pub(super) fn module_heads(text: &str) -> impl Iterator<Item = (&str, usize)> {
    text.match_indices("MODULE").filter_map(|(offset, keyword)| {
        let before = text[..offset].trim_end_matches(' ').strip_suffix("----")?;
        Some((leading_word(text[offset + keyword.len()..].trim_start()), before.trim_end_matches('-').len()))
    })
}

fn leading_word(text: &str) -> &str {
    &text[..text.find(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_').unwrap_or(text.len())]
}

/// Returns the tokens of the module that begins at the offset `start`, up to its last line.
pub(super) fn of_module(file: &Arc<str>, text: &str, start: usize) -> Result<Vec<Token>, SpecError> {
    let mut lexer = Lexer::new(file, text);
    lexer.skip(start);
    let mut tokens = Vec::new();
    while let Some(token) = lexer.token()? {
        let is_last = token.kind == TokenKind::Sign && token.text == END;
        tokens.push(token);
        if is_last {
            return Ok(tokens);
        }
    }
    Err(lexer.invalid("the module lacks its last line, `====`"))
}

pub(super) fn of_cfg(file: &Arc<str>, text: &str) -> Result<Vec<Token>, SpecError> {
    let mut lexer = Lexer::new(file, text);
    let mut tokens = Vec::new();
    while let Some(token) = lexer.token()? {
        tokens.push(token);
    }
    tokens.push(Token { kind: TokenKind::Sign, text: END.into(), line: lexer.line, column: 1, bytes: 0..0 });
    Ok(tokens)
}

/// A token as the source spells it, for code that reads or rewrites a file without parsing it.
pub(crate) struct Lexeme {
    pub(crate) text: String,
    pub(crate) is_name: bool,
    /// Counts from 1.
    pub(crate) column: usize,
    /// Whether whitespace or a comment precedes the token.
    pub(crate) has_space_before: bool,
    pub(crate) bytes: Range<usize>,
}

/// Returns each lexeme with its column, which is all that the meaning of a text depends on.
pub(crate) fn layout(text: &str) -> Vec<(String, usize)> {
    lexemes(text).into_iter().map(|word| (word.text, word.column)).collect()
}

/// Splits any text into lexemes. A character that begins no token is a lexeme by itself, since TLC may still
/// accept it.
pub(crate) fn lexemes(text: &str) -> Vec<Lexeme> {
    let file = Arc::from("");
    let mut lexer = Lexer::new(&file, text);
    let mut all = Vec::<Lexeme>::new();
    while lexer.skip_blanks().is_ok()
        && let Some(first) = lexer.rest.chars().next()
    {
        // The brackets of `[A]_v` and `<<A>>_v` must pair up, so the `_` goes with the subscript.
        let token = match ["]", ">>"].into_iter().find(|bracket| lexer.rest.starts_with(bracket)) {
            Some(bracket) => Some(lexer.take(TokenKind::Sign, bracket.len(), bracket)),
            None => lexer.token().ok().flatten(),
        };

        let Token { kind, column, bytes, .. } =
            token.unwrap_or_else(|| lexer.take(TokenKind::Unsupported, first.len_utf8(), ""));
        if !first.is_whitespace() {
            let has_space_before = all.last().is_none_or(|last| last.bytes.end < bytes.start);
            all.push(Lexeme {
                text: text[bytes.clone()].into(),
                is_name: kind == TokenKind::Name,
                column,
                has_space_before,
                bytes,
            });
        }
    }
    all
}

/// Returns the names of the modules that any module extends or instantiates.
pub(crate) fn imports(text: &str) -> Vec<String> {
    let mut names = Vec::new();
    let mut is_in_extends = false;
    let mut expects_module = false;
    for Lexeme { text, is_name, .. } in lexemes(text) {
        match &*text {
            _ if is_name && expects_module => {
                names.push(text);
                expects_module = false;
            }
            "EXTENDS" | "INSTANCE" => {
                is_in_extends = text == "EXTENDS";
                expects_module = true;
            }
            "," if is_in_extends => expects_module = true,
            _ => {
                is_in_extends = false;
                expects_module = false;
            }
        }
    }
    names
}

/// Recognises `<1>`, `<2>a`, `<+>` and `<*>` at the start of a text.
fn length_of_step(text: &str) -> Option<usize> {
    let inside = text.strip_prefix('<')?;
    let after_level =
        inside.strip_prefix(['+', '*']).unwrap_or(inside.trim_start_matches(|c: char| c.is_ascii_digit()));
    let label = after_level.strip_prefix('>')?;
    (after_level.len() < inside.len()).then(|| text.len() - label.len() + leading_word(label).len())
}

/// Reads `\b101`, `\o17` or `\hFF`.
fn number_in_other_base(word: &str) -> Option<u64> {
    let base = match &word[1..2] {
        "b" | "B" => 2,
        "o" | "O" => 8,
        "h" | "H" => 16,
        _ => return None,
    };
    u64::from_str_radix(&word[2..], base).ok()
}

/// Returns the longest operator with which a word begins, as SANY does. So `Nodes\down` is a set difference.
fn backslash_sign<'t>(word: &'t str, after: &str) -> &'t str {
    let known = signs().chain([r"\A", r"\E", r"\AA", r"\EE", r"\cdot"]);
    let length = known.filter(|sign| word.starts_with(sign)).map(str::len).max().unwrap_or(1);
    if length == word.len() {
        return word;
    }

    // In `S \unoin T`, an operand follows. The word then stays whole, so that the error can suggest the right
    // one.
    let after = after.trim_start_matches(' ');
    let next_word = leading_word(after);
    let is_before_operand =
        after.starts_with(['{', '"']) || !["", "THEN", "ELSE", "IN", "EXCEPT"].contains(&next_word);
    if is_before_operand && !did_you_mean(word, signs()).is_empty() { word } else { &word[..length] }
}

struct Lexer<'a> {
    file: &'a Arc<str>,
    rest: &'a str,
    offset: usize,
    line: usize,
    column: usize,
}

impl<'a> Lexer<'a> {
    fn new(file: &'a Arc<str>, text: &'a str) -> Self {
        Lexer { file, rest: text, offset: 0, line: 1, column: 1 }
    }

    fn token(&mut self) -> Result<Option<Token>, SpecError> {
        self.skip_blanks()?;
        let rest = self.rest;
        let Some(first) = rest.chars().next() else { return Ok(None) };
        let end_of_run = |from: usize, belongs: fn(char) -> bool| {
            rest[from..].find(|c| !belongs(c)).map_or(rest.len(), |end| from + end)
        };
        let word = leading_word(rest);

        let (kind, length, text) = if rest.starts_with("----") {
            (TokenKind::Sign, end_of_run(0, |c| c == '-'), "----")
        } else if rest.starts_with(END) {
            (TokenKind::Sign, end_of_run(0, |c| c == '='), END)
        } else if word.starts_with("WF_") || word.starts_with("SF_") {
            (TokenKind::Sign, 3, &word[..3])
        } else if !word.is_empty() {
            let kind = match word {
                _ if word.bytes().all(|byte| byte.is_ascii_digit()) => TokenKind::Number,
                _ if KNOWN.contains(word) => TokenKind::Sign,
                _ => TokenKind::Name,
            };
            (kind, word.len(), word)
        } else if let Some(length) = length_of_step(rest) {
            (TokenKind::Step, length, &rest[..length])
        } else if first == '"' {
            return self.string().map(Some);
        } else if first == '\\' && rest[1..].starts_with(|c: char| c.is_ascii_alphabetic()) {
            let (whole, after) = rest.split_at(end_of_run(1, |c| c.is_ascii_alphanumeric()));
            if let Some(number) = number_in_other_base(whole) {
                return Ok(Some(self.take(TokenKind::Number, whole.len(), &number.to_string())));
            }
            let sign = backslash_sign(whole, after);
            (TokenKind::Sign, sign.len(), sign)
        } else if rest.starts_with("⟩_") {
            (TokenKind::Sign, "⟩_".len(), ">>_")
        } else if !first.is_ascii() {
            match UNICODE.split_whitespace().find_map(|entry| entry.strip_prefix(first)) {
                Some(name) if name.starts_with(char::is_alphabetic) => {
                    (TokenKind::Name, first.len_utf8(), name)
                }
                Some(sign) => (TokenKind::Sign, first.len_utf8(), sign),
                None => (TokenKind::Foreign, first.len_utf8(), &rest[..first.len_utf8()]),
            }
        } else {
            let sign =
                (1..=MAX_SIGN).rev().filter_map(|length| rest.get(..length)).find(|it| KNOWN.contains(it));
            let sign =
                sign.ok_or_else(|| self.invalid(&format!("the character `{first}` is not valid in TLA+")))?;
            (TokenKind::Sign, sign.len(), sign)
        };

        let spelling = SPELLINGS.iter().find(|(other, _)| kind == TokenKind::Sign && *other == text);
        Ok(Some(self.take(kind, length, spelling.map_or(text, |(_, default)| default))))
    }

    /// Consumes the next `length` bytes as one token.
    fn take(&mut self, kind: TokenKind, length: usize, text: &str) -> Token {
        let Lexer { offset, line, column, .. } = *self;
        self.skip(length);
        Token { kind, text: text.into(), line, column, bytes: offset..self.offset }
    }

    fn string(&mut self) -> Result<Token, SpecError> {
        let mut text = String::new();
        let mut is_supported = true;
        let mut letters = self.rest.char_indices().skip(1).take_while(|(_, letter)| *letter != '\n');
        while let Some((offset, letter)) = letters.next() {
            let letter = match letter {
                '"' if is_supported => return Ok(self.take(TokenKind::Text, offset + 1, &text)),
                '"' => {
                    let what = "a string with an unknown escape";
                    return Ok(self.take(TokenKind::Unsupported, offset + 1, what));
                }
                '\\' => match letters.next() {
                    Some((_, 'n')) => Some('\n'),
                    Some((_, 't')) => Some('\t'),
                    Some((_, 'r')) => Some('\r'),
                    other => other.map(|(_, letter)| letter).filter(|letter| ['"', '\\'].contains(letter)),
                },
                _ => Some(letter),
            };
            match letter {
                Some(letter) => text.push(letter),
                None => is_supported = false,
            }
        }
        Err(self.invalid("this string has no closing quotation mark"))
    }

    fn skip_blanks(&mut self) -> Result<(), SpecError> {
        let mut comment_depth = 0;
        let mut comment_line = self.line;
        while let Some(first) = self.rest.chars().next() {
            if self.rest.starts_with("(*") {
                if comment_depth == 0 {
                    comment_line = self.line;
                }
                comment_depth += 1;
                self.skip(2);
            } else if comment_depth > 0 && self.rest.starts_with("*)") {
                comment_depth -= 1;
                self.skip(2);
            } else if comment_depth == 0 && self.rest.starts_with(r"\*") {
                self.skip(self.rest.find('\n').unwrap_or(self.rest.len()));
            } else if comment_depth > 0 {
                self.skip(self.rest.bytes().take_while(|it| !matches!(it, b'(' | b'*')).count().max(1));
            } else if matches!(first, ' ' | '\t' | '\n') {
                self.skip(self.rest.bytes().take_while(|it| *it == b' ').count().max(1));
            } else {
                break;
            }
        }

        if comment_depth > 0 {
            return Err(Location { file: self.file.clone(), line: comment_line }
                .invalid("this comment has no end, `*)`"));
        }
        Ok(())
    }

    fn skip(&mut self, bytes: usize) {
        let (skipped, rest) = self.rest.split_at(bytes);
        for letter in skipped.chars() {
            match letter {
                '\n' => {
                    self.line += 1;
                    self.column = 1;
                }
                '\t' => self.column = self.column.next_multiple_of(8) + 1,
                _ => self.column += 1,
            }
        }
        self.rest = rest;
        self.offset += bytes;
    }

    fn invalid(&self, what: &str) -> SpecError {
        Location { file: self.file.clone(), line: self.line }.invalid(what)
    }
}
