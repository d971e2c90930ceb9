//! Files as editors and other programs save them: each kind gives the same result in every form, and other programs'
//! traces are refused with what to do.

use crate::program::{expect, run};
use proptest::prelude::*;
use std::process::Command;
use std::sync::LazyLock;
use std::time::{Duration, Instant};

const SCRIPT: &str = "model: consensus\nmutant: drop-nothing-chosen\n\nvalue 0 is chosen\n\
                      refused by nothing-chosen: value 1 is chosen\nviolated: agreement\n";

/// A directory with a file of each kind, and their names.
fn samples() -> (tempfile::TempDir, Vec<String>) {
    let here = tempfile::tempdir().unwrap();
    std::fs::write(here.path().join("script.behaviour"), SCRIPT).unwrap();
    expect(here.path(), "check consensus --mutant drop-nothing-chosen --itf . --format json", 12);
    expect(here.path(), "conform two-phase-commit --link trace-validation --seed 7 --record trace.jsonl", 0);
    let kept = here.path().join(".proofmark/counterexamples");
    let mut files = std::fs::read_dir(kept).unwrap().map(|file| file.unwrap().file_name().into_string().unwrap());
    let kept = files.find(|file| !file.contains(".itf.")).unwrap();
    std::fs::copy(here.path().join(".proofmark/counterexamples").join(&kept), here.path().join("kept.json")).unwrap();
    std::fs::rename(here.path().join(kept.replace(".json", ".itf.json")), here.path().join("kept.itf.json")).unwrap();
    (here, ["script.behaviour", "kept.json", "kept.itf.json", "trace.jsonl"].map(ToOwned::to_owned).into())
}

/// The forms in which editors and Windows save a text.
fn forms(text: &str) -> Vec<(&'static str, Vec<u8>)> {
    let utf_16 = |text: &str, bytes: fn(u16) -> [u8; 2]| -> Vec<u8> {
        format!("\u{feff}{text}").encode_utf16().flat_map(bytes).collect()
    };
    let windows = text.replace('\n', "\r\n");
    vec![
        ("a byte-order mark", format!("\u{feff}{text}").into()),
        ("Windows lines", windows.clone().into()),
        ("both", format!("\u{feff}{windows}").into()),
        ("UTF-16, little-endian", utf_16(&windows, u16::to_le_bytes)),
        ("UTF-16, big-endian", utf_16(text, u16::to_be_bytes)),
        ("blank lines at the end", format!("{text}\n \n\n").into()),
        ("spaces at the ends of lines", text.replace('\n', "  \n").into()),
        ("no end of the last line", text.trim_end().into()),
    ]
}

#[test]
fn a_file_means_the_same_in_every_form() {
    let (here, names) = samples();
    // How long it took differs.
    let timeless = |(code, out, told): (i32, String, String)| {
        let lines =
            out.lines().map(|line| line.rsplit_once(", ").filter(|_| line.contains(" run, ")).map_or(line, |l| l.0));
        (code, lines.collect::<Vec<_>>().join("\n"), told)
    };
    for name in names {
        let text = std::fs::read_to_string(here.path().join(&name)).unwrap();
        let expected = timeless(run(here.path(), &format!("replay {name}")));
        assert!([0, 12].contains(&expected.0) && expected.2.is_empty(), "{name}: {expected:?}");
        for (form, bytes) in forms(&text) {
            std::fs::write(here.path().join(&name), bytes).unwrap();
            assert_eq!(timeless(run(here.path(), &format!("replay {name}"))), expected, "{name} with {form}");
            if name == "trace.jsonl" {
                assert_eq!(run(here.path(), &format!("conform --trace {name}")).0, 0, "{name} with {form}");
            }
        }
        std::fs::write(here.path().join(&name), text.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>())
            .unwrap();
        let (code, _, told) = run(here.path(), &format!("replay {name}"));
        assert!(code == 2 && told.contains("UTF-16 without a byte-order mark; save it as UTF-8"), "{told}");
    }
}

#[test]
fn traces_of_other_programs_are_refused_with_what_to_do() {
    let here = tempfile::tempdir().unwrap();
    let etcd = "{\"tag\":\"trace\",\"event\":{\"name\":\"InitState\",\"nid\":\"1\",\"state\":{\"term\":1}}}\n";
    std::fs::write(here.path().join("etcd.ndjson"), etcd.repeat(3)).unwrap();
    std::fs::write(here.path().join("other.ndjson"), "{\"at\":1}\n{\"at\":2}\n").unwrap();
    for (arguments, says) in [
        ("conform raft --trace etcd.ndjson", "this is a trace of etcd's raft library"),
        ("conform voting --trace etcd.ndjson", "no code is linked to it"),
        ("conform --trace other.ndjson", "its fields are `at`; expected `trace`, `system` and `constants`"),
        ("replay other.ndjson", "{\"trace\":1,\"system\":\"two-phase-commit\",\"constants\":{"),
        ("conform voting", "no code is linked to it"),
        ("conform raft-rules", "`trace raft-rules FILE` checks a recorded trace against it"),
    ] {
        let (code, out, told) = run(here.path(), arguments);
        assert!(code == 2 && out.is_empty() && told.contains(says), "{arguments:?}: {told}");
    }
}

