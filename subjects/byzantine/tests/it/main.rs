//! Tests of the claims of the papers.
mod bracha;
mod merkle;
mod pbft;
