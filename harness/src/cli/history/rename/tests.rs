use super::super::{History, check};
use super::*;
use crate::cli::args::{Cli, Command};
use clap::Parser;
use proofmark_conform::history::{CheckResult, Limits, Validity};
use std::sync::atomic::AtomicBool;

const INSERT: &str = "0 :invoke :insert 8\n0 :ok :insert 8\n1 :invoke :read nil\n1 :ok :read [8]\n";

fn parsed(arguments: &str) -> Option<History> {
    match Cli::try_parse_from(format!("toy history {arguments} -").split_whitespace()).ok()?.command {
        Some(Command::History(args)) => Some(args),
        other => panic!("{other:?}"),
    }
}

fn checked(arguments: &str, text: &str) -> Result<(RecordedHistory, CheckResult), String> {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, text).unwrap();
    check(&parsed(arguments).unwrap(), file.path(), "file", &Limits::default(), &AtomicBool::default())
}

#[test]
fn a_renamed_function_is_checked_and_an_absent_one_gets_a_note() {
    let arguments = "set-full --rename :Insert=add --rename poll=read";
    let (history, result) = checked(arguments, INSERT).unwrap();
    assert_eq!(result.validity(), Validity::Valid);
    assert_eq!(history.notes(), ["No operation has the function `poll`, so none was renamed to `read`."]);
    assert_eq!(parsed(arguments).unwrap().options(), ["--rename insert=add", "--rename poll=read"]);
}

#[test]
fn only_the_refusal_of_a_function_points_to_the_option() {
    for model in ["register", "queue", "bank", "unique-ids"] {
        let error = checked(model, INSERT).unwrap_err();
        assert!(error.ends_with("use --rename OLD=NEW"), "{error}");
    }
    let error = checked("cas-register --rename insert=cas", INSERT).unwrap_err();
    assert!(error.ends_with("its value must be [old new]"), "{error}");
}

#[test]
fn keys_in_values_are_recognised_by_the_new_names() {
    let text = "0 :invoke :set [x 1]\n0 :ok :set [x 1]\n0 :invoke :get [y nil]\n0 :ok :get [y nil]\n";
    let arguments = "register --rename set=write --rename get=read";
    assert!(checked(arguments, text).unwrap_err().ends_with("add --independent"));
    assert_eq!(
        checked(&format!("{arguments} --independent --accept unseen-updates"), text).unwrap().1.validity(),
        Validity::Valid
    );
}

#[test]
fn malformed_and_contradicting_options_are_refused() {
    for option in ["a", "a=", "=b", ":=b", "a=b,c=d"] {
        assert!(parsed(&format!("register --rename {option}")).is_none(), "{option}");
    }
    for (second, is_allowed) in [("A=c", false), ("a=b", true), ("c=b", true)] {
        let args = parsed(&format!("register --rename a=b --rename {second}")).unwrap();
        assert_eq!(refuse_repeated(&args.rename).is_ok(), is_allowed, "{second}");
    }
}
