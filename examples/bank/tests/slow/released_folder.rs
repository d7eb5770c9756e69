//! `tests/ledger` is a data folder of the release 7f5fd1e, whose log identifies fields and variants by
//! position. It opens, and after that the types may change. `tests/bank` is a folder of 0.1.2, whose log
//! identifies them by name.
use std::{
    fs,
    path::{Path, PathBuf},
};

use bank::{Bank, Command, Receipt};
use synod::{
    machine::{Config, EmbeddedNode, Raft, Workload},
    prelude::*,
};

use crate::cluster::Folder;

/// Defines a version of the ledger, with these variants and these further fields of its state.
macro_rules! ledger {
    ($version:ident, { $($variants:tt)* }, { $($fields:tt)* }) => {
        mod $version {
            use super::*;

            #[data]
            pub(super) enum Order { $($variants)* }

            #[data(Default)]
            pub(super) struct Ledger {
                pub(super) payments: u64,
                pub(super) balances: BTreeMap<String, i64>,
                $($fields)*
            }

            impl StateMachine for Ledger {
                type Command = Order;
                type Output = Ledger;
                type Snapshot = Ledger;

                fn apply(&mut self, order: &Order) -> Ledger {
                    if let Order::Open(name) = order {
                        self.balances.insert(name.clone(), 1000);
                    } else if let Order::Pay { from, to, cents } = order {
                        *self.balances.entry(from.clone()).or_default() -= cents;
                        *self.balances.entry(to.clone()).or_default() += cents;
                        self.payments += 1;
                    }
                    self.clone()
                }

                fn is_read_only(order: &Order) -> bool {
                    *order == Order::Statement
                }

                fn query(&self, _: &Order) -> Ledger {
                    self.clone()
                }

                fn snapshot(&self) -> Ledger {
                    self.clone()
                }

                fn restore(snapshot: &Ledger) -> Ledger {
                    snapshot.clone()
                }
            }

            impl Workload for Ledger {
                const NAME: &'static str = "unused";
                const FULL_NAME: Option<&'static str> = Some("ledger");

                fn draw(_: &mut Draws) -> Order {
                    Order::Statement
                }
            }
        }
    };
}

ledger!(first, { Open(String), Pay { from: String, to: String, cents: i64 }, Statement }, {});
ledger!(second, { Statement, Freeze(String), Pay { to: String, from: String, cents: i64 }, Open(String) }, {
    #[serde(default)]
    frozen: BTreeSet<String>,
});

/// Copies a sample to the data folder of n1, and returns the path of that.
fn copy_sample(sample: &str, folder: &Folder) -> PathBuf {
    let data = folder.path.join("n1");
    fs::create_dir(&data).expect("it is made");
    let sample = Path::new(env!("CARGO_MANIFEST_DIR")).join(sample);
    for file in fs::read_dir(sample).expect("it is there").flatten() {
        fs::copy(file.path(), data.join(file.file_name())).expect("it is copied");
    }
    data
}

/// The folder has a snapshot, and one command after it.
#[tokio::test]
async fn values_that_are_stored_by_name_open() {
    let folder = Folder::new("released", "bank-sample", 1);
    copy_sample("tests/bank/n1", &folder);
    let node = EmbeddedNode::<Raft<Bank>>::new(folder.config(), 1).start().await.expect("it starts");
    let balance = folder.client::<Raft<Bank>>().await.call(Command::Balance(7)).await;
    assert_eq!(balance, Ok(Receipt::Balance(115)));
    node.stop().await.expect("it stops");
}

#[tokio::test]
async fn it_is_converted_at_the_first_boot() {
    let folder = Folder::new("released", "ledger", 1);
    let data = copy_sample("tests/ledger/n1", &folder);
    let names = ["ann", "bo", "zoë"].map(String::from);
    let pay = |n: usize| first::Order::Pay {
        from: names[n % 3].clone(),
        to: names[n % 2].clone(),
        cents: n as i64,
    };
    let mut expected = first::Ledger::default();
    names
        .iter()
        .cloned()
        .map(first::Order::Open)
        .chain((1..=60).map(pay))
        .for_each(|it| _ = expected.apply(&it));

    let start_first = || EmbeddedNode::<Raft<first::Ledger>>::new(folder.config(), 1).start();
    let node = start_first().await.expect("it starts");
    let statement = folder.client::<Raft<first::Ledger>>().await.call(first::Order::Statement).await;
    assert_eq!(statement.as_ref(), Ok(&expected));
    node.stop().await.expect("it stops");
    assert!(data.join("before-names/log-00000000000000000000").exists());

    let node =
        EmbeddedNode::<Raft<second::Ledger>>::new(folder.config(), 1).start().await.expect("it starts");
    let statement = folder.client::<Raft<second::Ledger>>().await.call(second::Order::Statement).await;
    assert_eq!(statement.map(|it| (it.payments, it.balances)), Ok((60, expected.balances)));
    let operator = synod_runtime::Client::new(&Config::read(&folder.config()).expect("it is valid"))
        .expect("it is made");
    operator.snapshot(NodeId(1)).expect("it is written");
    node.stop().await.expect("it stops");

    // Only Raft's snapshot has the new field, and the log holds that as a text.
    let before = folder.files(1);
    let refusal = start_first().await.expect_err("it would drop a part of the state").to_string();
    assert!(refusal.contains("unknown field `frozen`"), "{refusal}");
    assert!(folder.files(1) == before);
}
