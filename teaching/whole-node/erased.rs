//! The student's messages, timers, records, disks and events, behind types that the grader knows.
//!
//! The simulator is generic over a node, and takes a minute to compile for one. With these types it is
//! compiled once, in the grader, and a change of the solution compiles only the solution and its [`Table`].
use std::{
    any::Any,
    cell::RefCell,
    cmp::Ordering,
    collections::HashMap,
    fmt::{self, Debug},
    hash::{Hash, Hasher},
    sync::Arc,
};

use serde::{Deserialize, Deserializer, Serialize, Serializer, de, ser};
use serde_json::Value as Json;
use synod_lab::{Data, Durable, Effects, Message, NodeId, Nodes};

use super::hosted::{self, Hosted};
use crate::algorithm::{Config, Solution};

/// The functions of the student's types that cannot be methods of a value.
#[derive(Clone, Copy)]
pub struct Table {
    pub(crate) boot: fn(NodeId, &Arc<Config>, &Disk, &mut Effects<Hosted>) -> Hosted,
    /// The name and the function of the student's own property.
    pub(crate) property: Option<(&'static str, fn(Nodes<'_, Hosted>) -> Result<(), String>)>,
    empty_disk: fn() -> Disk,
    apply: fn(&mut Disk, &Record),
    kind: fn(&Packet) -> &'static str,
    compare: fn(Timer, Timer) -> Ordering,
    /// Each constant from [`MESSAGE`] to [`EVENT`] is an index into these.
    parse: [fn(&Json) -> Result<Arc<dyn Dynamic>, String>; 5],
}

impl Table {
    pub const fn of<S: Solution>() -> Table {
        Table {
            boot: hosted::boot::<S>,
            property: match S::PROPERTY {
                Some(property) => Some((property.name, hosted::check_property::<S>)),
                None => None,
            },
            empty_disk: || Disk::new(S::Durable::default()),
            apply: |disk, record| disk.make_mut::<S::Durable>().apply(record.get()),
            kind: |packet| packet.get::<S::Message>().kind(),
            compare: |one, other| one.get::<S::Timer>().cmp(&other.get()),
            parse: [
                parse::<S::Message>,
                parse::<S::Timer>,
                parse::<S::Record>,
                parse::<S::Durable>,
                parse::<S::Event>,
            ],
        }
    }

    pub(crate) fn installed() -> Table {
        synod_teaching_judge::yours(0)
    }
}

fn parse<T: Data>(json: &Json) -> Result<Arc<dyn Dynamic>, String> {
    Ok(Arc::new(synod_simulator::from_json::<T>(json).map_err(|error| error.to_string())?))
}

/// The traits of [`Data`], in a form that a `dyn` type can have.
trait Dynamic: Any + Debug + Send + Sync {
    fn equals(&self, other: &dyn Any) -> bool;
    fn hash_into(&self, hasher: &mut dyn Hasher);
    fn json(&self) -> serde_json::Result<Json>;
}

impl<T: Data> Dynamic for T {
    fn equals(&self, other: &dyn Any) -> bool {
        other.downcast_ref() == Some(self)
    }

    fn hash_into(&self, mut hasher: &mut dyn Hasher) {
        self.hash(&mut hasher);
    }

    fn json(&self) -> serde_json::Result<Json> {
        serde_json::to_value(self)
    }
}

/// A value of one of the student's types. It prints, compares, hashes and serialises as that value does.
#[derive(Clone)]
pub struct Erased<const TYPE: usize>(Arc<dyn Dynamic>);

const MESSAGE: usize = 0;
const TIMER: usize = 1;
const RECORD: usize = 2;
const DISK: usize = 3;
const EVENT: usize = 4;

pub type Packet = Erased<MESSAGE>;
pub type Record = Erased<RECORD>;
pub type Disk = Erased<DISK>;
pub type OwnEvent = Erased<EVENT>;

const OF_THIS_TYPE: &str = "a process tests one solution, so each value has that solution's type";

impl<const TYPE: usize> Erased<TYPE> {
    pub(crate) fn new(value: impl Data) -> Self {
        Erased(Arc::new(value))
    }

    pub(crate) fn get<T: Data>(&self) -> &T {
        (&*self.0 as &dyn Any).downcast_ref().expect(OF_THIS_TYPE)
    }

    fn make_mut<T: Data>(&mut self) -> &mut T {
        if Arc::get_mut(&mut self.0).is_none() {
            *self = Self::new(self.get::<T>().clone());
        }
        let value = Arc::get_mut(&mut self.0).and_then(|value| (value as &mut dyn Any).downcast_mut());
        value.expect(OF_THIS_TYPE)
    }
}

impl<const TYPE: usize> Debug for Erased<TYPE> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl<const TYPE: usize> PartialEq for Erased<TYPE> {
    fn eq(&self, other: &Self) -> bool {
        Dynamic::equals(&*self.0, &*other.0)
    }
}

impl<const TYPE: usize> Eq for Erased<TYPE> {}

impl<const TYPE: usize> Hash for Erased<TYPE> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        Dynamic::hash_into(&*self.0, hasher);
    }
}

impl<const TYPE: usize> Serialize for Erased<TYPE> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Dynamic::json(&*self.0).map_err(ser::Error::custom)?.serialize(serializer)
    }
}

impl<'de, const TYPE: usize> Deserialize<'de> for Erased<TYPE> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let json = Json::deserialize(deserializer)?;
        Table::installed().parse[TYPE](&json).map(Erased).map_err(de::Error::custom)
    }
}

impl Message for Packet {
    fn kind(&self) -> &'static str {
        (Table::installed().kind)(self)
    }
}

impl Default for Disk {
    fn default() -> Disk {
        (Table::installed().empty_disk)()
    }
}

impl Durable for Disk {
    type Record = Record;

    fn apply(&mut self, record: &Record) {
        (Table::installed().apply)(self, record);
    }
}

/// A timer must be `Copy`, so it refers to a value that is never freed.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize)]
#[serde(transparent)]
pub struct Timer(&'static Erased<TIMER>);

impl Timer {
    pub(crate) fn new<T: Data>(timer: T) -> Timer {
        Timer::interned(Erased::new(timer))
    }

    pub(crate) fn get<T: Data + Copy>(self) -> T {
        *self.0.get()
    }

    /// Keeps one copy of each value, so that setting the same timer again takes no more memory.
    fn interned(timer: Erased<TIMER>) -> Timer {
        thread_local! {
            static KNOWN: RefCell<HashMap<&'static Erased<TIMER>, Timer>> = RefCell::default();
        }
        KNOWN.with_borrow_mut(|known| {
            known.get(&timer).copied().unwrap_or_else(|| {
                let kept: &'static Erased<TIMER> = Box::leak(Box::new(timer));
                *known.entry(kept).or_insert(Timer(kept))
            })
        })
    }
}

impl Debug for Timer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Ord for Timer {
    fn cmp(&self, other: &Timer) -> Ordering {
        (Table::installed().compare)(*self, *other)
    }
}

impl PartialOrd for Timer {
    fn partial_cmp(&self, other: &Timer) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<'de> Deserialize<'de> for Timer {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Timer, D::Error> {
        Erased::deserialize(deserializer).map(Timer::interned)
    }
}
