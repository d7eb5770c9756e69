//! Exports a run of the tests' toy algorithm to files and to Jaeger:
//!  `cargo run --release -p synod-telemetry --example toy -- OUT_FOLDER [http://127.0.0.1:4317]`.
use std::{
    env,
    error::Error,
    fs::{self, File},
    io::BufWriter,
    path::PathBuf,
    time::SystemTime,
};

use serde_json::json;
use synod_telemetry::{
    build_spans, jaeger_json,
    live::Exporter,
    otlp_json,
    trace_file::{Header, Writer},
};

#[path = "../tests/it/toy/mod.rs"]
mod toy;

fn main() -> Result<(), Box<dyn Error>> {
    let mut arguments = env::args().skip(1);
    let folder = PathBuf::from(arguments.next().ok_or("name a folder for the files")?);
    // Seed 7, with 30 seconds of faults.
    let config = toy::faulty(7, 30);
    let header = Header::new("toy", config.seed, config.nodes, json!({ "loss": config.network.loss }));
    let steps = toy::run(config);

    fs::create_dir_all(&folder)?;
    let file = |name| File::create(folder.join(name)).map(BufWriter::new);
    let mut trace = Writer::new(file("trace.jsonl")?, &header)?;
    steps.iter().try_for_each(|step| trace.step(step))?;
    trace.finish()?;

    let spans = build_spans(&header, &steps, Box::<toy::ToyNarrator>::default())?;
    otlp_json::write(file("trace.otlp.jsonl")?, &spans)?;
    jaeger_json::write(file("trace.jaeger.json")?, &spans)?;
    println!("{} steps, {} spans in {} traces", steps.len(), spans.count(), spans.traces.len());

    if let Some(endpoint) = arguments.next() {
        let delivery = Exporter::connect(&endpoint)?.deliver(&spans, SystemTime::now())?;
        println!("{endpoint} accepted {} spans, with the tag synod.run={}", delivery.accepted, delivery.run);
    }
    Ok(())
}
