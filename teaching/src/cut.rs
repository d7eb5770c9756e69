//! Cuts one function out of the reference. The student gets it as a plain function, and the given code calls
//! that through a pointer.
//!
//! ```text
//! reference   impl<S: StateMachine> Server<S> { fn on_vote(&mut self, voter: NodeId) { BODY } }
//! given       impl<S: StateMachine> Server<S> { fn on_vote(&mut self, voter: NodeId) {
//!                 yours::<fn(&mut Self, NodeId)>(3)(self, voter)
//!             } }
//! student     pub fn on_vote(server: &mut Server<Store>, voter: NodeId) { todo!() }
//! ```
use std::collections::BTreeMap;

use crate::{
    Mistake,
    lab::Write,
    source::{self, Function, Parameter, as_body, renamed, spliced},
};

/// Begins the message of the `todo!` in a function that the student must write. The function's name follows.
pub(crate) const TODO_PREFIX: &str = "write `";

/// The contents of the student's function bodies.
#[derive(Clone, Copy, Debug)]
pub enum Bodies<'a> {
    /// `todo!`, as a student gets them.
    Todo,
    /// Empty bodies where a function returns nothing: the minimum that compiles and does not panic.
    Empty,
    Reference,
    Mistaken(&'a Mistake),
}

/// A function that was cut out.
#[derive(Clone, Debug)]
pub(crate) struct Cut {
    pub(crate) write: Write,
    function: Function,
    /// The reference's body.
    pub(crate) body: String,
    /// The name of the crate that it came from.
    library: String,
    types: BTreeMap<String, String>,
}

/// In `around`, this word stands for the call of the student's function.
const YOURS: &str = "YOURS";

/// The student's file is laid out for this width.
const WIDTH: usize = 100;

impl Cut {
    /// Replaces the function's body and doc comment in `text`. `index` is its place in the table of pointers.
    pub(crate) fn out_of(
        text: &mut String,
        write: &Write,
        index: usize,
        library: &str,
        types: &BTreeMap<String, String>,
    ) -> Result<Cut, String> {
        let function = source::find(text, &write.function, write.of.as_deref())?;
        let body = text[function.body.clone()].to_owned();
        let cut = Cut { write: write.clone(), function, body, library: library.into(), types: types.clone() };
        cut.flaw().map_or(Ok(()), |why| Err(format!("`{}` {why}", write.function)))?;
        let Function { doc, body, indent, .. } = &cut.function;
        let arguments: Vec<&str> = cut.parameters().filter_map(|it| it.name.as_deref()).collect();
        let pointer = cut.pointer_type(str::to_owned);
        let call = format!("::synod_teaching_pointer::yours::<{pointer}>({index})({})", arguments.join(", "));
        let call = write.around.as_deref().unwrap_or(YOURS).replace(YOURS, &call);
        let line_end = if doc.is_empty() { format!("\n{indent}") } else { String::new() };
        let comment = format!("/// This calls your `{}` in `src/solution.rs`.{line_end}", write.name());
        *text = spliced(text, vec![(doc.clone(), comment), (body.clone(), as_body(&call, indent))]);
        Ok(cut)
    }

    /// Says why the function cannot be cut out, if it cannot.
    fn flaw(&self) -> Option<String> {
        let Function { parameters, output, .. } = &self.function;
        let has = |name: &String| parameters.iter().any(|it| it.name.as_ref() == Some(name));
        if let Some(name) = self.write.fixed.keys().find(|name| !has(name)) {
            return Some(format!("has no parameter `{name}`, which `fixed` names"));
        }
        if parameters.iter().any(|parameter| parameter.name.is_none()) {
            return Some("has a parameter without a name: give it one with an [[edit]]".into());
        }
        if self.parameters().map(|it| &it.ty).chain(output).any(|ty| ty.contains("impl ")) {
            return Some("has `impl` in its signature, which no function pointer can have".into());
        }
        let lacks_call = self.write.around.as_ref().is_some_and(|around| !around.contains(YOURS));
        lacks_call
            .then(|| format!("has an `around` without {YOURS}, which stands for the student's function"))
    }

    /// Returns the parameters that the student's function has.
    fn parameters(&self) -> impl Iterator<Item = &Parameter> {
        let is_fixed = |name: &String| self.write.fixed.contains_key(name);
        self.function.parameters.iter().filter(move |it| !it.name.as_ref().is_some_and(is_fixed))
    }

    fn pointer_type(&self, spelled: impl Fn(&str) -> String) -> String {
        let types: Vec<&str> = self.parameters().map(|parameter| parameter.ty.as_str()).collect();
        let binder = self.lifetimes().map(|lifetimes| format!("for{lifetimes} ")).unwrap_or_default();
        spelled(&format!("{binder}fn({}){}", types.join(", "), self.arrow()))
    }

    fn lifetimes(&self) -> Option<String> {
        let lifetimes = &self.function.lifetimes;
        (!lifetimes.is_empty()).then(|| format!("<{}>", lifetimes.join(", ")))
    }

    fn arrow(&self) -> String {
        self.function.output.as_ref().map(|ty| format!(" -> {ty}")).unwrap_or_default()
    }

    /// Its entry in the table of pointers.
    pub(crate) fn pointer(&self) -> String {
        format!(
            "&(solution::{} as {})",
            self.write.name(),
            self.pointer_type(|text| self.for_student_crate(text))
        )
    }

