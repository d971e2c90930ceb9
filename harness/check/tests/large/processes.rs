//! Runs a search on threads that stand for processes.

use proofmark_check::large::{Network, Part, Plan, Searched, search};
use proofmark_check::{Options, Watch};
use proofmark_vocabulary::Describe;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};

/// A network of channels.
struct Channels {
    rank: usize,
    to: Vec<Sender<Vec<u8>>>,
    from: Vec<Receiver<Vec<u8>>>,
    /// The number of exchanges until this process dies.
    life: usize,
    sent: u64,
}

impl Network for Channels {
    fn rank(&self) -> usize {
        self.rank
    }

    fn size(&self) -> usize {
        self.to.len()
    }

    fn exchange(&mut self, messages: Vec<Vec<u8>>) -> Result<Vec<Vec<u8>>, String> {
        self.life = self.life.checked_sub(1).ok_or("this process was lost")?;
        for (rank, (to, message)) in self.to.iter().zip(messages).enumerate() {
            self.sent += if rank == self.rank { 0 } else { message.len() as u64 };
            let _ = to.send(message);
        }
        let received = self.from.iter().enumerate();
        received.map(|(rank, from)| from.recv().map_err(|_| format!("process {rank} was lost"))).collect()
    }

    fn bytes_sent(&self) -> u64 {
        self.sent
    }
}

type Search<'a> = dyn Fn(&mut dyn Network) -> Result<Part, String> + Sync + 'a;

/// The number of processes, and the number of exchanges after which the last one dies.
#[derive(Clone, Copy)]
pub(crate) struct Processes(pub(crate) usize, pub(crate) Option<usize>);

impl Processes {
    pub(crate) fn search<D: Describe>(
        self,
        model: &Arc<D>,
        options: (&Options, &Plan),
        watch: &dyn Watch,
    ) -> Result<Searched, String> {
        self.run(&|network| {
            let watch = if network.rank() == 0 { watch } else { &() };
            search(model, &|_| true, options, network, watch)
        })
    }

    /// Calls `search` in each process.
    pub(crate) fn run(self, search: &Search<'_>) -> Result<Searched, String> {
        let new = |rank| Channels { rank, to: Vec::new(), from: Vec::new(), life: usize::MAX, sent: 0 };
        let mut networks: Vec<_> = (0..self.0).map(new).collect();
        networks[self.0 - 1].life = self.1.unwrap_or(usize::MAX);
        for from in 0..self.0 {
            for to in 0..self.0 {
                let (sender, receiver) = channel();
                networks[from].to.push(sender);
                networks[to].from.push(receiver);
            }
        }
        std::thread::scope(|scope| {
            let mut first = networks.remove(0);
            for mut network in networks {
                scope.spawn(move || {
                    assert!(!matches!(search(&mut network), Ok(Part::Coordinator(_))));
                });
            }
            let Part::Coordinator(searched) = search(&mut first)? else { panic!("process 0 has no result") };
            Ok(*searched)
        })
    }
}
