//! A coordinator's resources, and the rules for their names.
use std::{collections::BTreeMap, path::Path};

use crate::{Error, Resource};

pub(crate) struct Member<R> {
    pub(crate) name: String,
    pub(crate) resource: R,
    /// Whether the resource has passed recovery, and has not failed since. Only then does it get new
    /// transactions.
    pub(crate) is_recovered: bool,
    /// Whether the resource has shown that it answers `has_committed`.
    pub(crate) knows_its_commits: bool,
}

impl<R: Resource> Member<R> {
    fn new(name: String, resource: R) -> Self {
        Member { name, resource, is_recovered: false, knows_its_commits: false }
    }

    /// Calls the resource. After an error its state is unknown, so it must be recovered again.
    pub(crate) fn call<T>(
        &mut self,
        call: impl FnOnce(&mut R) -> Result<T, R::Error>,
    ) -> Result<T, Error<R::Error>> {
        call(&mut self.resource).map_err(|error| {
            self.is_recovered = false;
            Error::Resource { name: self.name.clone(), error }
        })
    }
}

pub(crate) fn by_name<T, E>(
    pairs: impl IntoIterator<Item = (impl AsRef<str>, T)>,
) -> Result<BTreeMap<String, T>, Error<E>> {
    let mut map = BTreeMap::new();
    for (name, value) in pairs {
        let name = name.as_ref();
        if map.insert(name.to_owned(), value).is_some() {
            return Err(Error::Names(format!(
                "the resource {name:?} is named twice; give each resource one entry"
            )));
        }
    }
    Ok(map)
}

/// Puts the resources that the log knows first, so that their order of locking never changes.
pub(crate) fn in_order_of_log<R: Resource<Error = E>, E>(
    folder: &Path,
    names_in_log: &[String],
    mut resources: BTreeMap<String, R>,
) -> Result<Vec<Member<R>>, Error<E>> {
    if resources.is_empty() {
        return Err(Error::Names("a coordinator needs at least one resource".into()));
    }

    let mut ordered = Vec::new();
    for name in names_in_log {
        let resource = resources.remove(name).ok_or_else(|| {
            Error::Names(format!(
                "the log in {} needs the resource {name:?}; to remove or rename one, let `recover` succeed, and then use a new folder",
                folder.display()
            ))
        })?;
        ordered.push(Member::new(name.clone(), resource));
    }

    // A resource that is new to the log must have nothing prepared. Without this check, a mistyped or lost
    // folder would start an empty log, and silently leave the transactions of the real log prepared.
    for (name, resource) in resources {
        let mut member = Member::new(name.clone(), resource);
        if let Some(txn) = member.call(R::in_doubt)?.first() {
            let why = format!(
                "the resource {name:?} is new to this log, but has prepared {}; open the log that began that transaction, \
                 or try again if its coordinator is running",
                txn.to_name()
            );
            return Err(Error::Log { path: folder.into(), why });
        }
        ordered.push(member);
    }
    Ok(ordered)
}
