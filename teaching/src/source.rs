//! Finds functions in Rust source, and changes the text around them. Comments and layout stay as they are.
use std::ops::Range;

use syn::{
    Attribute, Block, Expr, FnArg, ImplItem, Item, Pat, ReturnType, Signature, Stmt, spanned::Spanned,
    visit::Visit,
};

/// A function at the top of a file, or in an `impl` there. Its types are as the file spells them.
#[derive(Clone, Debug)]
pub(crate) struct Function {
    pub(crate) name: String,
    /// The type of its `impl`: `Server<S>`.
    pub(crate) owner: Option<String>,
    /// Its doc comment, which may be empty.
    pub(crate) doc: Range<usize>,
    pub(crate) lifetimes: Vec<String>,
    pub(crate) parameters: Vec<Parameter>,
    pub(crate) output: Option<String>,
    /// The range between its braces.
    pub(crate) body: Range<usize>,
    /// The spaces before `fn`.
    pub(crate) indent: &'static str,
}

#[derive(Clone, Debug)]
pub(crate) struct Parameter {
    /// `None` for `_` and other patterns.
    pub(crate) name: Option<String>,
    pub(crate) is_mutable: bool,
    pub(crate) ty: String,
}

impl Function {
    /// Returns the name of its `impl`'s type, without parameters.
    pub(crate) fn owner_name(&self) -> Option<&str> {
        self.owner.as_deref()?.split('<').next()
    }
}

pub(crate) fn parse(text: &str) -> Result<syn::File, String> {
    syn::parse_file(text).map_err(|error| format!("line {}: {error}", error.span().start().line))
}

/// Returns the functions of a file, in their order.
pub(crate) fn functions(text: &str) -> Result<Vec<Function>, String> {
    let mut found = Vec::new();
    for item in parse(text)?.items {
        match item {
            Item::Fn(it) => found.push(function(text, None, bytes(&it), &it.attrs, &it.sig, &it.block)),
            Item::Impl(block) => {
                for item in &block.items {
                    let ImplItem::Fn(it) = item else { continue };
                    let owner = Some(text[bytes(&block.self_ty)].to_owned());
                    found.push(function(text, owner, bytes(it), &it.attrs, &it.sig, &it.block));
                }
            }
            _ => {}
        }
    }
    Ok(found)
}

/// Returns the one function of this name. `of` is the name of its type.
pub(crate) fn find(text: &str, name: &str, of: Option<&str>) -> Result<Function, String> {
    let mut found = functions(text)?;
    found.retain(|function| function.name == name && of.is_none_or(|of| function.owner_name() == Some(of)));
    match found.len() {
        1 => Ok(found.remove(0)),
        0 => Err(format!("there is no function `{name}` any more: was it renamed or moved?")),
        times => Err(format!("{times} functions are called `{name}`: say of which type, with `of`")),
    }
}

fn function(
    text: &str,
    owner: Option<String>,
    whole: Range<usize>,
    attributes: &[Attribute],
    signature: &Signature,
    block: &Block,
) -> Function {
    let parameter = |input: &FnArg| match input {
        FnArg::Receiver(receiver) => Parameter {
            name: Some("self".into()),
            is_mutable: receiver.mutability.is_some(),
            ty: match receiver.kind {
                syn::ReceiverKind::Reference(..) => text[bytes(receiver)].replace("self", "Self"),
                _ => "Self".into(),
            },
        },
        FnArg::Typed(typed) => {
            let plain = if let Pat::Ident(plain) = &*typed.pat { Some(plain) } else { None };
            Parameter {
                name: plain.map(|plain| plain.ident.to_string()),
                is_mutable: plain.is_some_and(|plain| plain.mutability.is_some()),
                ty: text[bytes(&typed.ty)].to_owned(),
            }
        }
    };
    let doc = attributes.iter().take_while(|attribute| attribute.path().is_ident("doc")).last();
    let braces = block.brace_token.span;
    Function {
        name: signature.ident.to_string(),
        indent: if owner.is_some() { "    " } else { "" },
        owner,
        doc: whole.start..doc.map_or(whole.start, |last| bytes(last).end),
        lifetimes: signature.generics.lifetimes().map(|it| it.lifetime.to_string()).collect(),
        parameters: signature.inputs.iter().map(parameter).collect(),
        output: match &signature.output {
            ReturnType::Type(_, ty) => Some(text[bytes(ty)].to_owned()),
            ReturnType::Default => None,
        },
        body: braces.open().byte_range().end..braces.close().byte_range().start,
    }
}

pub(crate) fn bytes(syntax: &impl Spanned) -> Range<usize> {
    syntax.span().byte_range()
}

/// Replaces ranges that do not overlap.
pub(crate) fn spliced(text: &str, mut changes: Vec<(Range<usize>, String)>) -> String {
    changes.sort_by_key(|(range, _)| range.start);
    let mut text = text.to_owned();
    for (range, by) in changes.into_iter().rev() {
        text.replace_range(range, &by);
    }
    text
}

/// Replaces a piece that must occur in the text exactly once.
pub(crate) fn edited(text: &str, piece: &str, by: &str) -> Result<String, String> {
    match text.matches(piece).count() {
        1 => Ok(text.replace(piece, by)),
        times => Err(format!("this text occurs {times} times, but must occur once:\n{piece}")),
    }
}

/// Replaces `word` where it is not a part of a longer name. `by` gets the text that follows it.
pub(crate) fn renamed(text: &str, word: &str, by: impl Fn(&str) -> String) -> String {
    let is_of_a_name = |c: char| c.is_alphanumeric() || c == '_';
    let ranges = text.match_indices(word).map(|(start, _)| start..start + word.len());
    let alone = ranges
        .filter(|at| !text[..at.start].ends_with(is_of_a_name) && !text[at.end..].starts_with(is_of_a_name));
    spliced(text, alone.map(|at| (at.clone(), by(&text[at.end..]))).collect())
}

/// Removes the statements `out.note(…);` from the body of a function.
pub(crate) fn without_notes(body: &str) -> Result<String, String> {
    struct Notes(Vec<Range<usize>>);
    impl Visit<'_> for Notes {
        fn visit_stmt(&mut self, statement: &Stmt) {
            match statement {
                Stmt::Expr(Expr::MethodCall(call), Some(_)) if call.method == "note" => {
                    self.0.push(bytes(statement))
                }
                _ => syn::visit::visit_stmt(self, statement),
            }
        }
    }
    let block = format!("{{{body}}}");
    let mut notes = Notes(Vec::new());
    notes.visit_block(&syn::parse_str(&block).map_err(|error| error.to_string())?);
    let with_its_line = |note: Range<usize>| (block[..note.start].trim_end().len()..note.end, String::new());
    let block = spliced(&block, notes.0.into_iter().map(with_its_line).collect());
    Ok(block[1..block.len() - 1].to_owned())
}

/// Lays lines out as the body of a function with this indent.
pub(crate) fn as_body(lines: &str, indent: &str) -> String {
    let lines = lines.trim().lines().map(|line| format!("{indent}    {line}").trim_end().to_owned() + "\n");
    format!("\n{}{indent}", lines.collect::<String>())
}
