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
