//! Tests of the scripts in `.ci`, and that the workflows name all jobs and models.

use std::fs;
use std::path::Path;
use std::process::Command;

fn read(path: &str) -> String {
    fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(path)).unwrap()
}

#[test]
fn the_workflows_run_every_job() {
    for (script, workflow) in [(".ci/run", ".github/workflows/ci.yml"), (".ci/deep", ".github/workflows/deep.yml")] {
        let (script, workflow) = (read(script), read(workflow));
        let jobs: Vec<_> = script.lines().filter_map(|line| line.strip_prefix("job_")?.strip_suffix("() {")).collect();
        let (_, matrix) = workflow.split_once("matrix:").unwrap();
        let (matrix, _) = matrix.split_once("steps:").unwrap();
        let named: Vec<_> = matrix.split([' ', '\n', ',', '[', ']']).collect();
        assert!(jobs.len() >= 5 && jobs.iter().all(|job| named.contains(job)), "{jobs:?} are not all in {matrix}");
    }
}

#[test]
fn the_scheduled_workflow_checks_the_deep_bounds_of_everything() {
    let workflow = read(".github/workflows/deep.yml");
    let jobs = workflow.lines().filter_map(|line| line.trim().strip_prefix("- bounds "));
    let named: Vec<_> = jobs.flat_map(str::split_whitespace).collect();
    for row in proofmark::registry().models_and_clusters() {
        assert!(named.contains(&row.target.0), "deep.yml has no job for {}", row.target.0);
    }
}

#[test]
fn the_action_fails_if_the_program_writes_no_results() {
    let here = tempfile::tempdir().unwrap();
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join(".ci/action");
    // A function stands in for cargo. The last argument is the file of the results.
    for (cargo, code) in [("true", 21), (r#"echo results > "${!#}""#, 0)] {
        let mut bash = Command::new("bash");
        bash.args(["-c", &format!(r#"cargo() {{ {cargo}; }}; source "$0" run"#)]).arg(&script);
        let output = bash.env("RUNNER_TEMP", here.path()).env("GITHUB_OUTPUT", here.path().join("out")).output();
        assert_eq!(output.unwrap().status.code(), Some(code), "{cargo}");
    }
}

/// Steps of the scripts, with mocks in place of the programs that would use the network.
#[cfg(target_os = "linux")]
mod steps {
    use super::{Command, Path, fs};

    #[test]
    fn advisories_are_skipped_only_if_git_cannot_reach_them_either() {
        let deny = |fetch: &str, git: &str| {
            run(&format!(r#"mock cargo-deny 'echo "$*"; [ "$1" != fetch ] || {fetch}'; mock git {git}; deny"#))
        };
        let online = deny("true", "false").unwrap();
        assert!(online.contains("sources advisories") && !online.contains("not tested"), "{online}");
        let offline = deny("false", "false").unwrap();
        assert!(offline.contains("not tested: advisories") && offline.contains("check licenses"), "{offline}");
        assert!(deny("false", "true").unwrap_err().contains("cargo-deny has failed"));
    }

    #[test]
    fn only_the_pinned_version_of_a_tool_is_used() {
        let install = |present: &str, delivered: &str| {
            run(&format!(
                r#"pinned=${{tool_versions[mdbook]}}
                mock mdbook "echo mdbook v{present}"
                from_conda() {{ echo installed; mock mdbook "echo mdbook v{delivered}"; }}
                install_tool mdbook"#
            ))
        };
        assert_eq!(install("$pinned", "$2").unwrap(), "");
        assert_eq!(install("${pinned}1", "$2").unwrap(), "installed\n");
        assert!(install("0.0.1", "0.0.2").unwrap_err().contains("could not be installed"));
    }

    /// Runs commands after a copy of `steps.sh`. Returns their standard output, or their standard error if they fail.
    fn run(commands: &str) -> Result<String, String> {
        let root = tempfile::tempdir().unwrap();
        fs::create_dir(root.path().join(".ci")).unwrap();
        for file in [".ci/steps.sh", ".ci/tools.sh"] {
            fs::copy(Path::new(env!("CARGO_MANIFEST_DIR")).join(file), root.path().join(file)).unwrap();
        }

        let script = format!(
            r#"source .ci/steps.sh
            mkdir -p "$tools/bin"
            mock() {{ printf '#!/bin/sh\n%s\n' "$2" >"$tools/bin/$1"; chmod +x "$tools/bin/$1"; }}
            {commands}"#
        );
        let output = Command::new("bash")
            .args(["-c", &script])
            .env("PROOFMARK_PUBLIC_DATA", "")
            .current_dir(&root)
            .output()
            .unwrap();
        if output.status.success() {
            Ok(String::from_utf8(output.stdout).unwrap())
        } else {
            Err(String::from_utf8(output.stderr).unwrap())
        }
    }
}