/// A trace of version 2 would be judged without the bug that it shows.
#[test]
fn recording_a_planted_bug_in_a_trace_without_states_gives_a_warning() {
    let here = tempfile::tempdir().unwrap();
    let record = "conform raft --mutant logs-not-compared --seed 1 --record run.jsonl";
    let (code, _, told) = run(here.path(), record);
    assert!(code == 0 && told.contains("are replayed on the code without the bug"), "{told}");
    assert!(here.path().join("run.jsonl").exists());
}

/// A command replaces a user's file only if it is an older output of the same kind.
#[test]
fn no_file_is_lost() {
    let (here, _) = samples();
    let at = |name: &str| here.path().join(name);
    let record = |file: &str| {
        run(here.path(), &format!("conform two-phase-commit --link trace-validation --seed 8 --record {file}"))
    };
    let (code, _, told) = record("script.behaviour");
    assert!(code == 2 && told.contains("script.behaviour exists and is not a trace; name another file"), "{told}");
    assert_eq!(std::fs::read_to_string(at("script.behaviour")).unwrap(), SCRIPT);
    assert_eq!(record("trace.jsonl").0, 0);

    // Pinned from ITF or as it is kept, it is the same file; another of that name is not replaced.
    for name in ["kept.itf.json", "kept.json"] {
        expect(here.path(), &format!("pin {name}"), 0);
        assert_eq!(std::fs::read(at("corpus/kept.json")).unwrap(), std::fs::read(at("kept.json")).unwrap(), "{name}");
    }
    let other =
        std::fs::read_to_string(at("kept.json")).unwrap().replace("\"bound\": \"ci\"", "\"bound\": \"textbook\"");
    std::fs::write(at("corpus/kept.json"), &other).unwrap();
    let (code, _, told) = run(here.path(), "pin kept.json");
    assert!(code == 2 && told.contains("exists and is another counterexample"), "{told}");
    assert_eq!(std::fs::read_to_string(at("corpus/kept.json")).unwrap(), other);
}

/// These files are below the limit of 64 MiB. An allocation beyond `ulimit -v` would abort the process.
#[cfg(target_os = "linux")]
#[test]
fn large_files_are_refused_with_the_name_of_the_limit() {
    let (here, _) = samples();
    let write = |name: &str, text: String| std::fs::write(here.path().join(name), text).unwrap();
    let objects = |count| format!("[{}0]", r#"{"a":0},"#.repeat(count));
    write("huge.json", format!(r#"{{"schema":1,"steps":[{{"state":{}}}]}}"#, objects(3_000_000)));
    write("large.json", format!(r#"{{"states":{}}}"#, objects(2_000_000)));
    write("line.jsonl", format!(r#"{{"node":"a","action":"RMPrepare","x":{}}}"#, objects(3_000_000)));
    write("long.behaviour", format!("model: consensus\n{}", "a\n".repeat(100_000)));
    write("test.toml", format!("a = [{}]", "0,".repeat(1_000_000)));

    for (arguments, limit) in [
        ("replay huge.json", "the limit is 3 GiB"),
        ("pin huge.json", "the limit is 3 GiB"),
        ("conform --trace huge.json", "the limit is 3 GiB"),
        ("replay large.json", "the memory limit of this process"),
        ("trace two-phase-commit line.jsonl", "line 1 has too many values"),
        ("replay long.behaviour", "the limit of 100000 lines"),
        ("faults test.toml", "the limit of 1 MiB"),
    ] {
        let mut command = Command::new("sh");
        command.args(["-c", r#"ulimit -v 2000000 && exec "$0" "$@""#, env!("CARGO_BIN_EXE_proofmark")]);
        let output = command.args(arguments.split(' ')).current_dir(here.path()).output().unwrap();
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.code() == Some(2) && error.contains(limit), "{arguments}: {}: {error}", output.status);
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(160))]

    /// A damaged trace is judged or refused, soon and with the line and the cause.
    #[test]
    fn a_damaged_trace_is_refused_with_its_line(
        is_raft in prop::bool::weighted(0.2),
        damage in prop::collection::vec((any::<prop::sample::Index>(), 0..5_u8, any::<u8>()), 1..6),
    ) {
        static SOUND: LazyLock<[(&str, String); 2]> = LazyLock::new(|| {
            let plan = proofmark_harness::links::Plan::default();
            let record = |name| proofmark::registry().find_system(name).unwrap().links.record(&plan, 5).unwrap();
            ["two-phase-commit", "raft"].map(|name| (name, record(name)))
        });
        let (name, text) = &SOUND[usize::from(is_raft)];
        let registry = proofmark::registry();
        let system = registry.find_system(name).unwrap();
        let mut text = text.clone().into_bytes();
        for (place, how, byte) in damage {
            if text.is_empty() {
                break;
            }
            let at = place.index(text.len());
            match how {
                0 => text[at] = byte,
                1 => drop(text.remove(at)),
                2 => text.insert(at, b"0123456789,:[]{}\"n\n"[usize::from(byte) % 19]),
                3 => drop(text.splice(at..at, b"[".repeat(usize::from(byte)))),
                _ => text.truncate(at.max(1)),
            }
        }
        let started = Instant::now();
        if let Err(error) = system.links.validate("damaged", &String::from_utf8_lossy(&text)) {
            let error = error.to_string();
            prop_assert!(error.contains(if is_raft { "damaged" } else { "damaged:" }), "{}", error);
        }
        prop_assert!(started.elapsed() < Duration::from_secs(10));
    }
}
