//! The model of a disk as a program sees it, with plans of version 5.

use crate::faults::{A, Log, TORN, observe, observe_with};
use crate::{TIMEOUT, add_idle_client, forever, passes, plan, serving, sleep, starting};
use proofmark_sim::fs::blocking::{self, File};
use proofmark_sim::{Durability, FaultKind, Plan, Simulation, Verdict, fs, violation};
use std::collections::BTreeSet;
use std::io::{self, Write};

/// A way to change the file `state`.
type Style = fn() -> io::Result<()>;

/// Returns the contents that crashes leave in the file `state`, which had `old` before. A zero is shown as `_`.
fn outcomes(configure: impl Fn(Simulation) -> Simulation, style: Style) -> Vec<String> {
    let outcome = |seed| {
        let mut plan = plan(seed, &[TORN, ("crash", 2, 3, A)]);
        plan.duration_ms = 4;
        plan.reordering = true;
        let (log, _) = observe_with(&configure, &plan, async move |_, log| {
            if let Ok(text) = blocking::read_to_string("state") {
                log.add(&text.replace('\0', "_"));
                return Ok(());
            }
            blocking::write("state", "old")?;
            sync("state")?;
            sync(".")?;
            style()
        });
        log.texts().concat()
    };
    (0..40).map(outcome).collect::<BTreeSet<_>>().into_iter().collect()
}

fn sync(path: &str) -> io::Result<()> {
    File::open(path)?.sync_all()
}

fn replace(syncs_file: bool) -> io::Result<()> {
    blocking::write("next", "new")?;
    if syncs_file {
        sync("next")?;
    }
    blocking::rename("next", "state")
}

#[test]
fn only_the_safe_styles_keep_their_data() {
    // Each style has its outcomes on ext4, and with the strict rules.
    let styles: [(&str, Style, &str, &str); 6] = [
        ("append", || File::options().append(true).open("state")?.write_all(b"+"), "old old+ old_", "old old+ old_"),
        ("no sync of the file", || replace(false).and(sync(".")), "___ new", " ___ new"),
        ("no sync of the directory", || replace(true), "new old", "new old"),
        ("fdatasync after the rename", || replace(true).and(File::open("state")?.sync_data()), "new old", "new old"),
        ("fsync after the rename", || replace(true).and(sync("state")), "new", "new old"),
        ("both syncs", || replace(true).and(sync(".")), "new", "new"),
    ];
    for (name, style, on_ext4, strictly) in styles {
        let found = [Durability::Ext4, Durability::Strict]
            .map(|durability| outcomes(|it| it.durability(durability).atomic_sectors(true), style).join(" "));
        assert_eq!(found, [on_ext4, strictly], "{name}");
    }
}

#[test]
fn a_sector_is_torn_unless_it_is_atomic() {
    let overwrite = || File::options().write(true).open("state")?.write_all(b"NEW");
    assert_eq!(outcomes(|it| it.atomic_sectors(true), overwrite), ["NEW", "old"]);
    let torn = outcomes(|it| it, overwrite);
    assert!(torn.contains(&"NEd".to_owned()) && torn.contains(&"olW".to_owned()), "{torn:?}");
}

