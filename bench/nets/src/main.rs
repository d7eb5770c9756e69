//! Analyses Kanban with five tokens, checks the figures of the Model Checking Contest, and prints the CPU
//! time.
use cpu_time::ProcessTime;
use synod_concurrency_nets::{Bound, Net, analyse, models};

fn main() {
    let pnml = models::kanban(5).to_pnml();
    for _ in 0..3 {
        let began = ProcessTime::now();
        let net = Net::from_pnml(&pnml).expect("a written net can be read");
        let found = analyse(&net, &[], &mut |_, _| true);
        let seconds = began.elapsed().as_secs_f64();
        assert_eq!((found.markings, found.firings, found.most_tokens), (2_546_432, 24_460_016, 20));
        assert_eq!((found.deadlocks, found.is_live), (0, Some(true)));
        assert!(found.bounds.iter().all(|bound| *bound == Bound::Exactly(5)));
        println!("{}: {} markings in {seconds:.2} CPU s", net.name, found.markings);
    }
}
