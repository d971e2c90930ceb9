//! The simulated files, against real ones and after crashes.

use crate::faults::{A, TORN, observe};
use crate::{TIMEOUT, add_idle_client, forever, plan, sleep};
use proofmark_sim::fs::{self, File, blocking};
use proofmark_sim::{FaultKind, Rng, Simulation, Verdict};
use std::cell::Cell;
use std::collections::BTreeSet;
use std::io::{self, BufWriter, Write};
use std::path::Path;
use std::rc::Rc;
use tokio::io::{AsyncSeekExt, AsyncWriteExt};

/// Defines a function that makes random calls of a module below a directory, and returns their results.
macro_rules! random_calls {
    ($name:ident, $($module:ident)::+) => {
        async fn $name(seed: u64, root: &Path) -> Vec<String> {
            use $($module)::+ as fs;
            let (mut rng, mut open, mut results) = (Rng::of(seed, &[]), None, Vec::new());
            for step in 0..60_u64 {
                let [path, other] = [(); 2].map(|()| root.join(rng.pick(&["a", "b", "d", "d/a", "d/b"]).unwrap()));
                let (call, text) = (rng.below(17), format!("{step} "));
                let result = async {
                    match (call, &mut open) {
                        (0, _) => fs::write(&path, text).await?,
                        (1, _) => fs::create_dir_all(root.join("d")).await?,
                        (2 | 3, _) => fs::rename(&path, other).await?,
                        (4, _) => fs::remove_file(&path).await?,
                        (5, _) => fs::remove_dir(&path).await?,
                        (6, _) => fs::File::open(&path).await?.sync_all().await?,
                        (7, _) => open = Some(fs::File::options().create(true).append(true).open(&path).await?),
                        (8, _) => open = Some(fs::File::options().create_new(true).append(true).open(&path).await?),
                        (9 | 10, Some(file)) => {
                            file.write_all(text.as_bytes()).await?;
                            file.flush().await?;
                        }
                        (11, Some(file)) => file.set_len(step % 7).await?,
                        (12, _) => open = Some(fs::File::options().write(true).open(&path).await?),
                        (13, Some(file)) => {
                            return Ok(file.seek(io::SeekFrom::End(step.cast_signed() % 5 - 2)).await?.to_string());
                        }
                        _ => return fs::read_to_string(&path).await,
                    }
                    io::Result::Ok(String::new())
                };
                // Systems differ in the error of a rename that is wrong in several ways.
                let result = result.await.map_err(|error| (!matches!(call, 2 | 3)).then(|| error.kind()));
                results.push(format!("call {call} on {}: {result:?}", path.strip_prefix(root).unwrap().display()));
            }
            results
        }
    };
}

random_calls!(simulated_calls, proofmark_sim::fs);
random_calls!(tokio_calls, tokio::fs);

#[test]
#[cfg(target_os = "linux")]
fn without_faults_files_behave_like_real_ones() {
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    for seed in 0..60 {
        let (log, _) = observe(&plan(seed, &[]), async |is_a, log| {
            let (seed, root) = (proofmark_sim::plan().seed, Path::new("/simulated"));
            fs::create_dir(root).await?;
            let is_own = is_a || !proofmark_hooks::IS_AVAILABLE;
            let results = if is_own { simulated_calls(seed, root).await } else { tokio_calls(seed, root).await };
            log.add(&results.join("\n"));
            Ok(())
        });
        let directory = tempfile::tempdir().unwrap();
        assert_eq!(log.texts(), vec![runtime.block_on(tokio_calls(seed, directory.path())).join("\n"); 2], "{seed}");
    }
}

#[test]
fn a_replaced_file_is_durable_only_if_it_and_its_directory_are_synced() {
    // The bits of the seed say what is synced.
    let contents = [0, 1, 2, 3].map(|seed| {
        let (log, _) = observe(&plan(seed, &[("crash", 50, 60, A)]), async |_, log| {
            if let Ok(text) = fs::read_to_string("data/db/state").await {
                log.add(&text);
                return Ok(());
            }
            fs::create_dir_all("/data/db").await?;
            for (text, syncs) in [("old", 3), ("new", proofmark_sim::plan().seed)] {
                let mut file = File::create("/data/db/next").await?;
                file.write_all(text.as_bytes()).await?;
                fs::rename("/data/db/next", "/data/db/state").await?;
                if syncs & 1 != 0 {
                    file.sync_all().await?;
                }
                if syncs & 2 != 0 {
                    File::open("/data/db").await?.sync_all().await?;
                }
            }
            Ok(())
        });
        log.texts().concat()
    });
    assert_eq!(contents, ["old", "old", "", "new"]);
}

