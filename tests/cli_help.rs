//! `help`, and the options that each command lists.

#[test]
fn help_prints_the_same_as_the_option() {
    for command in ["", "check", "replay", "serve", "kv", "kv put", "kv member add", "ring", "ring show"] {
        let expected = run(&format!("{command} --help"));
        assert_eq!(expected.0, 0, "{command}");
        assert_eq!(run(&format!("help {command}")), expected, "{command}");
    }
    assert_eq!(run("kv help put"), run("kv put --help"));
    assert_eq!(run("ring help show"), run("ring show --help"));
    assert!(run("help").1.contains("\n  help "));
    assert_eq!(run("help kv nothing").0, 2);
    assert_eq!(run("help -- list --").0, 2);
}

#[test]
fn a_command_lists_the_output_options_that_it_accepts() {
    let completions = run("completions fish").1;
    let manual = run("man").1;
    // Each command that accepts an option ends at a wrong name or a missing file.
    for arguments in [
        "verify nothing",
        "list nothing",
        "check nothing",
        "conform nothing",
        "trace nothing missing",
        "history register missing",
        #[cfg(unix)]
        "faults missing",
        "mutants nothing",
        "replay missing",
        "pin missing",
        "explore nothing",
        "bench --list",
        "completions bash",
        "man",
    ] {
        let command = arguments.split(' ').next().unwrap();
        let help = run(&format!("help {command}")).1;
        let section = manual.split(&format!(".SH PROOFMARK {}\n", command.to_uppercase())).nth(1).unwrap();
        let section = section.split(".SH PROOFMARK ").next().unwrap();
        let offers: Vec<_> =
            completions.lines().filter(|line| line.contains(&format!("subcommand {command}\""))).collect();

        for (option, value) in [("report", "report"), ("junit", "results.xml"), ("itf", "traces"), ("github", "")] {
            let is_accepted = !run(&format!("{arguments} --{option} {value}")).1.contains("does not take");
            let is_listed = [
                help.lines().any(|line| line.trim_start().starts_with(&format!("--{option}"))),
                section.contains(&format!("\\fB\\-\\-{option}\\fR")),
                offers.iter().any(|line| line.contains(&format!(" -l {option} "))),
            ];
            assert_eq!(is_listed, [is_accepted; 3], "{command} --{option}");
        }
    }
}

/// Runs the program in an empty directory. Returns its exit code, and both its outputs.
fn run(arguments: &str) -> (i32, String) {
    let (code, out, err) = crate::program::run(tempfile::tempdir().unwrap().path(), arguments);
    (code, out + &err)
}
