//! A value and its label in two alternating slots of a file. A slot has a sector for its header, one for the
//! label, and then the value.
//!
//! A commit takes one sync, so recovery must check all of a slot against its header. Value and label repeat
//! one number, and the header has that number in the place of a checksum.
use synod_storage_crash::{Durability, Error, File, Folder, Rng, SimFolder, Subject};

pub(crate) const BUGS: &str = "overwrite-in-place unchecked-label only-ends-checked";

/// The store has the named bug, and values of the given length in bytes.
pub(crate) struct Slots<'a>(pub(crate) &'a str, pub(crate) usize);

impl Subject for Slots<'_> {
    /// The file, and the newest generation. That is `None` after an error, until the store is opened again.
    type Store = (Box<dyn File>, Option<u8>);
    type Op = u8;
    /// The label, and whether the whole value fits the header.
    type Model = Option<(u8, bool)>;

    fn generate(&self, rng: &mut Rng) -> u8 {
        1 + rng.below(250) as u8
    }

    fn update(&self, model: &mut Self::Model, number: &u8) {
        *model = Some((*number, true));
    }

    fn open(&self, folder: SimFolder) -> Result<Self::Store, Error> {
        let mut file = folder.open("slots")?;
        let slot = self.newest(&*file)?.unwrap_or_default();
        let generation = slot.get(1).copied().unwrap_or(0);
        // A failed sync may have left the slot only in the cache.
        file.write(self.start(generation), &slot)?;
        file.sync()?;
        folder.sync()?;
        Ok((file, Some(generation)))
    }

    fn run(
        &self,
        (file, newest): &mut Self::Store,
        number: &u8,
        _: &Self::Model,
    ) -> Result<Durability, Error> {
        let generation = 1 + newest.take().ok_or(Error::Store("the store has failed".into()))?;
        let at = self.start(generation);
        file.write(at + 1024, &vec![*number; self.1])?;
        file.write(at + 512, &[*number])?;
        // The generation comes last, because a failed write may be partial.
        file.write(at, &[*number, generation])?;
        file.sync()?;
        *newest = Some(generation);
        Ok(Durability::Synced)
    }

    fn read(&self, (file, _): &mut Self::Store) -> Result<Self::Model, Error> {
        Ok(self.newest(&**file)?.map(|slot| (slot[512], slot[1024..] == vec![slot[0]; self.1])))
    }
}

impl Slots<'_> {
    fn start(&self, generation: u8) -> usize {
        if self.0 == "overwrite-in-place" { 0 } else { usize::from(generation % 2) * (1024 + self.1) }
    }

    fn newest(&self, file: &dyn File) -> Result<Option<Vec<u8>>, Error> {
        let is_whole = |slot: &&[u8]| match self.0 {
            "unchecked-label" => slot[1024..] == vec![slot[0]; self.1],
            "only-ends-checked" => [512, 1024, slot.len() - 1].iter().all(|&at| slot[at] == slot[0]),
            _ => slot[512] == slot[0] && slot[1024..] == vec![slot[0]; self.1],
        };
        let bytes = file.read(0..usize::MAX)?;
        let slots = bytes.chunks_exact(1024 + self.1).filter(|slot| slot[1] > 0).filter(is_whole);
        Ok(slots.max_by_key(|slot| slot[1]).map(Vec::from))
    }
}
