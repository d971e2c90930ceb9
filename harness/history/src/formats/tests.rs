use crate::RecordedHistory;
use std::path::Path;

const EDN: &str = "[#jepsen.history.Op{:process 0, :type :invoke, :f :cas, :value [1 \"é\"]} ; a comment
{:process :nemesis, :type :info, :f :start, :value #{:n1}}
{:process 0, :type :ok, :f :cas, :value [1 \"é\"]}]";

#[test]
fn all_formats_give_the_same_history() {
    let json = r#"{"process":0,"type":"invoke","f":"cas","value":[1,"é"]}
        {"process":"nemesis","type":"info","f":"start"}
        {"Process":0,"Type":"OK","F":"cas","Value":[1,"é"]}"#;
    let log = "INFO x - 0\t:invoke\t:cas\t[1 \"é\"]\r\n:nemesis :info :start cut {\r0 :ok :cas [1 \"é\"]\n\n";
    for text in [EDN, json, log] {
        let history = RecordedHistory::parse(text).unwrap();
        assert_eq!((history.operations().len(), history.faults().len()), (1, 1));
        assert_eq!(format!("{}: {}", history.label(0), history.operations()[0]), "line 3: cas [1 \"é\"]");
    }
}

#[test]
fn damaged_text_is_refused() {
    for (end, _) in EDN.char_indices().skip(1) {
        assert!(RecordedHistory::parse(&EDN[..end]).is_err(), "{end}");
    }
    let error = |text: &str| RecordedHistory::parse(text).unwrap_err().to_string();
    assert!(error(&"[".repeat(100_000)).contains("nested deeper"));
    assert_eq!(error("\n{:process 1 :type :ok}"), "line 2: process 1 completes an operation without invoking it");
}

/// Reads other people's histories from `../shared/histories`, beside the repository.
#[test]
fn public_histories_are_read() {
    let shared = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../shared/histories");
    if !shared.exists() {
        return eprintln!("skipped: {} is absent", shared.display());
    }
    let mut errors = Vec::new();
    for folder in ["elle-cli", "knossos", "porcupine"].map(|name| shared.join(name)) {
        for row in std::fs::read_to_string(folder.join("expected.tsv")).unwrap().lines().skip(1) {
            let file = folder.join(row.split('\t').next().unwrap());
            let read = RecordedHistory::parse(&std::fs::read_to_string(&file).unwrap());
            errors.extend(read.err().map(|error| format!("{}: {error}", file.display())));
        }
    }
    assert!(errors.is_empty(), "{errors:#?}");
}
