//! The files of `std::fs` and `tokio::fs`.

use super::on_thread;
use crate::faults::{A, observe, observe_with};
use crate::plan;
use proofmark_sim::Simulation;
use std::collections::BTreeSet;
use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use tokio::io::AsyncWriteExt;

/// Returns the paths below a directory, each with its contents if it is a file.
fn tree(root: &Path) -> io::Result<BTreeSet<String>> {
    let mut found = BTreeSet::new();
    for entry in fs::read_dir(root)? {
        let entry = entry?;
        let name = entry.file_name().into_string().unwrap();
        assert_eq!(entry.file_type()?.is_dir(), entry.metadata()?.is_dir());
        if entry.file_type()?.is_dir() {
            found.extend(tree(&entry.path())?.into_iter().map(|below| format!("{name}/{below}")));
        } else {
            found.insert(format!("{name}={}", fs::read_to_string(entry.path())?));
        }
    }
    Ok(found)
}

/// Makes many kinds of change to the files that the test has prepared.
fn change(root: &Path) -> io::Result<BTreeSet<String>> {
    let at = |name| root.join(name);
    File::options().append(true).open(at("appended"))?.write_all(b" more")?;
    fs::copy(at("kept"), at("copy"))?;
    fs::hard_link(at("copy"), at("link"))?;
    File::options().write(true).open(at("link"))?.set_len(2)?;
    fs::remove_file(at("removed"))?;
    assert_eq!(fs::read(at("removed")).unwrap_err().kind(), ErrorKind::NotFound);
    assert_eq!(fs::remove_dir(at("full")).unwrap_err().kind(), ErrorKind::DirectoryNotEmpty);
    fs::rename(at("full"), at("moved"))?;
    fs::remove_dir_all(at("deep"))?;
    fs::create_dir_all(at("new/below"))?;
    fs::write(at("new/below/../file"), "new")?;
    assert_eq!(fs::canonicalize(at("new/./below/.."))?, at("new"));
    let mut temporary = tempfile::tempfile_in(root)?;
    temporary.write_all(b"nameless")?;
    tree(root)
}

fn prepare() -> (tempfile::TempDir, PathBuf) {
    let directory = tempfile::tempdir().unwrap();
    let root = directory.path().canonicalize().unwrap();
    for name in ["kept", "appended", "removed", "full/file", "deep/er/file"] {
        fs::create_dir_all(root.join(name).parent().unwrap()).unwrap();
        fs::write(root.join(name), "old").unwrap();
    }
    (directory, root)
}

#[test]
fn each_host_changes_its_own_copy_of_the_real_files() {
    static ROOT: OnceLock<PathBuf> = OnceLock::new();
    let (_directory, root) = prepare();
    let before = tree(ROOT.get_or_init(|| root.clone())).unwrap();
    let (log, _) = observe(&plan(0, &[("crash", 50, 60, A)]), async |_, log| {
        log.add(&format_args!("{:?}", change(ROOT.get().unwrap())?));
        Ok(())
    });
    assert_eq!(tree(&root).unwrap(), before);
    // Both hosts begin with the real files, and so does the one that has lost its changes.
    assert_eq!(log.texts(), vec![format!("{:?}", change(&root).unwrap()); 3]);
}

/// tempfile renames a file with rustix, which makes its system calls itself.
#[test]
fn raw_system_calls_reach_the_simulated_disk_or_the_report_has_a_gap() {
    let (log, report) = observe(&plan(0, &[]), async |_, log| {
        fs::create_dir("/simulated")?;
        let mut file = tempfile::NamedTempFile::new_in("/simulated")?;
        file.write_all(b"atomic")?;
        if file.persist("/simulated/file").is_ok() {
            log.add(&fs::read_to_string("/simulated/file")?);
        }
        Ok(())
    });
    let has_gap = report.to_string().contains("cannot trap system calls");
    assert_eq!(log.texts(), vec!["atomic"; if has_gap { 0 } else { 2 }], "{report}");
}

