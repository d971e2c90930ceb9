//! The model of a disk's unsynced changes, with snapshots that take little memory.
//!
//! A copy of the model at each crash point would take memory that is quadratic in the number of those changes. So a
//! snapshot is an earlier copy with the edits since then. The larger the model is, the more edits share one copy.

#![cfg_attr(not(feature = "crash-points"), allow(dead_code, reason = "only crash points take snapshots"))]

use super::SharedMap;
use proofmark_scenario::disk::Disk;
use std::ops::Deref;
use std::sync::Arc;

pub(super) struct Model {
    current: Disk,
    /// A snapshot that equals `current`; `None` if the next one needs a new base.
    snapshot: Option<Snapshot>,
}

/// The state of a model at one moment.
#[derive(Clone)]
pub(super) struct Snapshot {
    base: Arc<Disk>,
    /// The edits since `base`, by their position.
    edits: SharedMap<usize, Edit>,
    /// Number of edits that may follow this base.
    max_edits: usize,
}

type Edit = Arc<dyn Fn(&mut Disk) + Send + Sync>;

impl Model {
    pub(super) fn new(current: Disk) -> Self {
        Self { current, snapshot: None }
    }

    /// Changes the model. Snapshots repeat the edit, so its effect may depend only on the model.
    pub(super) fn edit<T>(&mut self, edit: impl Fn(&mut Disk) -> T + Send + Sync + 'static) -> T {
        let result = edit(&mut self.current);
        self.snapshot.take_if(|snapshot| snapshot.edits.len() >= snapshot.max_edits);
        if let Some(Snapshot { edits, .. }) = &mut self.snapshot {
            edits.insert_cow(edits.len(), Arc::new(move |disk| _ = edit(disk)));
        }
        result
    }

    pub(super) fn snapshot(&mut self) -> Snapshot {
        let copy = || Snapshot {
            base: Arc::new(self.current.clone()),
            edits: SharedMap::new(),
            max_edits: self.current.entries() / ENTRIES_PER_EDIT,
        };
        self.snapshot.get_or_insert_with(copy).clone()
    }
}

impl Deref for Model {
    type Target = Disk;

    fn deref(&self) -> &Disk {
        &self.current
    }
}

impl Snapshot {
    pub(super) fn restore(&self) -> Model {
        let mut disk = Disk::clone(&self.base);
        for (_, edit) in &self.edits {
            edit(&mut disk);
        }
        Model::new(disk)
    }
}

/// Number of the model's entries that are copied for each edit, on average.
const ENTRIES_PER_EDIT: usize = 8;
