//! The claims of the papers, with servers that are handed their inputs one by one.
mod abd;
mod dynamo;
mod census;
mod nonsense;
