//! An interner, which gives each distinct name a small number. It knows nothing of proofmark.
//!
//! ```
//! let interner = unchanged_code::Interner::default();
//! let id = interner.intern("alice");
//! assert_eq!(interner.name(id).as_deref(), Some("alice"));
//! ```

use dashmap::DashMap;
use std::sync::Mutex;

/// A set of names, numbered from 0, that threads can share.
#[derive(Default)]
pub struct Interner {
    ids: DashMap<String, usize>,
    names: Mutex<Vec<String>>,
}

impl Interner {
    /// Returns the ID of a name, and adds the name if it is new. It has a race: one name can get two IDs.
    pub fn intern(&self, name: &str) -> usize {
        if let Some(id) = self.ids.get(name) {
            return *id;
        }

        let mut names = self.names.lock().unwrap();
        let id = names.len();
        names.push(name.to_owned());
        self.ids.insert(name.to_owned(), id);
        id
    }

    /// Does what [`intern`](Self::intern) should do. It looks the name up again once it holds the lock.
    pub fn intern_mended(&self, name: &str) -> usize {
        if let Some(id) = self.ids.get(name) {
            return *id;
        }

        let mut names = self.names.lock().unwrap();
        *self.ids.entry(name.to_owned()).or_insert_with(|| {
            names.push(name.to_owned());
            names.len() - 1
        })
    }

    /// Returns the name that has this ID.
    pub fn name(&self, id: usize) -> Option<String> {
        self.names.lock().unwrap().get(id).cloned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_names_share_an_id() {
        let interner = Interner::default();
        assert_eq!(["a", "b", "a"].map(|name| interner.intern(name)), [0, 1, 0]);
    }
}
