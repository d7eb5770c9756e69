//! Sweeps the bank through its program, which has compiled the harnesses for all three algorithms already.
use synod_tests_child::Program;

#[test]
fn the_bank_survives_faults_on_each_algorithm() {
    for algorithm in ["bank-raft", "bank-paxos", "bank-chain"] {
        let mut bank = Program::new(env!("CARGO_BIN_EXE_bank"));
        bank.args(["sweep", algorithm, "--seeds", "0..3"]).current_dir(env!("CARGO_TARGET_TMPDIR"));

        let output = bank.output();
        assert!(output.status.success(), "{algorithm}: {output:?}");
    }
}

/// In this seed's guided search, a crash undoes a deposit that a lone server has applied.
#[test]
#[ignore = "slow"]
fn a_history_with_an_undone_execution_gets_a_verdict() {
    let mut bank = Program::new(env!("CARGO_BIN_EXE_bank"));
    bank.args(["sweep", "bank-chain", "--seeds", "400..401"]).current_dir(env!("CARGO_TARGET_TMPDIR"));

    let output = bank.output();
    assert!(output.status.success(), "{output:?}");
}
