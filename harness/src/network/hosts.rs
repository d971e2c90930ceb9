//! A search on several hosts, each of which starts its own process.

use crate::network::handshake::Handshake;
use crate::network::{Dataflow, Secret};
use proofmark_check::large::MOST_PROCESSES;
use std::net::{TcpListener, ToSocketAddrs};

/// The addresses of the processes of a search, in the order of their ranks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hosts(Vec<String>);

/// The rule by which a search admits processes.
pub enum Admission {
    /// Every process of this machine. The search refuses to listen beyond loopback.
    Loopback,
    /// The processes that have this secret.
    Secret(Secret),
    /// Everyone who can connect.
    Insecure,
}

impl Hosts {
    /// Parses a list of `HOST:PORT`. A port alone is on loopback. Lines, spaces, commas and semicolons separate the
    /// addresses, and `#` starts a comment.
    ///
    /// # Errors
    /// If a word is not an address or occurs twice, and when there are none or too many.
    pub fn parse(text: &str) -> Result<Self, String> {
        let mut addresses = Vec::new();
        for (line, number) in text.lines().zip(1..) {
            let words =
                line.split('#').next().unwrap_or_default().split(|c: char| c.is_whitespace() || ",;".contains(c));
            for word in words.map(|word| word.trim_matches('"')).filter(|word| !word.is_empty()) {
                let shown = word.chars().take(60).collect::<String>();
                let address = address(word).ok_or_else(|| {
                    format!("line {number}: {shown:?} is not an address; write HOST:PORT, or start a comment with #")
                })?;
                if addresses.contains(&address) {
                    return Err(format!("line {number}: {shown:?} is listed twice; each process needs its own port"));
                }
                if addresses.len() == MOST_PROCESSES {
                    return Err(format!("line {number}: a search can have at most {MOST_PROCESSES} processes"));
                }
                addresses.push(address);
            }
        }
        if addresses.is_empty() {
            return Err("it lists no address; write one HOST:PORT on each line".to_owned());
        }
        Ok(Self(addresses))
    }

    /// Returns the addresses.
    pub fn addresses(&self) -> &[String] {
        &self.0
    }

    /// Listens on the address of this rank, and connects to all other processes. Waits a minute for them, or until
    /// `go_on` fails.
    ///
    /// # Errors
    /// If the address is not available or not allowed, or a process is missing or has another list or secret.
    pub fn connect(
        &self,
        rank: usize,
        admission: &Admission,
        go_on: &mut dyn FnMut() -> Result<(), String>,
    ) -> Result<Dataflow, String> {
        let size = self.0.len();
        let own = self.0.get(rank).ok_or_else(|| format!("there is no rank {rank}: the last one is {}", size - 1))?;
        let listener = listen(own, admission)?;
        let secret = match admission {
            Admission::Secret(secret) => secret,
            Admission::Loopback | Admission::Insecure => &Secret::public(),
        };
        let mut handshake = Handshake::new(listener, (rank, size), secret, go_on)?;
        for (lower, address) in self.0[..rank].iter().enumerate() {
            handshake.call(lower, address)?;
        }
        handshake.accept()?;
        Dataflow::start(handshake.finish()?, rank, self.0.clone())
    }
}

fn listen(address: &str, admission: &Admission) -> Result<TcpListener, String> {
    let failed = |error| format!("cannot listen on {address}: {error}");
    let resolved: Vec<_> = address.to_socket_addrs().map_err(failed)?.collect();
    let is_exposed = resolved.iter().any(|address| !address.ip().to_canonical().is_loopback());
    if is_exposed && matches!(admission, Admission::Loopback) {
        return Err(format!(
            "anyone who can reach {address} could join the search and change its result\n  give all hosts the same \
             --secret-file, or accept that risk with --insecure"
        ));
    }
    TcpListener::bind(&resolved[..]).map_err(failed)
}

fn address(word: &str) -> Option<String> {
    let (host, port) = word.rsplit_once(':').unwrap_or(("127.0.0.1", word));
    let port = port.parse::<u16>().ok().filter(|&port| port > 0)?;
    let is_name = |host: &str| {
        (1..=253).contains(&host.len()) && host.chars().all(|c| c.is_ascii_alphanumeric() || "-._".contains(c))
    };
    let is_ipv6 = host
        .strip_prefix('[')
        .and_then(|host| host.strip_suffix(']'))
        .is_some_and(|ip| ip.parse::<std::net::Ipv6Addr>().is_ok());
    (is_name(host) || is_ipv6).then(|| format!("{}:{port}", host.to_ascii_lowercase()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn separators_case_and_comments_do_not_matter() {
        let clean = Hosts::parse("a.example:1\n127.0.0.1:2\n[::1]:3\n").unwrap();
        for text in ["# Hosts\n\nA.Example:1 # first\n\t2\n[::1]:3", "\"a.example:1\",2;[::1]:3,,\n"] {
            assert_eq!(Hosts::parse(text).unwrap(), clean, "{text}");
        }
    }

    #[test]
    fn errors_name_the_line_and_the_cause() {
        let many = (1..=17).map(|port| port.to_string()).collect::<Vec<_>>().join("\n");
        for (text, error) in [
            ("Hosts\na:1", "line 1: \"Hosts\" is not an address"),
            ("a:1\nb:0", "line 2: \"b:0\" is not an address"),
            ("::1:80", "is not an address"),
            ("a:1\nA:1", "line 2: \"A:1\" is listed twice"),
            ("# nothing", "lists no address"),
            (&many, "line 17: a search can have at most 16"),
        ] {
            assert!(Hosts::parse(text).unwrap_err().contains(error), "{text}");
        }
    }

    proptest! {
        #[test]
        fn any_text_is_refused_or_reads_the_same_again(text in r#"([aB1:\[\]#,; \n"é.]|:80|\[::1\]){0,12}"#) {
            if let Ok(hosts) = Hosts::parse(&text) {
                prop_assert_eq!(Hosts::parse(&hosts.addresses().join("\n")), Ok(hosts));
            }
        }
    }
}
