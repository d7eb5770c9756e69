//! The register and its TLA+ spec: `cargo test --features spec`.
use register::Register;

/// The spec keeps its invariant in every state of the model in `spec/Register.cfg`.
#[test]
fn the_spec_holds() {
    synod::check_spec("spec/Register.tla");
}

/// Every step of these runs under faults is a step that the spec allows.
#[test]
fn runs_are_behaviours_of_the_spec() {
    synod::validate::<Register>(0..20);
}
