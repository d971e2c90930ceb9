//! The groups of modules import each other in one direction: that of the table in `src/lib.rs`.
//!
//! The tests of `proofmark-sim` and `proofmark-conform` include this file too.

use std::fs;
use std::path::{Path, PathBuf};

#[test]
fn no_group_imports_a_later_one() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let library = fs::read_to_string(root.join("lib.rs")).unwrap();
    let groups: Vec<_> = library.lines().filter_map(|line| line.strip_prefix("//! | `")?.split('`').next()).collect();
    for file in files_in(&root).into_iter().filter(|file| !file.ends_with("lib.rs")) {
        let module = file.strip_prefix(&root).unwrap().with_extension("");
        let group = module.iter().next().unwrap();
        let rank = groups.iter().position(|name| *name == group);
        let rank = rank.unwrap_or_else(|| panic!("add `{}` to the table in lib.rs", group.display()));
        let text = fs::read_to_string(&file).unwrap();
        // An inline module of tests is one level deeper, and so is its `super`.
        let code = text.replace("    use super::*;", "");
        let to_root = "super::".repeat(module.iter().count());
        for line in code.lines().filter(|line| !line.trim_start().starts_with("//")) {
            for path in line.replace(&to_root, "crate::").split("crate::").skip(1) {
                let first = path.split([':', ';']).next().unwrap();
                assert!(
                    groups[..=rank].contains(&first),
                    "{}: `{line}` must name this group or an earlier one, and no re-export of the root",
                    file.display()
                );
            }
        }
    }
}

fn files_in(path: &Path) -> Vec<PathBuf> {
    match fs::read_dir(path) {
        Ok(entries) => entries.flat_map(|entry| files_in(&entry.unwrap().path())).collect(),
        Err(_) => vec![path.to_owned()],
    }
}
