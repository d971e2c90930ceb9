//! Prints a saved failure whose model, driver or test this program lacks.

use crate::cli::output::{DOUBT, STRONG, plain};
use crate::cli::session::Session;
use crate::cli::{Failure, behaviour};
use crate::report::format::title;
use proofmark_registry::internal::unchecked::Unchecked;
use proofmark_registry::store::Saved;
use serde_json::json;

/// Prints the steps and the broken rule in the text of a file. Prints nothing if the file has another fault.
pub(super) fn show(session: &mut Session<'_>, text: &str) -> Result<(), Failure> {
    let Some(unchecked) = Unchecked::of(session.registry, text) else { return Ok(()) };
    let Saved { model, bound, mutant, property, kind, steps, back_to, explanation, .. } = &unchecked.saved;
    if session.json() {
        return session.json_line(&json!({
            "model": model, "bound": bound, "mutant": mutant, "property": property, "kind": kind,
            "verdict": "unchecked", "step": null, "why": unchecked.reason,
            "explanation": explanation, "steps": steps, "loop": back_to,
        }));
    }

    let out = &mut session.out;
    if !session.global.quiet {
        out.line(format_args!("{STRONG}{}{STRONG:#}", plain(&title(model, bound, mutant.as_deref()))));
        if unchecked.has_states() {
            behaviour::show(out, 2, steps, *back_to);
        } else {
            let width = (steps.len() - 1).to_string().len();
            for (index, step) in steps.iter().enumerate() {
                out.line(format_args!("  {index:>width$}  {}", plain(step.action.as_deref().unwrap_or("initially"))));
            }
        }
        out.line("");
    }

    out.line(plain(&unchecked.claim()));
    for line in explanation.iter().flat_map(|text| text.lines()) {
        out.line(format_args!("  {}", plain(line)));
    }
    out.line(format_args!("{DOUBT}not checked again{DOUBT:#}: this is only what the file records"));
    Ok(())
}
