//! The common interface of the algorithms that replicate a [`StateMachine`], for tests and clients that work
//! with any of them.
use crate::{Node, StateMachine};

/// The command of a replica's state machine.
pub type CommandOf<N> = <<N as Replica>::Machine as StateMachine>::Command;
/// The output of a replica's state machine.
pub type OutputOf<N> = <<N as Replica>::Machine as StateMachine>::Output;

/// A node that replicates a state machine. Its requests and responses may wrap commands and outputs, or be
/// something else, such as a change of members.
pub trait Replica: Node {
    /// The application.
    type Machine: StateMachine;

    /// Returns the state machine, with the commands that this node has applied.
    fn machine(&self) -> &Self::Machine;
    /// Returns the request that executes a command.
    fn request_for(command: CommandOf<Self>) -> Self::Request;
    /// Returns the command in a request, if it has one.
    fn command_in(request: &Self::Request) -> Option<&CommandOf<Self>>;
    /// Returns the response that carries an output.
    fn response_for(output: OutputOf<Self>) -> Self::Response;
    /// Returns the output in a response, if it has one.
    fn output_in(response: &Self::Response) -> Option<&OutputOf<Self>>;
}
