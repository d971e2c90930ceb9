//! The feature table in `impl/protocols/src/raft/README.md` names bounds and tests that exist.

use proofmark_vocabulary::Bound;
use std::fs;
use std::path::Path;

#[test]
fn every_feature_names_its_evidence() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
    let page = fs::read_to_string(root.join("impl/protocols/src/raft/README.md")).unwrap();
    let bounds = proofmark_mapping_raft::row().cluster.bounds;
    let table = page.lines().skip_while(|line| !line.starts_with("| Feature | proofmark | Verified by |"));
    let rows: Vec<_> = table.skip(2).take_while(|line| line.starts_with('|')).collect();
    assert!(!rows.is_empty(), "README.md has no table of features");
    for row in rows {
        let cells: Vec<_> = row.split('|').map(str::trim).collect();
        let [_, feature, ours, evidence, ..] = cells[..] else { panic!("README.md: {row} has too few cells") };
        let needs_none = ["", "no", "by the application"].contains(&ours);
        assert!(needs_none || !evidence.is_empty(), "README.md, {feature}: name a bound or a test that verifies it");
        for item in evidence.split(", ").filter(|item| !item.is_empty()) {
            if let Err(error) = find(item, &bounds, &root) {
                panic!("README.md, {feature}: {error}");
            }
        }
    }
}

/// Finds a bound, written as `` `name` ``, or a test, written as `` `name` in `file` ``.
fn find(item: &str, bounds: &[Bound], root: &Path) -> Result<(), String> {
    let name = item.split('`').nth(1).ok_or_else(|| format!("{item} is no name in code font"))?;
    let Some((_, file)) = item.split_once(" in `") else {
        let exists = bounds.iter().any(|bound| bound.name == name);
        return exists.then_some(()).ok_or_else(|| format!("raft has no bound {name}"));
    };
    let file = file.trim_end_matches('`');
    let source = fs::read_to_string(root.join(file)).map_err(|error| format!("{file}: {error}"))?;
    source.contains(&format!("fn {name}(")).then_some(()).ok_or_else(|| format!("{file} has no test {name}"))
}
