//! The minimal non-negative invariants of a net, by Farkas's algorithm.
//!
//! The algorithm starts with the rows of the incidence matrix, and eliminates one column after the other: it
//! replaces the rows that are not zero there by the positive combinations of two that are. The number of rows
//! can grow exponentially.
use crate::{GoesOn, Net};

/// Places or transitions, in ascending order, each with its positive factor.
pub type Invariant = Vec<(usize, i64)>;

/// Why the invariants are not known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoInvariants {
    /// The caller stopped the work.
    Stopped,
    /// A factor needs more than 63 bits.
    Overflow,
}

/// Returns the weighted sums of places whose tokens no firing changes. Each has a minimal set of places, and
/// together they generate all.
///
/// # Errors
/// See [`NoInvariants`].
pub fn place_invariants(net: &Net, should_continue: GoesOn<'_>) -> Result<Vec<Invariant>, NoInvariants> {
    farkas(by_place(net), net.transitions.len(), should_continue)
}

/// Returns the minimal multisets of transitions whose firings together change no place.
///
/// # Errors
/// See [`NoInvariants`].
pub fn transition_invariants(net: &Net, should_continue: GoesOn<'_>) -> Result<Vec<Invariant>, NoInvariants> {
    let mut matrix = vec![Vec::new(); net.transitions.len()];
    for (place, row) in by_place(net).into_iter().enumerate() {
        row.into_iter().for_each(|(t, change)| matrix[t].push((place, change)));
    }
    farkas(matrix, net.places.len(), should_continue)
}

/// The entries of a vector that are not zero, by ascending index.
type Sparse = Vec<(usize, i64)>;

/// Returns the incidence matrix, with a row for each place and a column for each transition.
fn by_place(net: &Net) -> Vec<Sparse> {
    let mut matrix = vec![Vec::new(); net.places.len()];
    for (t, transition) in net.transitions.iter().enumerate() {
        transition.effect().into_iter().for_each(|(place, change)| matrix[place].push((t, change)));
    }
    matrix
}

/// A combination of the matrix's rows.
struct Row {
    factors: Sparse,
    /// The value of the combination, in the columns that are left.
    rest: Sparse,
}

fn farkas(
    matrix: Vec<Sparse>,
    columns: usize,
    should_continue: GoesOn<'_>,
) -> Result<Vec<Invariant>, NoInvariants> {
    let mut rows: Vec<Row> =
        matrix.into_iter().zip(0..).map(|(rest, at)| Row { factors: vec![(at, 1)], rest }).collect();
    let bytes_of = |row: &Row| size_of::<Row>() + 16 * (row.factors.len() + row.rest.len());
    let mut is_in_support = vec![false; rows.len()];
    while let Some(column) = cheapest_column(&rows, columns) {
        let entry = |row: &Row| row.rest.iter().find(|entry| entry.0 == column).map_or(0, |entry| entry.1);
        let entries: Vec<i64> = rows.iter().map(entry).collect();
        let with_sign =
            |sign: i64| (0..rows.len()).filter(|at| entries[*at].signum() == sign).collect::<Vec<_>>();
        let mut combined = Vec::new();
        let mut bytes = rows.iter().map(bytes_of).sum();
        let negative = with_sign(-1);
        if !should_continue(rows.len(), bytes) {
            return Err(NoInvariants::Stopped);
        }
        for a in with_sign(1) {
            for &b in &negative {
                if !should_continue(rows.len() + combined.len(), bytes) {
                    return Err(NoInvariants::Stopped);
                }
                // The combination is minimal exactly if no third row lies within the support of the two.
                let support = rows[a].factors.iter().chain(&rows[b].factors);
                support.clone().for_each(|(at, _)| is_in_support[*at] = true);
                let is_within =
                    |c: usize| c != a && c != b && rows[c].factors.iter().all(|(at, _)| is_in_support[*at]);
                if !(0..rows.len()).any(is_within) {
                    let row =
                        combine(&rows[a], entries[a], &rows[b], entries[b]).ok_or(NoInvariants::Overflow)?;
                    bytes += bytes_of(&row);
                    combined.push(row);
                }
                support.for_each(|(at, _)| is_in_support[*at] = false);
            }
        }
        rows.retain(|row| entry(row) == 0);
        rows.append(&mut combined);
    }
    Ok(rows.into_iter().map(|row| row.factors).collect())
}

/// Returns the column whose elimination adds the fewest rows, among those that are not yet zero.
fn cheapest_column(rows: &[Row], columns: usize) -> Option<usize> {
    let mut signs = vec![[0i64; 2]; columns];
    for (column, value) in rows.iter().flat_map(|row| &row.rest) {
        signs[*column][usize::from(*value > 0)] += 1;
    }
    let added = |[negative, positive]: [i64; 2]| negative * positive - negative - positive;
    (0..columns).filter(|column| signs[*column] != [0, 0]).min_by_key(|column| added(signs[*column]))
}

/// Returns the least positive combination in which the positive entry of `a` and the negative entry of `b`
/// cancel.
fn combine(a: &Row, positive: i64, b: &Row, negative: i64) -> Option<Row> {
    let common = gcd(positive, negative.checked_neg()?);
    let times_a = -negative / common;
    let times_b = positive / common;
    let mut factors = sum(&a.factors, times_a, &b.factors, times_b)?;
    let mut rest = sum(&a.rest, times_a, &b.rest, times_b)?;
    let common = factors.iter().fold(0, |common, entry| gcd(common, entry.1));
    factors.iter_mut().chain(&mut rest).for_each(|entry| entry.1 /= common);
    Some(Row { factors, rest })
}

/// Returns `times_a * a + times_b * b`, or `None` on overflow.
fn sum(a: &[(usize, i64)], times_a: i64, b: &[(usize, i64)], times_b: i64) -> Option<Sparse> {
    let mut a = a.iter().peekable();
    let mut b = b.iter().peekable();
    let mut sum = Vec::new();
    while let Some(at) = a.peek().into_iter().chain(b.peek()).map(|entry| entry.0).min() {
        let from_a = a.next_if(|entry| entry.0 == at).map_or(0, |entry| entry.1).checked_mul(times_a)?;
        let from_b = b.next_if(|entry| entry.0 == at).map_or(0, |entry| entry.1).checked_mul(times_b)?;
        sum.extend(Some((at, from_a.checked_add(from_b)?)).filter(|entry| entry.1 != 0));
    }
    Some(sum)
}

fn gcd(a: i64, b: i64) -> i64 {
    if b == 0 { a } else { gcd(b, a % b) }
}