#[test]
fn a_directory_is_listed_in_the_same_order_in_each_run() {
    let (log, _) = observe(&plan(0, &[]), async |_, log| {
        fs::create_dir("/data").await?;
        for name in 0..8 {
            fs::write(format!("/data/{name}"), "text").await?;
        }
        let mut entries = fs::read_dir("/data").await?;
        while let Some(entry) = entries.next_entry().await? {
            proofmark_sim::note(entry.path().display());
            log.add(&entry.metadata().await?.len());
        }
        Ok(())
    });
    assert_eq!(log.texts(), ["4"; 16]);
}

#[test]
#[cfg(unix)]
fn blocking_calls_share_the_files_and_lose_unsynced_writes() {
    use std::os::unix::fs::FileExt;
    let (log, _) = observe(&plan(0, &[("crash", 50, 60, A)]), async |is_a, log| {
        if is_a {
            let file = blocking::File::options().read(true).write(true).create(true).open("file")?;
            log.add(&fs::read_to_string("file").await?);
            blocking::File::open(".")?.sync_all()?;
            file.write_all_at(b"synced", 0)?;
            file.sync_data()?;
            file.write_all_at(b"lost", 3)?;
            let mut bytes = [0; 5];
            file.read_exact_at(&mut bytes, 2)?;
            log.add(&bytes.escape_ascii());
        }
        Ok(())
    });
    assert_eq!(log.texts(), ["", "nlost", "synced", "nlost"]);
}

/// Returns a server that appends a byte each millisecond, and promises it before or after its blocking sync.
fn blocking_log(promises_early: bool) -> Simulation {
    let simulation = crate::simulate(move |cluster| {
        let promised = Rc::new(Cell::new(0));
        cluster.server("a", async move || -> io::Result<()> {
            let mut file = blocking::File::options().create(true).append(true).open("log")?;
            blocking::File::open(".")?.sync_all()?;
            if file.metadata()?.len() < promised.get() {
                proofmark_sim::violation("promises are kept", "a byte is lost");
            }
            loop {
                sleep(1).await;
                file.write_all(b"x")?;
                if promises_early {
                    promised.set(file.metadata()?.len());
                }
                file.sync_data()?;
                promised.set(file.metadata()?.len());
            }
        });
        add_idle_client(cluster);
    });
    simulation.timeout(TIMEOUT)
}

#[test]
fn a_crash_falls_between_a_blocking_write_and_its_sync() {
    let violations = |simulation: Simulation| {
        let replay = |seed| simulation.replay(&plan(seed, &[("crash", 50, 60, A)])).unwrap();
        let reports: Vec<_> = (0..12).map(replay).filter(|report| report.verdict() != Verdict::Ok).collect();
        for report in &reports {
            assert_eq!(report.rule(), Some("promises are kept"), "{report}");
            assert!(report.to_string().contains("50 ms  a loses the bytes 48..49 of /log"), "{report}");
        }
        reports.len()
    };
    assert!((1..12).contains(&violations(blocking_log(true))));
    assert_eq!(violations(blocking_log(false)), 0);
    assert_eq!(violations(blocking_log(true).without([FaultKind::FailingDisk])), 0);
}

#[test]
fn the_destructors_of_a_crashed_or_killed_process_have_no_effect() {
    struct Store(BufWriter<blocking::File>);
    impl Drop for Store {
        fn drop(&mut self) {
            proofmark_sim::violation("runs until it is stopped", "the store was dropped");
            self.0.flush().and_then(|()| self.0.get_ref().sync_all()).unwrap();
        }
    }
    for kind in ["crash", "kill"] {
        let (log, _) = observe(&plan(0, &[(kind, 50, 60, A)]), async |_, log| {
            log.add(&blocking::read("file").map_or(-1, |bytes| bytes.len().cast_signed()));
            let mut store = Store(BufWriter::new(blocking::File::create("file")?));
            blocking::File::open(".")?.sync_all()?;
            store.0.write_all(b"buffered")?;
            forever().await
        });
        assert_eq!(log.texts(), ["-1", "-1", "0"], "{kind}");
    }
}

/// Returns the contents that the file `state` can have after a crash at 50 ms, which follows these steps.
fn outcomes(
    seeds: u64,
    is_torn: bool,
    steps: impl AsyncFn() -> io::Result<()> + Copy + Send + Sync + 'static,
) -> Vec<String> {
    let faults = [("crash", 50, 60, A), TORN];
    let outcome = |seed| {
        let (log, _) = observe(&plan(seed, &faults[..=usize::from(is_torn)]), async move |is_a, log| {
            if fs::try_exists("state").await? {
                log.add(&fs::read_to_string("state").await?);
            } else if is_a {
                fs::write("state", "old").await?;
                File::open("state").await?.sync_all().await?;
                File::open(".").await?.sync_all().await?;
                steps().await?;
            }
            Ok(())
        });
        log.texts().concat()
    };
    (0..seeds).map(outcome).collect::<BTreeSet<_>>().into_iter().collect()
}

