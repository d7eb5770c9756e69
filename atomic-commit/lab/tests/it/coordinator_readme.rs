//! The example of the coordinator's README, for any resource. It only has to compile.
use synod_atomic_commit_coordinator::{Coordinator, Error, Outcome, Resource};

#[expect(dead_code, reason = "the README quotes this function, and nothing calls it")]
fn transfer<R: Resource<Output = u64>>(
    [east, west]: [R; 2],
    [withdraw, deposit]: [fn(u64) -> R::Work; 2],
) -> Result<(), Error<R::Error>> {
    let mut coordinator = Coordinator::open("bank-log", [("east", east), ("west", west)])?;
    match coordinator.execute([("east", withdraw(30)), ("west", deposit(30))])? {
        Outcome::Committed(balances) => println!("east has {}", balances["east"]),
        refused => println!("{refused:?}"), // Aborted({"east": Overdraft})
    }
    coordinator.recover()?; // After `Ok`, this log has left nothing prepared.
    Ok(())
}
