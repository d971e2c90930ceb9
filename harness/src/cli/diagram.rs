//! Converts a counterexample that the explorer has replayed to a diagram for the report.

use proofmark_explore::view::CounterexampleView;
use proofmark_export::{MessageView, SceneView, fault_name};
use proofmark_report::html::Diagram;
use proofmark_vocabulary::{Fault, Message, Scene};

pub(super) fn of(replayed: CounterexampleView) -> Diagram {
    let scenes = replayed.path.steps.into_iter().map(|step| scene(step.scene)).collect();
    Diagram { processes: replayed.case.processes, scenes }
}

fn scene(SceneView { process, sent, received, lost, fault }: SceneView) -> Scene {
    let message = |MessageView { from, to, text }| Message { from, to, text };
    let [sent, received, lost] = [sent, received, lost].map(|all| all.into_iter().map(message).collect());
    // The diagram has marks for these faults only.
    let fault = [Fault::Crash, Fault::Restart].into_iter().find(|&known| Some(fault_name(known)) == fault);
    Scene { process, sent, received, lost, fault }
}
