//! The claims of the papers, with servers that get their inputs one by one.
mod abd;
mod dynamo;
mod census;
mod bad_input;
