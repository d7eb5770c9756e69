//! Shows the bug of `docs/bugs-found.md` with crdts alone. The test passes while the bug is there.
//!
//! A write to a register carries the clock of the whole map, whereas the removal of its key carries only the
//! dots of that key. The removal therefore leaves the value with a rest of its clock, and the value survives
//! if a concurrent write keeps the key.
use crdts::{CmRDT, MVReg, Map};

type Registers = Map<&'static str, MVReg<&'static str, char>, char>;
type Op = <Registers as CmRDT>::Op;

fn write(map: &Registers, actor: char, key: &'static str, value: &'static str) -> Op {
    map.update(key, map.get(&key).derive_add_ctx(actor), |register, ctx| register.write(value, ctx))
}

fn after(operations: &[&Op]) -> Registers {
    let mut map = Registers::new();
    operations.iter().for_each(|&operation| map.apply(operation.clone()));
    map
}

#[test]
fn a_removed_value_survives_at_one_replica() {
    let other = write(&after(&[]), 'a', "other key", "anything");
    let old = write(&after(&[&other]), 'b', "key", "old");
    let at_b = after(&[&other, &old]);
    let remove = at_b.rm("key", at_b.get(&"key").derive_rm_ctx());
    let new = write(&after(&[]), 'c', "key", "new");

    // Both orders are causal, because `new` is concurrent with all other operations.
    let values = |map: Registers| map.get(&"key").val.unwrap().read().val;
    assert_eq!(values(after(&[&other, &old, &remove, &new])), ["new"]);
    assert_eq!(values(after(&[&new, &other, &old, &remove])), ["new", "old"]);
}
