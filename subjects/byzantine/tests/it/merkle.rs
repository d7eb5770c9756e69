//! The tree against the recursive definition of RFC 9162, and its proofs for all sizes up to 33.
use synod_byzantine::merkle::{Hash, Tree, leaf_hash, verify_consistency, verify_inclusion};

fn entries(size: u64) -> Vec<[u8; 8]> {
    (0..size).map(u64::to_be_bytes).collect()
}

/// MTH of §2.1.1.
fn defined(entries: &[[u8; 8]]) -> Hash {
    match entries {
        [] => Hash::of(&[]),
        [only] => Hash::of(&[&[0], only]),
        _ => {
            let (left, right) = entries.split_at(entries.len().next_power_of_two() / 2);
            Hash::of(&[&[1], &defined(left).0, &defined(right).0])
        }
    }
}

/// Returns the proof with one hash altered, with one left out, and with one more.
fn spoiled(proof: &[Hash]) -> Vec<Vec<Hash>> {
    let altered = (0..proof.len()).map(|at| [&proof[..at], &[Hash::default()], &proof[at + 1..]].concat());
    let shorter = proof.split_last().map(|(_, rest)| rest.to_vec());
    altered.chain(shorter).chain([[proof, &[Hash::default()]].concat()]).collect()
}

#[test]
fn the_root_is_that_of_the_definition() {
    (0..=33).for_each(|size| assert_eq!(Tree::new(entries(size)).root(), defined(&entries(size)), "{size}"));
}

/// The leaves and the root are those of the test data of Certificate Transparency (transparency-dev/merkle).
#[test]
fn the_published_tree_of_eight_leaves_has_its_root() {
    let ranges = [0..0, 0..1, 0x10..0x11, 0x20..0x22, 0x30..0x32, 0x40..0x44, 0x50..0x58, 0x60..0x70];
    let root = Tree::new(ranges.map(Vec::<u8>::from_iter)).root();
    assert_eq!(root.to_hex(), "5dc9da79a70659a9ad559cb701ded9a2ab9d823aad2f4960cfe370eff4604328");
    assert_eq!(Hash::from_hex(&root.to_hex()), Some(root));
}

#[test]
fn only_the_right_proof_of_inclusion_verifies() {
    for size in (1..=17).chain([33]) {
        let tree = Tree::new(entries(size));
        for index in 0..size {
            let leaf = leaf_hash(&index.to_be_bytes());
            let proof = tree.inclusion_proof(index).unwrap();
            assert!(proof.len() as u32 <= size.next_power_of_two().ilog2());
            assert!(verify_inclusion(leaf, index, size, &proof, tree.root()), "{index} of {size}");
            assert!(!verify_inclusion(leaf, index ^ 1, size, &proof, tree.root()));
            assert!(!verify_inclusion(leaf, index + size, size, &proof, tree.root()));
            assert!(spoiled(&proof).iter().all(|it| !verify_inclusion(leaf, index, size, it, tree.root())));
        }
        assert_eq!(tree.inclusion_proof(size), None);
    }
}

#[test]
fn only_the_right_proof_of_consistency_verifies() {
    for size in (1..=17).chain([33]) {
        let tree = Tree::new(entries(size));
        let other = Hash::default();
        for old_size in 1..=size {
            let old = defined(&entries(old_size));
            let proof = tree.consistency_proof(old_size).unwrap();
            assert!(verify_consistency(old_size, size, &proof, old, tree.root()), "{old_size} of {size}");
            assert!(!verify_consistency(old_size, size, &proof, other, tree.root()));
            assert!(!verify_consistency(old_size, size, &proof, old, other));
            assert!(spoiled(&proof).iter().all(|it| !verify_consistency(
                old_size,
                size,
                it,
                old,
                tree.root()
            )));
        }
        assert_eq!((tree.consistency_proof(0), tree.consistency_proof(size + 1)), (None, None));
        assert!(!verify_consistency(0, size, &[], defined(&[]), tree.root()));
    }
}
