//! Builds the HTML timeline of a trace without the algorithms:
//! `cargo run -p synod-film --example film -- trace.jsonl film.html`.
use std::{
    env,
    error::Error,
    fs::{self, File},
    io::{BufReader, BufWriter, Write},
};

use synod_film::Film;

fn main() -> Result<(), Box<dyn Error>> {
    let paths: Vec<String> = env::args().skip(1).collect();
    let [trace, page] = &paths[..] else { return Err("name a trace, and the page to write".into()) };
    let film = Film::read(BufReader::new(File::open(trace)?))?;
    if page.ends_with(".svg") {
        fs::write(page, film.svg(None)?)?;
        return Ok(());
    }
    let mut out = BufWriter::new(File::create(page)?);
    let shown = film.write(&mut out)?;
    out.flush()?;
    println!("{page}: {} of {} steps", shown.steps, shown.of);
    Ok(())
}
