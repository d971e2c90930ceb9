//! The `JUnit` files of the commands, as CI systems read them.

use std::fs;

#[test]
fn each_element_has_only_the_attributes_that_jenkins_allows() {
    for (arguments, code) in [
        ("verify two-phase-commit --profile quick --mutant number-wraps", 0),
        ("check two-phase-commit --mutant commit-on-majority --fail-fast", 12),
        ("check voting --max-states 10", 20),
        ("history register valid.log stale.log", 12),
    ] {
        let xml = run(arguments, code).xml;
        // Text has no `<`, and the value of an attribute has no `"` and no `>`.
        for tag in xml.split('<').filter(|tag| tag.starts_with(char::is_alphabetic)) {
            let tag = tag.split_once('>').unwrap().0;
            let (element, rest) = tag.split_once(' ').unwrap_or((tag, ""));
            let attributes: Vec<_> =
                rest.split('"').step_by(2).filter_map(|name| name.trim().strip_suffix('=')).collect();
            let allowed: &[&str] = match element {
                "testsuites" => &["name", "tests", "failures", "errors", "time"],
                "testsuite" => &["name", "tests", "failures", "errors", "skipped", "time", "file"],
                "testcase" => &["name", "classname", "time"],
                "failure" | "skipped" => &["type", "message"],
                "property" => &["name", "value"],
                "properties" | "system-out" => &[],
                _ => panic!("{arguments}: unknown element <{tag}>"),
            };
            assert!(attributes.iter().all(|name| allowed.contains(name)), "{arguments}: <{tag}>");
            assert_eq!(attributes.contains(&"time"), allowed.contains(&"time"), "{arguments}: <{tag}>");
        }
    }
}

#[test]
fn a_suite_names_its_file() {
    let xml = run("check two-phase-commit --mutant commit-on-majority", 12).xml;
    assert!(xml.contains(r#" file="models/two-phase-commit/src/lib.rs""#), "{xml}");
    assert!(xml.contains("\nStated in: models/two-phase-commit/src/lib.rs"), "{xml}");

    let xml = run("history register valid.log stale.log", 12).xml;
    assert!(xml.contains(r#" file="valid.log""#) && xml.contains(r#" file="stale.log""#), "{xml}");
}

#[test]
fn with_fail_fast_only_violations_are_failures() {
    for method in ["", "--depth-first", "--simulate", "--engine stateright"] {
        let Reports { xml, output } =
            run(&format!("check two-phase-commit --mutant commit-on-majority --fail-fast {method}"), 12);
        let violations = xml.matches(r#"type="violated""#).count();
        assert!(violations > 0 && xml.contains("<skipped"), "{method}: {xml}");
        assert_eq!(xml.matches("<failure").count(), violations, "{method}: {xml}");
        assert_eq!(output.matches("::error ").count(), violations, "{method}: {output}");
    }

    // A search that ends at a limit has not done what was asked.
    let Reports { xml, output } = run("check voting --max-states 10 --fail-fast", 20);
    assert!(xml.contains(r#"type="incomplete""#) && !xml.contains("<skipped"), "{xml}");
    assert!(output.contains("::error title=incomplete"), "{output}");
}

/// The `JUnit` file of a run, and its standard output with GitHub's annotations.
struct Reports {
    xml: String,
    output: String,
}

/// Runs the program in a directory with two histories, and checks its exit code.
fn run(arguments: &str, code: i32) -> Reports {
    const WRITE: &str = "0 :invoke :write 1\n0 :ok :write 1\n";
    let here = tempfile::tempdir().unwrap();
    fs::write(here.path().join("valid.log"), format!("{WRITE}1 :invoke :read nil\n1 :ok :read 1\n")).unwrap();
    fs::write(here.path().join("stale.log"), format!("{WRITE}1 :invoke :read nil\n1 :ok :read nil\n")).unwrap();

    let (found, output, err) =
        crate::program::run(here.path(), &format!("{arguments} --junit results.xml --github --quiet"));
    assert_eq!(found, code, "{arguments}: {output}{err}");
    let xml = fs::read_to_string(here.path().join("results.xml")).unwrap();
    Reports { xml, output }
}
