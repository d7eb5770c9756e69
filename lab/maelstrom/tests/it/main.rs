//! The tests of `synod maelstrom`.
mod check;
