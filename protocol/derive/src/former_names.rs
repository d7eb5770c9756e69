//! Adds the former names of renamed trait members to an `impl` block.
//!
//! A renamed member's default calls its former name, which keeps old implementations working. An old caller
//! of a built-in algorithm needs the opposite direction, and the trait cannot have both without endless
//! recursion.
//!
//! This module reads plain tokens, because a parser for whole functions would lengthen every build.
use proc_macro2::{Delimiter, Group, Ident, Spacing, TokenStream as Code, TokenTree};
use quote::{format_ident, quote};

/// Each pair has a member's name and its former name.
const RENAMED: &[(&str, &str)] = &[
    // `Algorithm`
    ("MIN_NODES", "LEAST_NODES"),
    // `Simulated`
    ("coverage_goals", "sometimes"),
    ("format_request", "ask"),
    ("format_response", "say"),
    ("has_rejoined", "is_whole"),
    ("is_fault_target", "is_favourite"),
    ("must_restart", "comes_back"),
    ("parse_request", "typed"),
    ("pending_work", "unsettled"),
    ("random_config", "drawn_config"),
    ("random_workload", "drawn_load"),
    ("re_sign", "signed_again"),
    ("reuse_response", "repeats"),
    ("run_defaults", "usual"),
    ("state_renderer", "holds"),
    ("with_clock_drift", "on_clocks"),
    // `Conforms`
    ("post_state", "post"),
    ("postprocess", "arranged"),
    ("unsupported_reason", "unknown"),
    ("unsupported_request_reason", "unknown_request"),
    // `Narrator`
    ("message_traces", "message_stories"),
    ("request_span_name", "question"),
    ("timer_trace", "timer_story"),
    // `Interpreter`
    ("state_rows", "holds"),
];

/// Returns the `impl` block with an alias for each renamed member that it defines.
pub(crate) fn add_to(block: Code) -> Code {
    let mut header = Vec::from_iter(block);
    let Some(TokenTree::Group(body)) = header.pop() else {
        return quote!(compile_error!("this attribute belongs on an `impl` block"););
    };

    let implemented = trait_of(&header);
    let mut members = body.stream();
    let tokens = Vec::from_iter(body.stream());
    for start in 0..tokens.len() {
        members.extend(alias(&tokens[start..], &implemented));
    }

    let mut extended = Group::new(Delimiter::Brace, members);
    extended.set_span(body.span());
    quote!(#(#header)* #extended)
}

/// Returns `Trait<T>` from `impl<T> Trait<T> for Type`. A type may implement the trait for several `T`.
fn trait_of(header: &[TokenTree]) -> Code {
    let is_word = |token: &TokenTree, text: &str| matches!(token, TokenTree::Ident(word) if word == text);
    let mut tokens = header.iter().skip_while(|token| !is_word(token, "impl")).skip(1).peekable();

    // Skip the generic parameters that follow `impl`.
    let mut depth = 0;
    while let Some(token) = tokens.next_if(|token| depth > 0 || is_punctuation(token, '<')) {
        if is_punctuation(token, '<') {
            depth += 1;
        } else if is_punctuation(token, '>') {
            depth -= 1;
        }
    }

    tokens.take_while(|token| !is_word(token, "for")).cloned().collect()
}

/// Returns the alias of the member with which these tokens begin, if that member was renamed.
fn alias(tokens: &[TokenTree], implemented: &Code) -> Option<Code> {
    let [TokenTree::Ident(keyword), TokenTree::Ident(name), rest @ ..] = tokens else { return None };
    let (_, former) = RENAMED.iter().find(|(current, _)| name == current)?;
    let former = Ident::new(former, name.span());

    if keyword == "const" {
        let its_type = rest.iter().take_while(|token| !is_punctuation(token, '='));
        return Some(quote!(const #former #(#its_type)* = <Self as #implemented>::#name;));
    }

    let [TokenTree::Group(parameters), rest @ ..] = rest else { return None };
    let (parameters, arguments) = name_parameters(parameters.stream());
    let is_body =
        |token: &TokenTree| matches!(token, TokenTree::Group(group) if group.delimiter() == Delimiter::Brace);
    let return_type = rest.iter().take_while(|token| !is_body(token));
    Some(
        quote!(fn #former(#(#parameters)*) #(#return_type)* { <Self as #implemented>::#name(#(#arguments),*) }),
    )
}

/// Replaces each parameter's pattern, such as `_` or `mut config`, by a plain name. Returns the parameters
/// and their names.
fn name_parameters(list: Code) -> (Vec<TokenTree>, Vec<Ident>) {
    let mut parameters: Vec<TokenTree> = Vec::new();
    let mut names = Vec::new();

    for token in list {
        let follows_colon =
            matches!(parameters.last(), Some(TokenTree::Punct(last)) if last.as_char() == ':');
        match &token {
            TokenTree::Ident(word) if word == "self" => names.push(word.clone()),
            // A colon ends a pattern, unless it is half of a `::`.
            TokenTree::Punct(mark)
                if mark.as_char() == ':' && mark.spacing() == Spacing::Alone && !follows_colon =>
            {
                while parameters.last().is_some_and(|last| !is_punctuation(last, ',')) {
                    parameters.pop();
                }
                let name = format_ident!("argument_{}", names.len());
                parameters.push(name.clone().into());
                names.push(name);
            }
            _ => {}
        }
        parameters.push(token);
    }

    (parameters, names)
}

fn is_punctuation(token: &TokenTree, character: char) -> bool {
    matches!(token, TokenTree::Punct(mark) if mark.as_char() == character)
}