#[test]
fn a_torn_crash_can_keep_a_truncation_or_a_rename_without_the_data() {
    assert_eq!(outcomes(48, true, async || fs::write("state", "n").await), ["", "n", "old"]);
    let replace = async || fs::write("next", "n").await.and(fs::rename("next", "state").await);
    assert_eq!(outcomes(48, true, replace), ["", "n", "old"]);
}

#[test]
fn a_sync_does_not_cover_a_write_that_is_made_while_it_runs() {
    let steps = async || {
        let mut file = File::options().append(true).open("state").await?;
        file.write_all(b" early").await.and(file.flush().await)?;
        let other = File::open("state").await?;
        let (synced, written) = tokio::join!(biased; other.sync_all(), file.write_all(b" late"));
        file.flush().await?;
        sleep(5).await;
        synced.and(written)
    };
    assert_eq!(outcomes(1, false, steps), ["old early"]);
}

#[test]
fn a_write_happens_in_the_background_and_takes_at_most_two_mebibytes() {
    let lengths = |faults: &[_]| {
        let (log, _) = observe(&plan(0, faults), async |is_a, log| {
            let length = || blocking::metadata("file").map_or(0, |metadata| metadata.len());
            if is_a && !blocking::exists("file")? {
                sleep(10).await;
                assert_eq!(File::create("file").await?.write(&vec![0; 3 << 20]).await?, 2 << 20);
                log.add(&length());
                sleep(1).await;
            }
            is_a.then(|| log.add(&length()));
            Ok(())
        });
        log.texts()
    };
    assert_eq!(lengths(&[]), ["0", "2097152"]);
    assert_eq!(lengths(&[("kill", 11, 20, A)]), ["0", "0"]);
}

#[test]
fn the_clones_of_a_file_share_its_position_and_its_lock() {
    let (log, _) = observe(&plan(0, &[]), async |_, log| {
        let file = blocking::File::create("file")?;
        (&file).write_all(b"one ").and(file.try_clone()?.write_all(b"two"))?;
        file.try_lock().and(file.try_clone()?.try_lock())?;
        assert!(blocking::File::open("file")?.try_lock_shared().is_err());
        file.unlock()?;
        blocking::File::open("file")?.try_lock_shared()?;
        fs::copy("file", "copy").await?;
        assert!(blocking::read_dir(".")?.all(|entry| entry.unwrap().file_type().unwrap().is_file()));
        log.add(&blocking::read_to_string("copy")?);
        Ok(())
    });
    assert_eq!(log.texts(), ["one two"; 2]);
}

#[test]
fn a_rename_between_directories_is_atomic() {
    for synced in [".", "other"] {
        let steps = async move || {
            fs::create_dir("other").await?;
            fs::write("other/next", "new").await?;
            File::open("other/next").await?.sync_all().await?;
            File::open("other").await?.sync_all().await?;
            fs::rename("other/next", "state").await?;
            File::open(synced).await?.sync_all().await
        };
        assert_eq!(outcomes(1, false, steps), ["new"], "{synced}");
    }
}

#[test]
fn a_discarding_sync_loses_its_writes_and_each_open_file_reports_that_once() {
    let repeat_sync = async |is_a: bool, log: &crate::faults::Log| {
        let mut file = blocking::File::create("file")?;
        let other = blocking::File::open("file")?;
        file.write_all(b"old")?;
        file.sync_all()?;
        sleep(10).await;
        file.write_all(b"new")?;
        sleep(20).await;
        if is_a && file.sync_all().is_err() {
            sleep(30).await;
            let syncs = [&file, &other, &other].map(|file| file.sync_all().is_ok());
            log.add(&format_args!("{syncs:?} {}", blocking::read("file")?.escape_ascii()));
        }
        Ok(())
    };
    let results = |faults: &[_]| -> BTreeSet<_> {
        (0..8).flat_map(|seed| observe(&plan(seed, faults), repeat_sync).0.texts()).collect()
    };
    let faults = [("discarding-sync", 0, 0, ""), ("failing-disk", 20, 50, A)];
    assert_eq!(results(&faults), [r"[true, false, true] old\x00\x00\x00".to_owned()].into());
    assert_eq!(results(&faults[1..]), ["[true, true, true] oldnew".to_owned()].into());
}

#[test]
fn a_recovery_often_meets_a_failing_disk() {
    let simulation = crate::simulate(|cluster| {
        let errors = Rc::new(Cell::new(0));
        cluster.server("a", async move || {
            if !blocking::exists("log")? {
                blocking::write("log", "record")?;
            }
            errors.set(errors.get() + u8::from(blocking::read("log").is_err()));
            if errors.get() == 4 {
                proofmark_sim::violation("few errors", "four recoveries could not read the log");
            }
            forever().await
        });
        add_idle_client(cluster);
    });
    let simulation = simulation.timeout(TIMEOUT).faults([FaultKind::Kill, FaultKind::FailingDisk]);
    assert_eq!(simulation.shrinking(false).seeds(20).run().rule(), Some("few errors"));
}