#[test]
fn a_full_disk_has_a_budget_to_which_freed_space_returns() {
    let fault = ("full-disk", 10, 50, r#""hosts":["a"],"free_bytes":5"#);
    let (_, report) = observe(&plan(0, &[fault]), async |is_a, _| {
        blocking::write("removed", "123")?;
        let removed = File::open("removed")?;
        sleep(20).await;
        if !is_a {
            return Ok(());
        }

        let file = File::options().create(true).append(true).open("file")?;
        let append = || (&file).write(b"12345678").map_err(|error| error.kind());
        assert_eq!([append(), append()], [Ok(5), Err(io::ErrorKind::StorageFull)]);
        assert!(File::create("other").is_err() && blocking::create_dir("other").is_err());
        assert_eq!(File::options().write(true).open("file")?.write(b"overwritten").unwrap(), 5);

        blocking::remove_file("removed").unwrap();
        assert!(append().is_err());
        drop(removed);
        assert_eq!(append(), Ok(3));
        file.set_len(6).unwrap();
        assert_eq!(append(), Ok(2));
        Ok(())
    });
    assert_eq!(report.fired(FaultKind::FullDisk), 1);
}

#[test]
fn a_file_beyond_the_limit_is_incomplete() {
    let report = serving(async || File::create("file")?.set_len(2 << 30)).replay(&plan(0, &[])).unwrap();
    assert!(report.verdict() == Verdict::Incomplete && report.to_string().contains("more than 1 GiB"), "{report}");
}

#[test]
fn a_server_may_exit_after_a_short_write() {
    let simulation = starting(async || {
        sleep(20).await;
        if File::create("file")?.write(b"12345678")? < 8 { Err(io::Error::other("short write")) } else { Ok(()) }
    });
    let fault = ("full-disk", 10, 30, r#""hosts":["a"],"free_bytes":5"#);
    let report = simulation.replay(&plan(0, &[fault])).unwrap();
    assert_eq!((report.verdict(), report.fired(FaultKind::FullDisk)), (Verdict::Ok, 1), "{report}");
}

#[test]
fn a_failing_disk_can_fail_any_single_call_which_then_has_no_effect() {
    let repeat_failed_calls = async |_, log: &Log| {
        let calls: [Style; 10] = [
            || blocking::create_dir("directory"),
            || File::create("file").map(drop),
            || blocking::write("file", "text"),
            || io::Read::read_exact(&mut File::open("file")?, &mut [0]),
            || File::options().write(true).open("file")?.set_len(1),
            || File::create("file").map(drop),
            || sync("file"),
            || blocking::hard_link("file", "link"),
            || blocking::rename("link", "moved"),
            || blocking::remove_file("moved"),
        ];
        for (call, number) in calls.iter().zip(1..) {
            // A call that fails anyway does not count.
            blocking::remove_file("missing").unwrap_err();
            if call().is_err() {
                log.add(&number);
                call().unwrap();
            }
        }
        Ok(())
    };
    for number in 1..=10 {
        let fields = format!(r#""hosts":["a","b"],"failing_call":{number}"#);
        let (log, _) = observe(&plan(0, &[("failing-disk", 0, 50, &fields)]), repeat_failed_calls);
        assert_eq!(log.texts(), vec![number.to_string(); 2]);
    }
}

/// Returns a server that writes pages, each followed by a pointer to it in the first byte.
#[cfg(unix)]
fn pointer_store(syncs_between: bool) -> Simulation {
    use std::os::unix::fs::FileExt;
    const PAGE: u64 = 4_096;

    let simulation = serving(async move || {
        let file = File::options().create(true).read(true).write(true).open("db")?;
        let byte_of = |page: u8| {
            let mut byte = [0];
            file.read_at(&mut byte, u64::from(page) * PAGE).map(|_| byte[0])
        };
        sync(".")?;
        let pointer = byte_of(0)?;
        if byte_of(pointer)? != pointer {
            violation("the pointer is valid", "its page is missing");
        }

        let syncing = fs::File::open("db").await?;
        for page in pointer + 1..20 {
            file.write_all_at(&[page; 8], u64::from(page) * PAGE)?;
            if syncs_between {
                syncing.sync_data().await?;
            }
            file.write_all_at(&[page], 0)?;
            syncing.sync_data().await?;
            sleep(20).await;
        }
        forever().await
    });
    simulation.seeds(20).shrinking(false)
}

#[test]
#[cfg(unix)]
fn default_plans_find_a_pointer_that_survives_without_its_page() {
    let report = pointer_store(false).run();
    assert_eq!(report.rule(), Some("the pointer is valid"), "{report}");
    assert!(report.to_string().contains("a loses the "), "{report}");
    let saved = Plan::from_json(&report.plan().unwrap().to_json()).unwrap();
    assert_eq!(pointer_store(false).replay(&saved).unwrap().rule(), report.rule());

    _ = passes(&pointer_store(true));
}

#[test]
fn crashes_meet_a_rare_sync_and_then_the_recovery() {
    let simulation = crate::simulate(|cluster| {
        // The number of syncs in a row that have not returned.
        let interrupted = std::cell::Cell::new(0);
        cluster.server("a", async move || -> io::Result<()> {
            if interrupted.get() == 2 {
                violation("one crash at a time", "the recovery has crashed too");
            }
            loop {
                blocking::write("file", "text")?;
                interrupted.set(interrupted.get() + 1);
                fs::File::open("file").await?.sync_all().await?;
                interrupted.set(0);
                sleep(100).await;
            }
        });
        add_idle_client(cluster);
    });
    let report = simulation.duration(50 * TIMEOUT).faults([FaultKind::Crash]).seeds(20).shrinking(false).run();
    assert_eq!(report.rule(), Some("one crash at a time"), "{report}");
}
