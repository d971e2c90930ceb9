use super::super::args::{Cli, Command};
use super::*;
use clap::Parser;
use proofmark_registry::Registry;
use std::ffi::OsString;
use std::fs;
use tempfile::TempDir;

const WRITE: &str = "0 :invoke :write 1\n0 :ok :write 1\n";
const READ: &str = "0 :invoke :write 1\n0 :ok :write 1\n0 :invoke :read nil\n0 :ok :read 1\n";
const CONCATENATED: &str = "{:process 0, :type :invoke, :f :read, :time 900} {:process 0, :type :ok, :time 910}
    {:process 1, :type :invoke, :f :write, :value 1, :time 100} {:process 1, :type :ok, :value 1, :time 110}";
const STALE: &str = "0 :invoke :write 1\n0 :ok :write 1\n1 :invoke :read nil\n1 :ok :read nil\n";
const WRITE_SKEW: &str = include_str!("samples/write-skew.edn");

/// Runs `history` on a file for each text, with a report in the returned directory.
fn run_on(arguments: &str, texts: &[&[u8]]) -> (u8, TempDir) {
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name);
    let mut words: Vec<OsString> = format!("toy history {arguments} --quiet").split(' ').map(Into::into).collect();
    words.extend(["--report".into(), path("").into(), "--junit".into(), path("junit.xml").into()]);
    for (index, text) in texts.iter().enumerate() {
        let file = path(&format!("{index}/<h>.txt"));
        write_atomically(&file, text).unwrap();
        words.push(file.into());
    }
    (super::super::run(&Registry::new().into(), &super::super::Added::default(), &words), directory)
}

#[test]
fn verdicts_and_options_decide_the_exit_code() {
    let overdrawn = "0 :invoke :read nil\n0 :ok :read {0 -1, 1 5}";
    let stale_set =
        "0 :invoke :add 1\n0 :ok :add 1\n0 :invoke :read nil\n0 :ok :read []\n0 :invoke :read nil\n0 :ok :read [1]";
    let failed_cas = format!("{READ}0 :invoke :cas [1 2]\n0 :fail :cas [1 2]");
    let two_keys = "0 :invoke :write [x 1]\n0 :ok :write [x 1]\n0 :invoke :read [y nil]\n0 :ok :read [y nil]";
    let cut_off_write = "0 :invoke :txn [[:r 1 nil]]\n0 :ok :txn [[:r 1 [2]]]\n1 :invoke :txn [[:append 1";
    let missed_write =
        "0 :invoke :txn [[:w 1 2]]\n0 :ok :txn [[:w 1 2]]\n1 :invoke :txn [[:r 1]]\n1 :ok :txn [[:r 1]]\n";
    let half_seen = "0 :invoke :txn [[:w 1 3] [:w 2 4]]\n0 :ok :txn [[:w 1 3] [:w 2 4]]\n\
        1 :invoke :txn [[:r 1] [:r 2]]\n1 :ok :txn [[:r 1 3] [:r 2 nil]]\n";
    let from_zero = half_seen.replace("[:r 2 nil]", "[:r 3 0]").replace("[:r 2]", "[:r 3]");
    let partial_add = "0 :invoke :add 10\n1 :invoke :read nil\n1 :ok :read 7\n0 :ok :add 10\n";
    for (arguments, text, expected) in [
        ("Register", READ, exit::OK),
        ("register", WRITE, exit::INCOMPLETE),
        ("register", "[]", exit::INCOMPLETE),
        ("register", CONCATENATED, exit::USAGE),
        ("register --order-by time", CONCATENATED, exit::SAFETY),
        ("register --order-by line --accept unseen-updates", CONCATENATED, exit::OK),
        ("register", STALE, exit::SAFETY),
        ("register --nil-reads-anything", &format!("{STALE}{READ}"), exit::OK),
        (
            "register --initial -3 --accept unseen-updates",
            &format!("0 :invoke :read nil\n0 :ok :read -3\n{WRITE}"),
            exit::OK,
        ),
        ("register", two_keys, exit::USAGE),
        ("register --independent --threads 2 --accept unseen-updates", two_keys, exit::OK),
        ("cas-register", &failed_cas, exit::OK),
        ("cas-register --failed-cas-compares", &failed_cas, exit::SAFETY),
        ("list-append", WRITE_SKEW, exit::SAFETY),
        ("list-append --consistency snapshot-isolation --accept unseen-updates", WRITE_SKEW, exit::OK),
        ("list-append --consistency strong-snapshot-isolation --accept unseen-updates", WRITE_SKEW, exit::OK),
        ("list-append --consistency Strong-Serializable", WRITE_SKEW, exit::SAFETY),
        ("list-append --consistency strong-serialisable", WRITE_SKEW, exit::USAGE),
        ("list-append --accept lost-update,G2-item --accept unseen-updates", WRITE_SKEW, exit::OK),
        ("list-append --accept lost-update", WRITE_SKEW, exit::SAFETY),
        ("list-append --accept skew", WRITE_SKEW, exit::USAGE),
        ("rw-register --consistency serializable --accept unseen-updates", missed_write, exit::OK),
        ("rw-register --consistency serializable --linearizable-keys", missed_write, exit::SAFETY),
        ("rw-register --consistency read-committed", half_seen, exit::OK),
        ("rw-register --consistency monotonic-atomic-view", half_seen, exit::SAFETY),
        ("rw-register", &from_zero, exit::SAFETY),
        ("rw-register --initial 0", &from_zero, exit::OK),
        ("list-append --initial 0", WRITE_SKEW, exit::USAGE),
        ("counter", partial_add, exit::OK),
        ("counter --linearizable", partial_add, exit::SAFETY),
        ("bank", overdrawn, exit::SAFETY),
        ("bank --negative-balances --accept no-transfers,unchecked-total", overdrawn, exit::OK),
        ("bank --negative-balances --total 5", overdrawn, exit::SAFETY),
        ("set-full", stale_set, exit::OK),
        ("set-full --linearizable", stale_set, exit::SAFETY),
        ("set-full", stale_set.trim_end_matches(']'), exit::INCOMPLETE),
        ("register", "\n", exit::INCOMPLETE),
        ("register", "process,f,value,call,return\n", exit::INCOMPLETE),
        ("register", &format!("{WRITE}0 :invoke :write [1"), exit::INCOMPLETE),
        ("register", &format!("{STALE}0 :invoke :write [1"), exit::SAFETY),
        ("register", &format!("{WRITE}0 :invoke :read nil\n0 :o"), exit::INCOMPLETE),
        ("list-append", cut_off_write, exit::SAFETY),
        ("list-append --consistency serializable", cut_off_write, exit::INCOMPLETE),
        ("register --timeout 1ns", WRITE, exit::INCOMPLETE),
        ("register --memory 1MiB", WRITE, exit::INCOMPLETE),
        ("register --accept lost-update", READ, exit::USAGE),
        ("register --accept unread-counter", READ, exit::OK),
        ("mutex", WRITE, exit::USAGE),
        ("register", "a shopping list", exit::USAGE),
        ("register --consistency serializable", WRITE, exit::USAGE),
        ("register --itf unused", WRITE, exit::USAGE),
        ("register --page unused.html -", WRITE, exit::USAGE),
        ("registre", WRITE, exit::USAGE),
    ] {
        assert_eq!(run_on(arguments, &[text.as_bytes()]).0, expected, "{arguments}: {text}");
    }
}

