//! The table in `tests/data/README.md` lists every stored file, and a test that opens it.

use super::data;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

#[test]
fn each_stored_file_has_a_row_and_a_test() {
    let readme = fs::read_to_string(data("README.md")).unwrap();
    let mut unlisted: BTreeSet<_> = files(&data("")).into_iter().collect();
    // The store's files have a table and tests of their own.
    unlisted.retain(|file| *file != data("README.md") && !file.starts_with(data("store")));

    // The first two lines are the table's head.
    for row in readme.lines().filter(|line| line.starts_with('|')).skip(2) {
        let [_, _, commits, folders, tests, _] = row.split('|').collect::<Vec<_>>()[..] else { panic!("{row}") };
        let tests = quoted(tests).flat_map(|path| files(&Path::new(env!("CARGO_MANIFEST_DIR")).join(path)));
        let sources: String = tests.map(|file| fs::read_to_string(file).unwrap()).collect();

        for folder in quoted(folders) {
            for commit in quoted(commits) {
                for file in files(&data(folder).join(commit)) {
                    let name = format!("{commit}/{}", file.file_name().unwrap().display());
                    assert!(sources.contains(&name), "no test of this row names {name}: {row}");
                    unlisted.remove(&file);
                }
            }
        }
    }
    assert_eq!(unlisted, BTreeSet::new(), "add these files to the table in tests/data/README.md");
}

/// Returns the words of a cell that stand between backticks.
fn quoted(cell: &str) -> impl Iterator<Item = &str> {
    cell.split('`').skip(1).step_by(2)
}

/// Returns a file, or all files below a directory.
fn files(path: &Path) -> Vec<PathBuf> {
    if path.is_file() {
        return vec![path.to_owned()];
    }
    let entries = fs::read_dir(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    entries.flat_map(|entry| files(&entry.unwrap().path())).collect()
}
