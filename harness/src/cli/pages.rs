//! `completions` and `man`: written by the same definition that parses the command line.

use super::added::Added;
use super::session::Session;
use super::{CommandResult, Failure, exit};
use clap::Command;

pub(super) fn completions(session: &mut Session<'_>, shell: clap_complete::Shell, added: &Added) -> CommandResult {
    session.refuse_outputs("completions")?;
    let mut text = Vec::new();
    clap_complete::generate(shell, &mut added.command_line(&session.program), session.program.clone(), &mut text);
    session.out.text(String::from_utf8_lossy(&text));
    Ok(exit::OK)
}

/// One page with every command: `proofmark man | man -l -`.
pub(super) fn man(session: &mut Session<'_>, added: &Added) -> CommandResult {
    session.refuse_outputs("man")?;
    let mut command = added.command_line(&session.program);
    command.build();
    let mut page = Vec::new();
    let written = clap_mangen::Man::new(command.clone()).render(&mut page).and_then(|()| sections(&command, &mut page));
    written.map_err(|cause| Failure::Internal(cause.to_string()))?;
    session.out.text(String::from_utf8_lossy(&page));
    Ok(exit::OK)
}

/// Writes a section for each command below `parent`.
fn sections(parent: &Command, page: &mut Vec<u8>) -> std::io::Result<()> {
    for command in parent.get_subcommands().filter(|command| !command.is_hide_set() && command.get_name() != "help") {
        let name = command.get_bin_name().unwrap_or(command.get_name());
        page.extend_from_slice(format!(".SH {}\n", name.to_uppercase()).as_bytes());
        let man = clap_mangen::Man::new(command.clone());
        man.render_synopsis_section(page)?;
        man.render_description_section(page)?;
        man.render_options_section(page)?;
        sections(command, page)?;
    }
    Ok(())
}
