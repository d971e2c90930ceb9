//! Links to the saved failures in the report's directory.

use super::PageView;
use crate::report::files::Files;

impl PageView {
    /// Adds its file to each counterexample, divergence and mutant that has one.
    pub(super) fn with_files(mut self, files: &Files) -> Self {
        let checks = self.models.iter_mut().flat_map(|model| &mut model.checks);
        for behaviour in checks.flat_map(|check| &mut check.behaviours) {
            behaviour.file = files.of_id(&behaviour.id);
        }

        let links = self.systems.iter_mut().flat_map(|system| &mut system.links);
        for divergence in links.filter_map(|link| link.divergence.as_mut()) {
            divergence.file = files.of_id(&divergence.id);
        }

        for mutant in &mut self.mutants {
            mutant.file = files.of_mutant(&mutant.key);
        }
        let rows = self.matrices.iter_mut().flat_map(|matrix| &mut matrix.rows);
        for cell in rows.flat_map(|row| &mut row.cells) {
            cell.file = cell.key.as_ref().and_then(|key| files.of_mutant(key));
        }
        self
    }
}