#[test]
fn reports_have_each_history_and_each_file_that_was_refused() {
    let utf16: Vec<u8> = format!("\u{feff}{STALE}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let (code, directory) = run_on("register --initial 7", &[READ.as_bytes(), b"{:type :what}", &utf16]);
    assert_eq!(code, exit::USAGE);
    let read = |name: &str| fs::read_to_string(directory.path().join(name)).unwrap();
    let (index, junit) = (read("index.html"), read("junit.xml"));
    assert!(junit.contains(r#"tests="3""#) && junit.contains(r#"failures="2""#), "{junit}");
    assert!(index.contains("line 4") && index.contains("`type` must be") && !index.contains("<h>"), "{index}");
    assert!(index.contains("1 refused") && junit.contains(r#"type="refused""#), "{junit}");
    assert!(read("-h-.html").contains("as register --initial 7"));
    for (page, verdict) in [("-h-.html", "valid"), ("-h-.2.html", "violated")] {
        assert!(index.contains(&format!(r#"href="{page}""#)), "{index}");
        assert!(read(page).contains(&format!(r#""verdict":"{verdict}""#)), "{page}");
    }
}

#[test]
fn junit_has_the_accepted_gaps_of_a_valid_history() {
    let (code, directory) = run_on("counter --accept unread-counter", &[b"0 :invoke :add 1\n0 :ok :add 1\n"]);
    let junit = fs::read_to_string(directory.path().join("junit.xml")).unwrap();
    assert!(code == exit::OK && junit.contains("<system-out>Accepted: the history has no `read`"), "{junit}");
}

#[test]
fn an_output_replaces_only_an_earlier_report() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("file");
    for (content, is_replaced) in [(WRITE.as_bytes(), false), (b"\x1f\x8b", false), (b"", true), (b"<?xml", true)] {
        fs::write(&file, content).unwrap();
        assert_eq!(refuse_replacing("--junit", Some(&file)).is_ok(), is_replaced, "{content:?}");
    }
    assert!(refuse_replacing("--page", Some(directory.path())).is_err());

    let history = directory.path().join("index.html");
    fs::write(&history, WRITE).unwrap();
    let words = [
        "toy".into(),
        "history".into(),
        "register".into(),
        (&history).into(),
        "--report".into(),
        directory.path().into(),
    ];
    assert_eq!(super::super::run(&Registry::new().into(), &super::super::Added::default(), &words), exit::USAGE);
    assert_eq!(fs::read_to_string(history).unwrap(), WRITE);
}

#[cfg(unix)]
#[test]
fn the_time_limit_applies_to_a_pipe_that_blocks() {
    use std::os::fd::AsRawFd;
    let (pipe, _writer) = std::io::pipe().unwrap();
    let file = format!("/dev/fd/{}", pipe.as_raw_fd());
    assert_eq!(run_on(&format!("register --timeout 100ms {file}"), &[]).0, exit::INCOMPLETE);
}

fn parsed(arguments: &str) -> History {
    match Cli::parse_from(format!("toy history {arguments} -").split_whitespace()).command {
        Some(Command::History(args)) => args,
        other => panic!("{other:?}"),
    }
}

fn checked(args: &History, file: &Path) -> (RecordedHistory, CheckResult) {
    let limits = Limits::default().with_timeout(Duration::from_mins(1));
    check(args, file, &file.display().to_string(), &limits, &AtomicBool::default()).unwrap()
}

#[test]
fn other_levels_of_a_large_history_must_be_asked_for() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("history.txt");
    let levels = |reads, option| {
        let steps = format!("[[:w 1 2] {}]", "[:r 1 2]".repeat(reads));
        fs::write(&file, format!("0 :invoke :txn {steps}\n0 :ok :txn {steps}\n")).unwrap();
        let (_, result) = checked(&parsed(&format!("rw-register --consistency read-atomic {option}")), &file);
        result.describe_levels().unwrap()
    };
    assert_eq!(levels(10, ""), "The history satisfies strict-serializable.");
    assert_eq!(levels(20_000, "--all-levels"), levels(10, ""));
    assert_eq!(
        levels(20_000, ""),
        "The history satisfies read-atomic. To try the other levels too, add `--all-levels`."
    );
}

#[test]
fn json_and_github_locate_an_anomaly() {
    let args = parsed("list-append --consistency serializable");
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/cli/history/samples/write-skew.edn");
    let (history, result) = checked(&args, &file);
    let summary = CheckedHistory::new("skew.edn", &args.model.title(&args.rules), &history, &result);
    let json = json_of(&args, &summary, &history, &result, None);
    assert_eq!([&json["verdict"], &json["consistency"]], ["violated", "serializable"]);
    let anomaly = &json["anomalies"][0];
    assert_eq!([&anomaly["name"], &anomaly["cycle"][1]["kind"]], ["G2-item", "rw"]);
    assert_eq!(anomaly["operations"][1]["completion_line"], 4);

    let registry = Registry::new().into();
    let run = Session::new(&registry, Cli::parse_from(["toy"]).global, "toy", String::new()).run();
    let annotations = HistoryReport::new(run, vec![summary]).annotations();
    assert!(annotations.starts_with("::error file=skew.edn,line=4,title=violated"), "{annotations}");
}

/// The histories of Porcupine, Knossos and elle-cli are not ours, so they are not in the repository.
#[test]
fn public_histories_get_their_expected_verdicts() {
    let Some(root) = proofmark_test_support::public_data("histories") else { return };
    let mut count = 0;
    for tool in ["porcupine", "knossos", "elle-cli"] {
        for row in fs::read_to_string(root.join(tool).join("expected.tsv")).unwrap().lines().skip(1) {
            let [file, model, ref level @ .., valid] = row.split('\t').collect::<Vec<_>>()[..] else { panic!("{row}") };
            let options = match (tool, model, level) {
                ("porcupine", "cas-register", _) => "--failed-cas-compares".to_owned(),
                (_, "cas-register" | "multi-register", _) => "--initial 0 --nil-reads-anything".to_owned(),
                (_, _, [level]) if !level.is_empty() => format!("--consistency {level}"),
                _ => String::new(),
            };
            let check = |accepted: &str| {
                checked(&parsed(&format!("{model} {options} {accepted}")), &root.join(tool).join(file)).1
            };
            let gaps = gaps_of_public_history(file);
            let result = check(&gaps.map_or_default(|gaps| format!("--accept {gaps}")));
            assert!(gaps.is_none() || check("").validity() == Validity::Undecided, "{tool}/{file} has no gap");
            let expected = if valid == "true" { Validity::Valid } else { Validity::Violated };
            assert_eq!(result.validity(), expected, "{tool}/{file}: {result:?}");
            let is_reduced = result.anomalies.iter().all(|anomaly| anomaly.operations.len() < 10);
            assert!(is_reduced || model != "mutex", "{tool}/{file}: {result:?}");
            count += 1;
        }
    }
    assert!(count > 240, "{count}");
}

/// Returns the gaps of a public history that its own project counts as valid.
fn gaps_of_public_history(file: &str) -> Option<&'static str> {
    match file {
        "jepsen/counter.edn" | "jepsen/counter.json" => Some("unread-counter"),
        "jepsen/bank-neg.edn" => Some("no-transfers,unchecked-total"),
        _ if file.contains("good/mongodb-v0-ack-rollback-") => Some("few-successes"),
        _ => None,
    }
}
