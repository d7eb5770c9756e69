//! Makes a deposit at the cluster that `bank cluster bank-raft` has started in this folder.
use bank::{Cluster, Command};
use synod::machine::{Client, CommandError};

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let client = Client::<Cluster>::connect("synod-cluster/cluster.toml").await?;
    match client.call(Command::Deposit { account: 7, amount: 100 }).await {
        Ok(receipt) => println!("{receipt:?}"),
        Err(CommandError::NotExecuted(why)) => println!("nothing was paid: {why}"),
        Err(other) => println!("look at the balance before you pay again: {other}"),
    }
    Ok(())
}
