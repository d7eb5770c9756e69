//! Builds the models that stateright searches by itself, and serves its Explorer.
use std::net::TcpListener;

use synod_model_check::{CheckError, Cluster, Progress, Views, Watch};
use synod_protocol::Node;

use super::{
    Explored, OptionError, Options, ScopeWithFaults, cluster, invariants, own_scope, require_clones,
};
use crate::simulated::Simulated;

/// Returns one of an algorithm's named scopes as a `stateright::Model`, with the properties that
/// `synod check` tests in it.
///
/// Its `sometimes` properties are only the coverage goals within the first 2,000 states, because no scope
/// reaches all goals of its algorithm. [`Cluster::with_always`] and [`Cluster::with_sometimes`] add your own.
///
/// # Errors
/// There is no such scope, or the model checker cannot check its nodes.
pub fn scope_model<A: Explored>(scope: &str) -> Result<Cluster<A::Node, A::Memory>, OptionError> {
    let options = Options { scope: Some(scope.to_owned()), ..Options::default() };
    let model = model::<A, A::Memory>(own_scope::<A>(&options)?)?;
    Ok(model.with_symmetry(A::SYMMETRY).with_reachable_goals(&[]))
}

/// Serves the Explorer until the process ends. `ready` gets a description of the model, and `should_continue`
/// may end its search.
///
/// # Errors
/// It fails as [`explore`](super::explore) does, or the server cannot start.
pub fn serve<A: Explored>(
    options: &Options,
    listener: TcpListener,
    ready: &dyn Fn(&str),
    should_continue: &Progress<'_>,
) -> Result<(), OptionError> {
    let model = model::<A, A::Memory>(own_scope::<A>(options)?)?.with_symmetry(A::SYMMETRY);
    serve_model(A::NAME, model.unreduced(options.is_unreduced), listener, ready, should_continue)
}

pub(super) fn serve_model<N: Node, M: Watch<N>>(
    algorithm: &str,
    model: Cluster<N, M>,
    listener: TcpListener,
    ready: &dyn Fn(&str),
    should_continue: &Progress<'_>,
) -> Result<(), OptionError> {
    let name = format!("{algorithm}, scope {}, {}", model.scope().name, model.scope().budget);
    ready(&name);
    let served = model.explore(&name, listener, should_continue);
    served.map_err(|error| OptionError::Unsupported(format!("--explore: {error}")))
}

/// Builds a model that checks all its invariants by itself, in any engine.
pub(crate) fn model<A: Simulated, M: Watch<A::Node>>(
    (scope, faults): ScopeWithFaults<A>,
) -> Result<Cluster<A::Node, M>, OptionError> {
    require_clones::<A>().map_err(OptionError::Unsupported)?;
    scope.liars.check_mutator().map_err(CheckError::Liars)?;

    let model = cluster::<A, M>(scope).with_faults(faults).with_views(views::<A>());
    // A `Watch` with invariants replaces those of the simulator.
    if const { !M::ALWAYS.is_empty() } {
        return Ok(model.failing_if_undecided());
    }
    Ok(invariants::with_replays::<A, M>(invariants::with_stateless::<A, M>(model).failing_if_undecided())?)
}

/// Returns the rows and labels that the debugger and the diagrams use.
fn views<A: Simulated>() -> Views<A::Node> {
    Views {
        rows: |id, node| {
            let rows = A::state_renderer().map(|renderer| renderer.rows(id, node)).unwrap_or_default();
            rows.iter().map(ToString::to_string).collect()
        },
        message: A::label,
        request: A::format_request,
        response: A::format_response,
    }
}
