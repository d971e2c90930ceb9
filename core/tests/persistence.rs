//! Tests that the types make a record durable before anything is sent.

use proofmark_core::{Core, Effects, Input, Log, NodeId, Output, Time};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs, io};

/// Outputs cannot be read, taken apart or forgotten: each way to them does not compile.
#[test]
fn there_is_no_way_to_the_outputs_but_release() {
    for (file, expected) in [
        ("forget.rs", "unused `Effects` that must be used"),
        ("peek.rs", "field `outputs` of struct `Effects` is private"),
        ("take_apart.rs", "fields `writes` and `outputs` of struct `Effects` are private"),
    ] {
        let errors = compile(&Path::new("tests/ui").join(file));
        assert!(errors.contains(expected) && errors.contains("due to 1 previous error"), "{file}: {errors}");
    }
}

/// Checks a program against the newest build of this crate, and returns the compiler's messages.
fn compile(program: &Path) -> String {
    // Cargo puts each build of a crate into `build/PACKAGE/HASH/out`.
    let test = env::current_exe().unwrap();
    let entries = |directory: &Path| fs::read_dir(directory).into_iter().flatten().map(|entry| entry.unwrap().path());
    let packages = entries(test.ancestors().nth(4).unwrap());
    let outputs: Vec<_> = packages.flat_map(|package| entries(&package)).map(|build| build.join("out")).collect();
    let is_ours = |path: &PathBuf| {
        path.extension().is_some_and(|extension| extension == "rlib")
            && path.file_name().is_some_and(|name| name.to_string_lossy().starts_with("libproofmark_core-"))
    };
    let ours = outputs.iter().flat_map(|output| entries(output)).filter(is_ours);
    let newest = ours.max_by_key(|path| path.metadata().unwrap().modified().unwrap()).expect("the crate is built");
    let output = Command::new(Path::new(env!("CARGO")).with_file_name("rustc"))
        .args(["--edition=2024", "--emit=metadata", "--out-dir", env!("CARGO_TARGET_TMPDIR")])
        .args(outputs.iter().map(|output| format!("-Ldependency={}", output.display())))
        .arg(format!("--extern=proofmark_core={}", newest.display()))
        .arg(program)
        .output();
    String::from_utf8(output.unwrap().stderr).unwrap()
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Echo;

impl Core for Echo {
    type Config = ();
    type Message = u8;
    type Record = u8;
    type Request = u8;
    type Reply = u8;
    type Timer = ();

    fn recover((): &(), _: &[u8]) -> (Self, Effects<Self>) {
        (Self, Effects::none())
    }

    fn step(&mut self, _: Time, input: Input<Self>) -> Effects<Self> {
        match input {
            Input::Receive { from, message } => Effects::none().write(message).send(from, message),
            Input::Request(request) => Effects::none().reply(request),
            Input::Fired(()) => Effects::none(),
        }
    }
}

/// A log that records its calls, and fails from a chosen call on.
#[derive(Default)]
struct Observed {
    asked: Vec<String>,
    fails_at: Option<usize>,
}

impl Observed {
    fn ask(&mut self, what: String) -> io::Result<()> {
        self.asked.push(what);
        if self.fails_at.is_some_and(|at| self.asked.len() > at) { Err(io::Error::other("full")) } else { Ok(()) }
    }
}

impl Log<u8> for Observed {
    fn append(&mut self, records: &[u8]) -> io::Result<()> {
        self.ask(format!("append {records:?}"))
    }

    fn sync(&mut self) -> io::Result<()> {
        self.ask("sync".to_owned())
    }
}

fn receive(message: u8) -> Effects<Echo> {
    Echo.step(Time::default(), Input::Receive { from: NodeId(7), message })
}

#[test]
fn steps_that_are_joined_share_one_sync_and_keep_their_order() {
    let mut log = Observed::default();
    let outputs = receive(1).then(receive(2)).release(&mut log).unwrap();
    assert_eq!(log.asked, ["append [1, 2]", "sync"]);
    assert_eq!(outputs, [1, 2].map(|message| Output::Send { to: NodeId(7), message }));
}

#[test]
fn nothing_is_synced_where_nothing_is_written() {
    let mut log = Observed::default();
    assert_eq!(Echo.step(Time::default(), Input::Request(3)).release(&mut log).unwrap(), [Output::Reply(3)]);
    assert!(log.asked.is_empty());
}

#[test]
fn a_log_that_fails_gives_no_output() {
    for fails_at in [0, 1] {
        let mut log = Observed { fails_at: Some(fails_at), ..Observed::default() };
        assert!(receive(1).release(&mut log).is_err());
    }
}

#[test]
fn early_messages_leave_before_the_sync_and_others_after_it() {
    let mut log = Observed::default();
    let mut effects = receive(1).send_early(NodeId(8), 2);
    assert_eq!(effects.take_early(), [Output::Send { to: NodeId(8), message: 2 }]);
    assert!(log.asked.is_empty());
    assert_eq!(effects.release(&mut log).unwrap(), [Output::Send { to: NodeId(7), message: 1 }]);

    let untaken = receive(1).send_early(NodeId(8), 2).release(&mut log).unwrap();
    assert_eq!(untaken.len(), 2);
}

#[test]
fn early_messages_of_several_steps_keep_their_order() {
    let early = |message| receive(message).send_early(NodeId(8), message);
    let messages = |outputs: Vec<Output<Echo>>| {
        let message = |output| if let Output::Send { to, message } = output { (to.0, message) } else { (0, 0) };
        outputs.into_iter().map(message).collect::<Vec<_>>()
    };
    let both = || early(1).then(early(2)).send_early(NodeId(8), 3);
    let outputs = both().release(&mut Observed::default()).unwrap();
    assert_eq!(messages(outputs), [(8, 1), (8, 2), (8, 3), (7, 1), (7, 2)]);
    let mut effects = both();
    assert_eq!(messages(effects.take_early()), [(8, 1), (8, 2), (8, 3)]);
    assert_eq!(messages(effects.release(&mut Observed::default()).unwrap()), [(7, 1), (7, 2)]);
}

#[test]
fn a_buffer_is_empty_after_it_is_drained_and_after_a_failure() {
    let (mut log, mut effects) = (Observed { fails_at: Some(3), ..Observed::default() }, Effects::none());
    let input = |message| Input::Receive { from: NodeId(7), message };
    Echo.step_into(Time::default(), input(1), &mut effects);
    Echo.step_into(Time::default(), input(2), &mut effects);
    assert!(effects.drain(&mut log).unwrap().eq([1, 2].map(|message| Output::Send { to: NodeId(7), message })));
    Echo.step_into(Time::default(), input(3), &mut effects);
    assert!(effects.drain(&mut log).is_err());
    assert_eq!(effects.drain(&mut log).unwrap().count(), 0);
    assert_eq!(log.asked, ["append [1, 2]", "sync", "append [3]", "sync"]);
}
