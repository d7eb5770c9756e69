//! Generated inputs, always the same, for the criterion benchmarks and for `scripts/bench-mapreduce`.
use std::{
    fs::{self, File},
    io::{self, BufWriter, Write},
    path::Path,
};

use synod_protocol::mix64;

/// Writes text from a vocabulary of a million words, of which the n-th has a frequency proportional to
/// n^-1.05.
pub fn write_words(path: &Path, megabytes: u64) -> io::Result<()> {
    const WORDS: usize = 1 << 20;
    let words: Vec<([u8; 9], u8)> = (0..WORDS as u64).map(word).collect();
    let table = alias_table((1..=WORDS).map(|rank| (rank as f64).powf(-1.05)).collect());
    let mut out = BufWriter::with_capacity(1 << 20, File::create(path)?);
    let (mut written, mut number) = (0, 0);
    while written < megabytes * 1_000_000 {
        number += 1;
        let draw = mix64(number);
        let (share, other) = table[draw as usize % WORDS];
        let word = if (draw >> 32) as u32 <= share { draw as u32 % WORDS as u32 } else { other };
        let (letters, length) = &words[word as usize];
        out.write_all(&letters[..usize::from(*length)])?;
        written += u64::from(*length) + 1;
        let ends_line = number.is_multiple_of(12) || written >= megabytes * 1_000_000;
        out.write_all(if ends_line { b"\n" } else { b" " })?;
    }
    out.flush()
}

/// Builds Walker's alias table (1977) for weighted draws in one step: each slot yields its own index below a
/// threshold, and its alias above.
fn alias_table(mut weights: Vec<f64>) -> Vec<(u32, u32)> {
    let mean = weights.iter().sum::<f64>() / weights.len() as f64;
    weights.iter_mut().for_each(|weight| *weight /= mean);
    let (mut small, mut large): (Vec<usize>, Vec<usize>) =
        (0..weights.len()).partition(|index| weights[*index] < 1.0);
    let mut table = vec![(u32::MAX, 0); weights.len()];
    while let (Some(less), Some(more)) = (small.pop(), large.pop()) {
        table[less] = ((weights[less] * f64::from(u32::MAX)) as u32, more as u32);
        weights[more] -= 1.0 - weights[less];
        if weights[more] < 1.0 { &mut small } else { &mut large }.push(more);
    }
    table
}

/// Five letters that no other word begins with, and up to four more.
fn word(rank: u64) -> ([u8; 9], u8) {
    // The factor is coprime to 26, so different ranks get different prefixes.
    let first = rank * 7_654_321 % 26u64.pow(5);
    let letters = (0..5).map(|index| first / 26u64.pow(index) % 26);
    let more = (0..4).map(|index| mix64(rank) >> (8 * index) & 15);
    let mut word = [b'a'; 9];
    letters.chain(more).zip(&mut word).for_each(|(letter, byte)| *byte += letter as u8);
    (word, 5 + (rank % 5) as u8)
}

/// Small files with two words each, a thousand in a folder.
pub fn write_files(path: &Path, count: u64) -> io::Result<()> {
    for file in 0..count {
        let folder = path.join((file / 1_000).to_string());
        if file.is_multiple_of(1_000) {
            fs::create_dir_all(&folder)?;
        }
        fs::write(folder.join(file.to_string()), format!("w{} w{}\n", mix64(file) % 100_000, file % 10))?;
    }
    Ok(())
}

/// Lines of 100 bytes.
pub fn write_records(path: &Path, count: u64) -> io::Result<()> {
    let mut out = BufWriter::with_capacity(1 << 20, File::create(path)?);
    for record in 0..count {
        let mut line = [b'\n'; 100];
        for (index, bytes) in line[..99].chunks_mut(9).enumerate() {
            let draw = mix64(record * 11 + index as u64);
            (0..).zip(bytes).for_each(|(at, byte)| *byte = b' ' + (draw >> (6 * at) & 63) as u8);
        }
        out.write_all(&line)?;
    }
    out.flush()
}
