//! The process of a step, and its messages.

use proofmark_vocabulary::{Fault, Message, Scene};
use serde::Serialize;

/// The process of a step, and its messages. Processes are indices among those of the case.
#[derive(Clone, Debug, Default, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SceneView {
    /// Where it happens; null where that is nowhere in particular.
    pub process: Option<usize>,
    /// What is sent.
    pub sent: Vec<MessageView>,
    /// What is received.
    pub received: Vec<MessageView>,
    /// What the network loses.
    pub lost: Vec<MessageView>,
    /// The fault that it is, if it is one.
    pub fault: Option<&'static str>,
}

/// A message. It is received where an equal one was sent.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MessageView {
    /// Who sends it.
    pub from: usize,
    /// To whom; null where it is for everybody.
    pub to: Option<usize>,
    /// What it says.
    pub text: String,
}

impl From<Scene> for SceneView {
    fn from(scene: Scene) -> Self {
        let Scene { process, sent, received, lost, fault } = scene;
        let all = |messages: Vec<Message>| messages.into_iter().map(MessageView::from).collect();
        Self { process, sent: all(sent), received: all(received), lost: all(lost), fault: fault.map(fault_name) }
    }
}

impl From<Message> for MessageView {
    fn from(message: Message) -> Self {
        let Message { from, to, text } = message;
        Self { from, to, text }
    }
}

/// Returns the name of a fault.
pub fn fault_name(fault: Fault) -> &'static str {
    match fault {
        Fault::Crash => "crash",
        Fault::Restart => "restart",
        Fault::Drop => "drop",
        Fault::Duplicate => "duplicate",
        Fault::Partition => "partition",
        Fault::Heal => "heal",
    }
}
