//! Changes of directories, and the order in which they must become durable on any file system.

use crate::disk::{Id, Stamp};
use std::ffi::OsString;
use std::iter;
use std::sync::Arc;

/// An entry of a directory.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Name {
    /// The directory that has the entry.
    pub directory: Id,
    /// The last component of the path.
    pub name: OsString,
}

/// The target of a name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Object {
    /// The number of the file or directory.
    pub id: Id,
    /// Whether it is a directory.
    pub is_directory: bool,
}

/// A change of one name or two. It survives wholly or not at all.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "each variant describes its fields")]
pub enum NameChange {
    /// A new object gets its first name.
    Create { name: Name, object: Object },
    /// An existing object gets a name.
    Link { name: Name, object: Object },
    /// An object loses a name.
    Remove { name: Name, object: Object },
    /// An object moves to another name, which `replaced` had before.
    Rename { from: Name, to: Name, object: Object, replaced: Option<Object> },
    /// Two objects swap their names.
    Exchange { names: [Name; 2], objects: [Object; 2] },
}

#[derive(Clone, Debug)]
pub(crate) struct Stamped {
    pub(crate) stamp: Stamp,
    pub(crate) change: Arc<NameChange>,
}

impl NameChange {
    pub(crate) fn object(&self) -> Object {
        match *self {
            Self::Create { object, .. }
            | Self::Link { object, .. }
            | Self::Remove { object, .. }
            | Self::Rename { object, .. }
            | Self::Exchange { objects: [object, _], .. } => object,
        }
    }

    pub(crate) fn objects(&self) -> impl Iterator<Item = Object> {
        let second = match *self {
            Self::Rename { replaced, .. } => replaced,
            Self::Exchange { objects: [_, second], .. } => Some(second),
            _ => None,
        };
        iter::once(self.object()).chain(second)
    }

    pub(crate) fn directories(&self) -> [Id; 2] {
        self.names().map(|name| name.directory)
    }

    /// Returns whether it cannot survive without an earlier change.
    fn needs(&self, earlier: &Self) -> bool {
        let shares_name = self.names().iter().any(|name| earlier.names().contains(name));

        // Only an empty directory can be removed.
        let was_emptied = match self {
            Self::Remove { object, .. } | Self::Rename { replaced: Some(object), .. } => {
                earlier.directories().contains(&object.id)
            }
            _ => false,
        };

        // In another tree of directories, a move could form a cycle, or take a durable file out of reach.
        let [from, to] = self.directories();
        let needs_tree = from != to && earlier.objects().any(|object| object.is_directory);

        shares_name || was_emptied || needs_tree
    }

    /// Returns its two names, or its only name twice.
    fn names(&self) -> [&Name; 2] {
        match self {
            Self::Create { name, .. } | Self::Link { name, .. } | Self::Remove { name, .. } => [name, name],
            Self::Rename { from, to, .. } | Self::Exchange { names: [from, to], .. } => [from, to],
        }
    }
}

/// Marks as surviving each change that a surviving one needs.
pub(crate) fn keep_needed(changes: &[Stamped], is_lost: &mut [bool]) {
    let mut kept: Vec<&NameChange> = Vec::new();
    for (Stamped { change, .. }, is_lost) in iter::zip(changes, is_lost).rev() {
        *is_lost = *is_lost && !kept.iter().rev().any(|later| later.needs(change));
        if !*is_lost {
            kept.push(change);
        }
    }
}

/// Marks as lost each change that needs a lost one.
pub(crate) fn lose_dependents(changes: &[Stamped], is_lost: &mut [bool]) {
    let mut lost: Vec<&NameChange> = Vec::new();
    for (Stamped { change, .. }, is_lost) in iter::zip(changes, is_lost) {
        *is_lost = *is_lost || lost.iter().rev().any(|earlier| change.needs(earlier));
        if *is_lost {
            lost.push(change);
        }
    }
}
