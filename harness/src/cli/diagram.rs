//! Converts a counterexample to a diagram for the report.

use crate::report::html::Diagram;
use proofmark_explore::{ExplorerState, RequestError};
use proofmark_export::{MessageView, SceneView, fault_name};
use proofmark_vocabulary::{Fault, Message, Scene};

/// Replays the counterexample with this ID, and returns its diagram.
pub(super) fn of(explorer: &ExplorerState, id: &str) -> Result<Diagram, RequestError> {
    let replayed = explorer.counterexample(id)?;
    let mut by_state = explorer.case(&replayed.case.case)?.initial_messages().messages;
    let initial = replayed.path.states.first().and_then(|state| by_state.remove(state));
    let initial_messages = initial.into_iter().flatten().map(message).collect();
    let scenes = replayed.path.steps.into_iter().map(|step| scene(step.scene)).collect();
    Ok(Diagram { processes: replayed.case.processes, initial_messages, scenes })
}

fn scene(SceneView { process, sent, received, lost, fault }: SceneView) -> Scene {
    let [sent, received, lost] = [sent, received, lost].map(|all| all.into_iter().map(message).collect());
    // The diagram has marks for these faults only.
    let fault = [Fault::Crash, Fault::Restart].into_iter().find(|&known| Some(fault_name(known)) == fault);
    Scene { process, sent, received, lost, fault }
}

fn message(MessageView { from, to, text }: MessageView) -> Message {
    Message { from, to, text }
}
