//! The simulated files, against real ones and after crashes.

use crate::faults::{A, observe};
use crate::plan;
use proofmark_sim::Rng;
use proofmark_sim::fs::{self, File};
use std::io;
use std::path::Path;
use tokio::io::AsyncWriteExt;

/// Defines a function that makes random calls of a module below a directory, and returns their results.
macro_rules! random_calls {
    ($name:ident, $($module:ident)::+) => {
        async fn $name(seed: u64, root: &Path) -> Vec<String> {
            use $($module)::+ as fs;
            let (mut rng, mut open, mut results) = (Rng::of(seed, &[]), None, Vec::new());
            for step in 0..60 {
                let [path, other] = [(); 2].map(|()| root.join(rng.pick(&["a", "b", "d", "d/a", "d/b"]).unwrap()));
                let (call, text) = (rng.below(14), format!("{step} "));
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
random_calls!(real_calls, tokio::fs);

#[test]
#[cfg(target_os = "linux")]
fn without_faults_files_behave_like_real_ones() {
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    for seed in 0..60 {
        let (log, _) = observe(&plan(seed, &[]), async |is_a, log| {
            if is_a {
                simulated_calls(proofmark_sim::plan().seed, Path::new(".")).await.iter().for_each(|it| log.add(it));
            }
            Ok(())
        });
        let directory = tempfile::tempdir().unwrap();
        assert_eq!(log.texts(), runtime.block_on(real_calls(seed, directory.path())), "{seed}");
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