    /// Returns the function as the student's file has it.
    pub(crate) fn written(&self, bodies: Bodies<'_>) -> Result<String, String> {
        let name = self.write.name();
        let body = match bodies {
            Bodies::Empty if self.function.output.is_none() => String::new(),
            Bodies::Todo | Bodies::Empty => as_body(&format!("todo!(\"{TODO_PREFIX}{name}`\")"), ""),
            Bodies::Reference => self.solution_body(&self.body)?,
            Bodies::Mistaken(mistake) => {
                self.solution_body(&self.body.replace(&mistake.replace, &mistake.by))?
            }
        };
        let parameter = |Parameter { name, is_mutable, ty }: &Parameter| {
            let mutable = if *is_mutable { "mut " } else { "" };
            self.for_student_crate(&format!("{mutable}{}: {ty}", name.as_deref().unwrap_or_default()))
        };
        let parameters: Vec<String> = self.parameters().map(parameter).collect();
        let lifetimes = self.lifetimes().unwrap_or_default();
        let arrow = self.for_student_crate(&self.arrow());
        let mut signature = format!("pub fn {name}{lifetimes}({}){arrow}", parameters.join(", "));
        if signature.len() + " {".len() > WIDTH {
            signature = format!("pub fn {name}{lifetimes}(\n    {},\n){arrow}", parameters.join(",\n    "));
        }
        let doc =
            self.write.task.trim().lines().map(|line| format!("/// {line}").trim_end().to_owned() + "\n");
        Ok(format!("{}{signature} {{{body}}}\n", doc.collect::<String>()))
    }

    /// Returns how many lines of code our solution has.
    pub(crate) fn lines(&self) -> Result<usize, String> {
        let is_code = |line: &&str| !line.trim().is_empty() && !line.trim().starts_with("//");
        Ok(self.solution_body(&self.body)?.lines().filter(is_code).count())
    }

    /// Makes a body of the reference fit for the student's file.
    fn solution_body(&self, body: &str) -> Result<String, String> {
        // With `around`, the given code notes the events, and they must not be noted twice.
        let body = if self.write.around.is_some() { source::without_notes(body)? } else { body.to_owned() };
        let fixed = self.write.fixed.iter().map(|(name, value)| format!("\n    let {name} = {value};"));
        let body = body.replace(&format!("\n{}", self.function.indent), "\n");
        Ok(self.for_student_crate(&(fixed.collect::<String>() + &body)))
    }

    /// Spells code of the reference as another crate must: without `self`, `Self`, `crate` and type
    /// parameters.
    fn for_student_crate(&self, code: &str) -> String {
        // `S::Command` comes before `S` in this order.
        let concrete = |code: &str| {
            self.types
                .iter()
                .rev()
                .fold(code.to_owned(), |code, (name, ty)| renamed(&code, name, |rest| path(ty, rest)))
        };
        let code = renamed(&concrete(code), "crate", |_| self.library.clone());
        let (Some(owner), Some(name)) = (&self.function.owner, self.function.owner_name()) else {
            return code;
        };
        let owner = concrete(owner);
        let receiver = self.write.receiver.clone().unwrap_or_else(|| snake_case(name));
        renamed(&renamed(&code, "Self", |rest| path(&owner, rest)), "self", |_| receiver.clone())
    }
}

/// Spells a type so that `rest` can follow it: an expression needs `Server::<Store>`.
fn path(ty: &str, rest: &str) -> String {
    let is_expression = ["::", "(", " {"].iter().any(|next| rest.starts_with(next));
    if is_expression { ty.replacen('<', "::<", 1) } else { ty.to_owned() }
}

fn snake_case(name: &str) -> String {
    let letters =
        name.chars().flat_map(|c| c.is_uppercase().then_some('_').into_iter().chain(c.to_lowercase()));
    letters.collect::<String>().trim_start_matches('_').to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    const REFERENCE: &str = "\
impl<S: StateMachine> Server<S> {
    /// Größe: the answer is 42.
    fn add(&mut self, mut by: S::Command, twice: bool, out: &mut Effects<Self>) -> u32 {
        out.note(Added);
        self.myself = Self::sum(crate::ONE, by);
        42
    }
}
";

    fn cut(more: &str) -> Result<(String, Cut), String> {
        let write = toml::from_str(&format!("file = ''\ntask = 'Add.'\n{more}")).expect("it is a [[write]]");
        let types = [("S", "Store"), ("S::Command", "Command")].map(|(name, ty)| (name.into(), ty.into()));
        let mut text = REFERENCE.to_owned();
        Cut::out_of(&mut text, &write, 3, "raft", &types.into()).map(|cut| (text, cut))
    }

    #[test]
    fn a_method_becomes_a_plain_function_and_the_given_code_calls_it() {
        let (given, cut) =
            cut("function = 'add'\nfixed = { twice = 'false' }\naround = 'YOURS + 1'").unwrap();
        assert!(!given.contains("42"), "neither the body nor its comment is given:\n{given}");
        assert!(
            given.contains(
                "yours::<fn(&mut Self, S::Command, &mut Effects<Self>) -> u32>(3)(self, by, out) + 1"
            )
        );
        assert_eq!(
            cut.written(Bodies::Reference).unwrap(),
            "/// Add.
pub fn add(server: &mut Server<Store>, mut by: Command, out: &mut Effects<Server<Store>>) -> u32 {
    let twice = false;
    server.myself = Server::<Store>::sum(raft::ONE, by);
    42
}
"
        );
    }

    #[test]
    fn what_does_not_fit_the_reference_is_named() {
        for (write, why) in [
            ("function = 'subtract'", "there is no function `subtract`"),
            ("function = 'add'\nof = 'Client'", "there is no function `add`"),
            ("function = 'add'\nfixed = { thrice = '1' }", "`add` has no parameter `thrice`"),
            ("function = 'add'\naround = '7'", "`add` has an `around` without YOURS"),
        ] {
            assert!(cut(write).unwrap_err().starts_with(why), "{write}");
        }
    }
}
