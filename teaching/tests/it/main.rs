//! The tests of `synod-teaching`. Those in `grading` build submissions, and need the feature `grading-tests`.
mod labs;
