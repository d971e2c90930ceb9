//! Runs the explorer's server until Ctrl-C.

use super::PAGES;
use crate::cli::args::{Explore, Variant};
use crate::cli::output::note;
use crate::cli::session::Session;
use crate::cli::{CommandResult, Failure, exit, interrupt};
use proofmark_explore::ExplorerState;
use proofmark_explore::server::internal::{bind_to_loopback, with_start_page};
use proofmark_explore::server::{Access, Server};
use proofmark_explore::view::AskedCase;
use proofmark_registry::Registry;
use serde_json::json;
use std::fs;
use std::io::{self, Write};
use std::net::SocketAddr;
use std::time::Duration;
use tempfile::NamedTempFile;

pub(super) fn run(
    session: &mut Session<'_>,
    args: &Explore,
    mut explorer: ExplorerState,
    opened: &AskedCase,
) -> CommandResult {
    let mut shown = format!("{}{}", opened.model, opened.bound.as_ref().map_or_default(|bound| format!(" at {bound}")));
    if opens_start_page(session.registry, args) {
        explorer = with_start_page(explorer);
        "all models".clone_into(&mut shown);
    }

    let server = listen(args.listen)?;
    let access = Access::to(server.address()).map_err(Failure::Internal)?;
    let url = access.url();
    if session.json() {
        session.json_line(&json!({ "model": opened.model, "url": url, "token": access.token() }))?;
    } else {
        session.out.line(format_args!("{shown}: {url}"));
        session.out.line("Press Ctrl-C to stop.");
    }
    let redirect = args.open.then(|| open_browser(&url));
    if let Some(Err(cause)) = &redirect {
        note(format_args!("no browser could be opened, so open the address above yourself: {cause}"));
    }
    let stop = async {
        while !interrupt::requested() {
            tokio::time::sleep(LOOK).await;
        }
    };
    server
        .run(explorer, access, stop)
        .map_err(|cause| Failure::Internal(format!("the explorer's server failed: {cause}")))?;
    Ok(exit::OK)
}

/// Opens the URL through a page that only this user can read, and that is deleted when it is dropped. The URL itself
/// would show its token to all accounts, in the browser's command line.
///
/// The page is not in the directory for temporary files, because a sandboxed browser has its own.
fn open_browser(url: &str) -> io::Result<NamedTempFile> {
    fs::create_dir_all(PAGES)?;
    let mut page = tempfile::Builder::new().prefix("explorer-").suffix(".html").tempfile_in(PAGES)?;
    write!(
        page,
        r#"<!doctype html><meta http-equiv="refresh" content="0; url={url}"><a href="{url}">Open the explorer</a>"#
    )?;
    open::that_detached(page.path())?;
    Ok(page)
}

/// Returns whether the arguments say nothing about a model, and the program has several.
fn opens_start_page(registry: &Registry, args: &Explore) -> bool {
    let Variant { bound, set, mutant } = &args.variant;
    let is_chosen = args.model.is_some() || args.at.is_some() || bound.is_some() || !set.is_empty() || mutant.is_some();
    !is_chosen && (registry.models().len() > 1 || registry.systems().len() > 1)
}

/// Listens on the given address, or else on the default port or, if that is taken, on any.
fn listen(address: Option<SocketAddr>) -> Result<Server, Failure> {
    let refuse = |place: String, cause| Failure::Usage(format!("cannot listen on {place}: {cause}"));
    match address {
        Some(address) => Server::bind(address).map_err(|cause| refuse(address.to_string(), cause)),
        None => bind_to_loopback().map_err(|cause| refuse("loopback".to_owned(), cause)),
    }
}

/// Interval between checks for a request to stop.
const LOOK: Duration = Duration::from_millis(50);

#[cfg(test)]
mod tests {
    use super::*;
    use proofmark_registry::ModelEntry;

    #[test]
    fn a_program_with_one_model_opens_it_directly() {
        let model = |name| ModelEntry::new(name, "", |_: &_, _: Option<&str>| unreachable!("no model is built"));
        let variant = Variant { bound: None, set: Vec::new(), mutant: None };
        let args = Explore { model: None, variant, listen: None, open: false, at: None, export: None };

        let registry = Registry::new().model_entry(model("first"));
        assert!(!opens_start_page(&registry, &args));
        assert!(opens_start_page(&registry.model_entry(model("second")), &args));
    }
}
