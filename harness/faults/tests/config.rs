//! The file of a test, and the errors for its mistakes.

use crate::fixtures::SET as FILE;
use proofmark_faults::Test;
use proofmark_faults::internal::KINDS;
use proofmark_scenario::{FaultKind, Rng};
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

fn parse(text: &str) -> Result<Test, String> {
    Test::parse(text, Path::new("set.toml"), &[]).map_err(|error| error.to_string())
}

#[test]
fn a_mistake_is_shown_with_its_line_and_its_cause() {
    for (old, new, cause) in [
        ("count = 1", "count = 0", "from 1 to 16"),
        ("count = 1", "count = ", "this is not TOML"),
        ("count = 1", "Count = 1", "did you mean `count`?"),
        ("count = 1", r#"names = ["a", "A"]"#, "has `A` twice"),
        ("count = 1", r#"names = ["../a"]"#, "cannot be a name"),
        ("count = 1", r#"names = ["client-0"]"#, "no node can be named"),
        ("count = 1", "names = []", "must have 1 to 16 names"),
        ("[fault.poison]", "[fault.kill]", "exists already"),
        ("[variables]", "trace = { model = 'raft', file = '{name}.jsonl' }\n[variables]", "must lie in {dir}"),
        ("[client]", "[clients]", "did you mean `client`?"),
        (r#"["touch", "{dir}/poison"]"#, r#""touch poison""#, "needs a list of commands"),
        ("{dir}/poison", "{directory}/poison", "did you mean `dir`?"),
        ("{dir}/poison", "{port.peer}", "needs its name in [nodes]"),
        ("{dir}/poison", "{client}", "no placeholder is named `client`"),
        (r#""conf/name" ="#, r#""../name" ="#, "must lie in the node's directory"),
        (r#""conf/name" ="#, "a.conf =", "in quotes"),
        (r#""100ms""#, "100", "with its unit"),
        (r#"name = "set""#, r#"name = "registers""#, "did you mean `register`?"),
        (r#"timeout = "100ms""#, r#"kinds = ["partitions"]"#, "did you mean `partition`?"),
        (r#"timeout = "100ms""#, r#"plan = "missing.json""#, "cannot read"),
        (r#"timeout = "100ms""#, r#"kinds = ["upgrade"]"#, "no node has a command `upgrade`"),
        (r#"timeout = "100ms""#, r#"kinds = ["corruption"]"#, "use at least three nodes"),
        (r#"timeout = "100ms""#, r#"kinds = ["torn-write"]"#, "torn only in a crash"),
        (r#"timeout = "100ms""#, r#"durability = "ext3""#, "did you mean `ext4`?"),
        (r#"timeout = "100ms""#, r#"kinds = ["discarding-sync"]"#, r#"add "failing-disk""#),
        (r#"timeout = "100ms""#, r#"kinds = "kill""#, r#"or "all""#),
        (r#"timeout = "100ms""#, r#"steps = [" "]"#, "cannot be empty"),
        (r#"quiet = "{quiet}""#, r#"progress = "50ms""#, "between 100ms and a day"),
        ("count = 1", "stop = 'KILL'\ncount = 1", "write one of TERM"),
        ("[workload]", "[observers]\ncommand = ['true']\n[workload]", "does not know its node"),
        ("[workload]", "[observers]\ncount = 63\n[workload]", "at most 64 clients"),
        (r#"flaw = "none""#, r#"port = "none""#, "exists already"),
    ] {
        let line = FILE[..FILE.find(old).unwrap()].matches('\n').count() + 1;
        let error = parse(&FILE.replacen(old, new, 1)).unwrap_err();
        assert!(error.contains(cause) && error.contains(&format!("set.toml:{line}:")), "{new}: {error}");
    }
    let error = Test::parse(FILE, Path::new("set.toml"), &[("flow".into(), String::new())]).unwrap_err();
    assert!(error.to_string().contains("did you mean `flaw`?"), "{error}");
}

#[test]
fn a_file_above_the_limit_is_refused_before_it_is_parsed() {
    let padded = |length: usize| format!("{FILE}{}", "#".repeat(length - FILE.len()));
    assert!(parse(&padded(1 << 20)).is_ok());
    let error = parse(&padded((1 << 20) + 1)).map(drop).unwrap_err();
    assert!(error.contains("set.toml is larger than the limit of 1 MiB"), "{error}");
}

#[test]
fn placeholders_that_would_fill_the_memory_are_refused() {
    let file = |table: &str, line: &str| {
        let rest = "[client]\ncommand = ['true']\n[workload]\nname = 'set'";
        format!("[nodes]\ncount = 2\nstart = ['true']\n{line}\n{rest}\n[{table}]\nv = '{}'", "x".repeat(100_000))
    };
    let repeated = "{v}".repeat(200);
    for (table, line, key) in [
        ("variables", format!("env.A = '{repeated}'"), "`A`"),
        ("lists", format!("files.a = '{repeated}'"), "`a`"),
        ("variables", format!("startup = '{repeated}'"), "`startup`"),
        ("variables", format!("setup = [{}]", "'{v}',".repeat(200)), "`setup`"),
        ("lists", format!("setup = [{}]", "'{v...}',".repeat(100)), "`setup`"),
    ] {
        let error = parse(&file(table, &line)).map(drop).unwrap_err();
        assert!(["set.toml:4:", key, "`{v}`", "16 MiB"].iter().all(|part| error.contains(part)), "{error}");
    }
    assert!(parse(&file("variables", &format!("files.a = '{}'", "{v}".repeat(100)))).is_ok());
}

#[test]
fn a_workload_takes_numbers_and_a_list_of_anomalies() {
    let with = |lines: &str| {
        let table = FILE.find("[workload]").unwrap();
        let next = table + FILE[table..].find("\n\n").unwrap();
        parse(&format!("{}[workload]\nname = 'list-append'\n{lines}{}", &FILE[..table], &FILE[next..]))
    };
    with("min_steps = 6\nmax_steps = 8\naccept = ['G2-item', 'G-single']").unwrap();
    for (line, cause) in [("keys = 0", "from 1 to 1000"), ("keys = [1]", "a list"), ("accept = ['G0', 'G9']", "`G9`")] {
        let error = with(line).unwrap_err();
        assert!(error.contains(cause), "{line}: {error}");
    }
}

#[test]
fn graceful_stops_and_upgrades_must_be_asked_for() {
    let has = |text: &str| {
        let faults = parse(text).unwrap().plan(1).faults;
        [FaultKind::GracefulStop, FaultKind::Upgrade].map(|kind| faults.iter().any(|fault| fault.kind == kind))
    };
    let with = |file: &str, table: &str, line: &str| file.replace(table, &format!("{table}\n{line}"));
    let upgradable = with(FILE, "[nodes]", "upgrade = ['true']");
    assert_eq!(has(FILE), [false, false]);
    assert_eq!(has(&FILE.replace("[fault.poison]", "[fault.upgrade]")), [false, false]);
    assert_eq!(has(&with(FILE, "[nodes]", "stop = 'SigInt'")), [true, false]);
    assert_eq!(has(&with(FILE, "[faults]", "kinds = 'all'")), [true, false]);
    assert_eq!(has(&upgradable), [false, true]);
    assert_eq!(has(&with(&upgradable, "[faults]", "kinds = ['all']")), [true, true]);
    assert_eq!(has(&with(&upgradable, "[faults]", "kinds = ['kill']")), [false, false]);
}

#[test]
fn of_the_faults_of_disks_and_clocks_only_the_crash_is_a_default() {
    let has = |text: &str| {
        let faults = parse(text).unwrap().plan(1).faults;
        let kinds = [FaultKind::Crash, FaultKind::WallClockJump, FaultKind::Corruption];
        kinds.map(|kind| faults.iter().any(|fault| fault.kind == kind))
    };
    let all = FILE.replace("[faults]", "[faults]\nkinds = 'all'");
    assert_eq!(has(FILE), [true, false, false]);
    assert_eq!(has(&FILE.replace("[faults]", "[faults]\nkinds = ['kill']")), [false; 3]);
    assert_eq!(has(&all), [true, true, false]);
    assert_eq!(has(&all.replace("count = 1", "count = 3")), [true; 3]);
}

#[test]
fn other_encodings_and_line_endings_give_the_same_test() {
    let directory = tempfile::tempdir().unwrap();
    let read = |bytes: Vec<u8>| {
        fs::write(directory.path().join("set.toml"), bytes).unwrap();
        Test::read(&directory.path().join("set.toml"), &[]).map(|test| format!("{test:?}"))
    };
    let (plain, windows) = (read(FILE.into()).unwrap(), format!("\u{feff}{}", FILE.replace('\n', "\r\n")));
    assert_eq!(read(windows.encode_utf16().flat_map(u16::to_le_bytes).collect()).unwrap(), plain);
    assert_eq!(read(windows.into()).unwrap(), plain);
    let error = read([b"# caf\xe9\n", FILE.as_bytes()].concat()).unwrap_err();
    assert!(error.to_string().contains("UTF-8"), "{error}");
}

#[test]
fn a_damaged_file_is_refused_with_a_line_or_has_a_plan() {
    let alphabet: Vec<_> = FILE.chars().chain("é\0\t'\\".chars()).collect();
    for seed in 0..1_000 {
        let (mut rng, mut text) = (Rng::of(seed, &[]), FILE.chars().collect::<Vec<_>>());
        for _ in 0..=rng.below(2) {
            let at = rng.below(text.len() as u64 - 2) as usize;
            text.splice(at..at + rng.below(3) as usize, rng.pick(&alphabet).copied());
        }
        match parse(&String::from_iter(text)) {
            Ok(parsed) => assert!(!parsed.plan(seed).faults.is_empty()),
            Err(error) => assert!(error.contains("set.toml:"), "{error}"),
        }
    }
}

#[test]
fn the_complete_files_of_the_manual_are_accepted() {
    for page in [include_str!("../../../docs/reference/faults.md"), include_str!("../../../docs/how-to/faults.md")] {
        let text = page.split("```toml\n").nth(1).unwrap().split("```").next().unwrap();
        assert!(!parse(text).unwrap().plan(1).faults.is_empty());
    }
}

#[test]
fn the_manual_lists_each_kind_of_gap_with_its_verdict() {
    let (_, section) = include_str!("../../../docs/reference/verdicts.md").split_once("## Gaps").unwrap();
    let rows = section.lines().take_while(|line| !line.starts_with("## ")).filter(|line| line.starts_with("| `"));
    let rows: Vec<Vec<_>> =
        rows.map(|row| row.split('|').map(|cell| cell.trim_matches([' ', '`', '*'])).collect()).collect();
    let own = rows.iter().filter(|cells| cells[2].contains("faults"));
    let listed: BTreeSet<_> = own.map(|cells| (cells[1].split(':').next().unwrap(), cells[3])).collect();
    assert_eq!(listed, KINDS.iter().map(|kind| (kind.name, kind.verdict.name())).collect());
}
