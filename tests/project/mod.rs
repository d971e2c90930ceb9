//! Projects of users, built as they would build them.

use std::fs;
use std::path::Path;
use std::process::Command;

/// Builds a project as its user would, outside the workspace, and runs its tests. `to_root` is the path from there to
/// the workspace.
///
/// Build artifacts are shared with the workspace, and the versions of other crates are those of its lock file.
pub(crate) fn build_and_test(source: &Path, to_root: &str) {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let name = source.strip_prefix(root).expect("the project belongs to the repository");
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join("projects").join(name);
    copy(source, &directory);

    let manifest = fs::read_to_string(source.join("Cargo.toml")).unwrap();
    let root_path = root.to_str().expect("cargo takes no other path in a manifest").replace('\\', "/");
    let workspace = fs::read_to_string(root.join("Cargo.toml")).unwrap();
    let (_, profile) = workspace.split_once("[profile.dev]").expect("the workspace has a profile");
    let manifest = manifest.replace(to_root, &root_path) + "\n[profile.dev]" + profile;
    write_if_changed(&directory.join("Cargo.toml"), manifest.as_bytes());
    fs::copy(root.join("Cargo.lock"), directory.join("Cargo.lock")).unwrap();

    let output = Command::new(env!("CARGO"))
        // As by default, the project itself is not optimised.
        .args(["test", "--config", "profile.dev.opt-level=0", "--offline", "--quiet", "--target-dir"])
        .arg(target())
        .current_dir(&directory)
        .output()
        .unwrap();
    let [out, err] = [&output.stdout, &output.stderr].map(|text| String::from_utf8_lossy(text));
    assert!(
        output.status.success(),
        "{}: a user's crate no longer builds or passes its tests\n{err}{out}",
        source.display()
    );
}

/// Returns the target directory of the workspace.
pub(crate) fn target() -> &'static Path {
    Path::new(env!("CARGO_TARGET_TMPDIR")).parent().expect("cargo puts it into the target directory")
}

/// Copies a directory and all that is in it. Files that are the same stay as they are, so that cargo builds nothing
/// anew.
pub(crate) fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap() {
        let path = entry.unwrap().path();
        let copied = to.join(path.file_name().expect("an entry has a name"));
        if path.is_dir() {
            copy(&path, &copied);
        } else if !path.ends_with("Cargo.toml") {
            write_if_changed(&copied, &fs::read(&path).unwrap());
        }
    }
}

fn write_if_changed(path: &Path, bytes: &[u8]) {
    if fs::read(path).is_ok_and(|known| known == bytes) {
        return;
    }
    fs::write(path, bytes).unwrap();
}