#[test]
fn a_destructor_that_the_test_runs_removes_only_the_files_of_the_test() {
    struct Removes(PathBuf);
    impl Drop for Removes {
        fn drop(&mut self) {
            _ = fs::remove_dir_all(&self.0);
        }
    }
    let (_directory, root) = prepare();
    let (before, shared) = (tree(&root).unwrap(), root.clone());
    let simulation = crate::simulate(move |cluster| {
        let own = tempfile::tempdir_in(&shared).unwrap();
        fs::write(own.path().join("file"), "of the setup").unwrap();
        let (state, data) = (std::cell::OnceCell::new(), shared.join("deep"));
        cluster.server("a", async move || {
            state.get_or_init(|| Removes(data.clone()));
            let reader = File::open(own.path().join("file"))?;
            fs::write(own.path().join("file"), "of the host")?;
            assert_eq!(io::read_to_string(reader)?, "of the host");
            crate::forever().await
        });
        crate::add_idle_client(cluster);
    });
    assert_eq!(simulation.replay(&plan(0, &[])).unwrap().verdict(), proofmark_sim::Verdict::Ok);
    assert_eq!(tree(&root).unwrap(), before);
}

#[test]
fn a_name_is_durable_after_a_sync_of_its_file_only_on_request() {
    let contents = |configure: fn(Simulation) -> Simulation| {
        let (log, _) = observe_with(configure, &plan(0, &[("crash", 50, 60, A)]), async |is_a, log| {
            is_a.then(|| log.add(&fs::read_to_string("file").unwrap_or_default()));
            let mut file = File::create("file")?;
            file.write_all(b"synced").and(file.sync_all()).and(file.write_all(b" lost"))
        });
        log.texts().concat()
    };
    assert_eq!([contents(|it| it), contents(|it| it.durability(proofmark_sim::Durability::Ext4))], ["", "synced"]);
    assert!(!Path::new("file").exists());
}

#[test]
fn a_sync_on_a_thread_takes_time_and_a_crash_interrupts_it() {
    let faults = [("slow-disk", 20, 200, r#""hosts":["a"],"amount_ms":99999"#), ("crash", 100, 110, A)];
    let (log, _) = observe(&plan(0, &faults), async |is_a, log| {
        let append = |log: &crate::faults::Log| {
            let mut file = File::options().create(true).append(true).open("/file")?;
            log.add(&file.metadata()?.len());
            File::open("/")?.sync_all()?;
            loop {
                file.write_all(b".").and(file.sync_data())?;
                log.add(&file.metadata()?.len());
            }
        };
        if is_a { on_thread(log, append).await } else { Ok(()) }
    });
    let lengths = log.texts();
    let [.., acknowledged, recovered] = &lengths[..] else { panic!("{lengths:?}") };
    assert!(acknowledged == recovered && lengths.len() > 5, "{lengths:?}");
}

#[test]
fn a_sync_in_a_task_stalls_its_host_only_on_a_slow_disk() {
    let (log, _) = observe(&plan(0, &[("slow-disk", 0, 200, r#""hosts":["a"],"amount_ms":90"#)]), async |_, log| {
        let start = std::time::Instant::now();
        File::create("/file")?.sync_all()?;
        log.add(&start.elapsed().is_zero());
        Ok(())
    });
    assert_eq!(log.texts(), ["false", "true"]);
}

#[test]
fn a_write_of_tokio_may_not_have_happened_before_its_flush() {
    let (log, _) = observe(&plan(0, &[]), async |_, log| {
        let mut file = tokio::fs::File::create("/file").await?;
        assert_eq!(file.write(&vec![0; 3 << 20]).await?, 2 << 20);
        let early = fs::metadata("/file")?.len();
        file.flush().await?;
        log.add(&format_args!("{early} {}", fs::metadata("/file")?.len()));
        Ok(())
    });
    assert_eq!(log.texts(), ["0 2097152"; 2]);
}

#[test]
fn a_lock_lasts_until_its_file_is_closed_or_its_process_ends() {
    let (log, _) = observe(&plan(0, &[("kill", 50, 60, A)]), async |_, log| {
        let [first, second] = [File::create("/lock")?, File::create("/lock")?];
        first.try_lock()?;
        assert!(matches!(second.try_lock_shared(), Err(TryLockError::WouldBlock)));
        drop(first);
        second.lock()?;
        log.add(&"is locked");
        std::mem::forget(second);
        Ok(())
    });
    assert_eq!(log.texts().len(), 3);
}
