//! Skips proofs, which say nothing to a model checker.
//!
//! Indentation means nothing in a proof, so its end follows from its structure: a proof is one `BY`,
//! `OBVIOUS` or `OMITTED`, or steps up to a `QED` with a proof of its own. The end must be exact, because
//! skipping too much could drop an `ASSUME`.
use super::{
    SpecError,
    recovery::is_one_of,
    syntax::{Definition, Form, Node, Parser, Unit, UnitKind},
    tokens::{END, TokenKind},
};

impl Parser<'_> {
    /// Reads a theorem after its keyword. A named one defines its name, whose use gives `unreadable` unless
    /// it states a plain formula.
    pub(super) fn theorem_with_proof(&mut self, unreadable: SpecError) -> Result<Option<Unit>, SpecError> {
        let at = self.place();
        let name = if self.is_ahead(1, "==") { Some(self.head()?.0) } else { None };

        let start = self.next;
        let body = match self.expression() {
            Ok(formula) if self.is_at_proof() => formula,
            _ => {
                self.rewind_to_unit(start);
                self.skip_assumptions()?;
                self.skip_formula();
                Node::new(at.clone(), Form::Unreadable(unreadable))
            }
        };
        self.skip_proof()?;

        let Some(name) = name else { return Ok(None) };
        let definition = Definition { name, parameters: Vec::new(), body, is_recursive_function: false };
        Ok(Some(Unit { at, is_local: false, what: UnitKind::Proved(definition) }))
    }

    fn is_at_step(&self) -> bool {
        self.ahead(0).kind == TokenKind::Step
    }

    fn is_at_proof(&self) -> bool {
        self.is_at_step() || is_one_of("PROOF BY OBVIOUS OMITTED", self.ahead(0))
    }

    /// Skips `ASSUME … PROVE`, which may be nested.
    fn skip_assumptions(&mut self) -> Result<(), SpecError> {
        let at = self.place();
        let mut open = i32::from(self.take("ASSUME"));
        while open > 0 {
            if self.is(END) {
                return Err(at.invalid("the ASSUME of this theorem has no PROVE"));
            }
            open += i32::from(self.is("ASSUME")) - i32::from(self.is("PROVE"));
            self.next += 1;
        }
        Ok(())
    }

    /// Skips tokens up to a proof, or to the next declaration or definition of the module.
    fn skip_formula(&mut self) {
        let mut open_lets = 0;
        while !self.is(END) && !self.is_at_proof() && (open_lets > 0 || !self.is_at_unit()) {
            open_lets += i32::from(self.is("LET")) - i32::from(self.is("IN"));
            self.next += 1;
        }
    }

    /// Skips the list after `BY`, `USE` or `HIDE`, whose items may name earlier steps.
    pub(super) fn skip_facts(&mut self) {
        self.skip_formula();
        while self.is_at_step()
            && is_one_of(
                r"BY USE HIDE ONLY , ( /\ \/ => <=> ~ = # [] <> ~> : IF THEN ELSE IN",
                &self.tokens[self.next - 1],
            )
        {
            self.next += 1;
            self.skip_formula();
        }
    }

    fn skip_proof(&mut self) -> Result<(), SpecError> {
        let at = self.place();
        loop {
            self.take("PROOF");
            if self.take("BY") {
                self.skip_facts();
            } else if !self.take("OBVIOUS") {
                self.take("OMITTED");
            }
            if !self.is_at_step() {
                return Ok(());
            }

            // The next QED may end only an inner proof. Further steps then follow it.
            while !self.take("QED") {
                if is_one_of("THEOREM ====", self.ahead(0)) {
                    return Err(at.unsupported("a proof in which it finds no last step, such as `<1> QED`"));
                }
                self.next += 1;
            }
        }
    }
}
