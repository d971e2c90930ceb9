//! Stops a command whose environment has an empty or misspelt variable that must not be ignored.

use super::config::{self, Environment};
use crate::{Result, note, usage};
use proofmark_input::names::is_misspelling;

/// Checks the environment of `serve`. A misspelt variable of little consequence only causes a warning.
pub(super) fn check_node(environment: &Environment) -> Result {
    check(environment, OF_NODES)?;
    let known = config::variables();
    for given in unknown_names(environment) {
        if let Some(meant) = guessed_path(given) {
            return Err(usage(format!("unknown variable {given}; rename it to {meant}, or unset it")));
        }
        if let Some(meant) = known.iter().find(|name| is_misspelling(given, name)) {
            note(&format!("warning: ignoring {given}; did you mean {meant}?"));
        }
    }
    Ok(())
}

/// Checks the environment of `kv` and `lock`.
pub(crate) fn check_client(environment: &Environment) -> Result {
    check(environment, OF_CLIENTS)
}

fn check(environment: &Environment, critical: &[&str]) -> Result {
    for (name, value) in environment {
        if critical.iter().any(|critical| name == critical) && value.as_encoded_bytes().trim_ascii().is_empty() {
            return Err(usage(format!("{} is empty; give it a value, or unset it", name.display())));
        }
    }
    for given in unknown_names(environment) {
        if let Some(meant) = critical.iter().find(|name| is_misspelling(given, name)) {
            return Err(usage(format!("unknown variable {given}; rename it to {meant}, or unset it")));
        }
        if is_about_security(given) {
            return Err(usage(format!(
                "unknown variable {given}, which looks like a setting of security; unset it, or use one of {}",
                critical.join(", ")
            )));
        }
    }
    Ok(())
}

/// Returns the variables that neither nodes nor clients read.
fn unknown_names(environment: &Environment) -> impl Iterator<Item = &str> {
    let of_nodes = config::variables();
    let is_known = move |name: &str| OF_CLIENTS.contains(&name) || of_nodes.iter().any(|known| known == name);
    environment.keys().filter_map(|name| name.to_str()).filter(move |name| !is_known(name))
}

/// Returns the variable of a node's files that a guess such as `PROOFMARK_CONFIG_FILE` stands for.
fn guessed_path(name: &str) -> Option<&'static str> {
    let rest = name.strip_prefix("PROOFMARK_")?;
    let rest = rest.strip_prefix("KV_").unwrap_or(rest);
    let subject = ["_FILE", "_FROM", "_PATH", "_DIR"].iter().find_map(|end| rest.strip_suffix(end)).unwrap_or(rest);
    match subject {
        "CONF" | "CONFIG" => Some("PROOFMARK_CONFIG"),
        "DATA" => Some("PROOFMARK_DATA_DIR"),
        "RESTORE" => Some("PROOFMARK_RESTORE"),
        _ => None,
    }
}

/// Returns whether a name is a guess such as `PROOFMARK_ROLES_FILE` or `PROOFMARK_TLS_CERT`.
fn is_about_security(name: &str) -> bool {
    let name = name.to_ascii_uppercase();
    let Some(rest) = name.strip_prefix("PROOFMARK_") else { return false };
    // Kubernetes sets such variables for each service, which may have a name like proofmark-tls.
    let is_of_kubernetes = rest.contains("SERVICE_") || rest.split('_').any(|word| word == "PORT");
    !is_of_kubernetes && ["CERT", "KEY", "ROLE", "SECUR", "SSL", "TLS"].iter().any(|part| rest.contains(part))
}

/// The variables that decide who has access to a node, or which data it has.
const OF_NODES: &[&str] = &[
    "PROOFMARK_CACERT",
    "PROOFMARK_CERT",
    "PROOFMARK_KEY",
    "PROOFMARK_ROLES",
    "PROOFMARK_ROLES_INSECURE",
    "PROOFMARK_LISTEN",
    "PROOFMARK_INSECURE",
    "PROOFMARK_HTTP_INSECURE",
    "PROOFMARK_METRICS_INSECURE",
    "PROOFMARK_CONFIG",
    "PROOFMARK_DATA_DIR",
    "PROOFMARK_RESTORE",
];
/// The variables that decide which cluster a client talks to, and how.
const OF_CLIENTS: &[&str] =
    &["PROOFMARK_CLIENT_CACERT", "PROOFMARK_CLIENT_CERT", "PROOFMARK_CLIENT_KEY", "PROOFMARK_ENDPOINTS"];
