//! Refuses the requests that a web page can make a browser send.
//!
//! A page can send a POST to any address, also to a loopback one, and the browser may add a client certificate. The
//! browser then names the page in `Origin`. With DNS rebinding, the page's own name leads to this node, so the origin
//! looks right, but `Host` has a name that is not ours.

use hyper::header::{HOST, HeaderValue, ORIGIN};
use hyper::http::uri::Authority;
use hyper::{Method, Request};
use std::net::IpAddr;

/// The names by which clients may address the node.
pub(super) enum Hosts {
    /// With TLS, the browser itself compares the name with the certificate.
    Any,
    /// These, `localhost`, and all IP addresses, which DNS cannot rebind.
    Named(Vec<String>),
}

/// The value of `--http-hosts`.
pub(in crate::http) type HostNames = Vec<String>;

impl Hosts {
    /// Allows the hosts of these addresses, with any port, since a tunnel or a container can change that.
    pub(super) fn named(addresses: &[&str]) -> Self {
        Self::Named(addresses.iter().filter_map(|address| host(address.as_bytes())).collect())
    }

    /// Returns the reason if a web page may have sent a request.
    pub(super) fn check<B>(&self, request: &Request<B>) -> Result<(), String> {
        let all = |name: &str| request.headers().get_all(name).into_iter().map(HeaderValue::as_bytes);
        let show = |value: &[u8]| value[..value.len().min(100)].escape_ascii().to_string();
        let in_target = request.uri().authority().map(|authority| authority.as_str().as_bytes());
        // Load balancers probe with any name, and the answer tells a page only whether the node is healthy.
        let is_probe = request.method() == Method::GET && request.uri().path() == "/health";
        if !is_probe && let Some(foreign) = all(HOST.as_str()).chain(in_target).find(|address| !self.allows(address)) {
            return Err(format!(
                "{} is not a name of this node, so a web page may have sent the request; use an IP address, or add \
                 the name to `serve --http-hosts`",
                show(foreign)
            ));
        }
        let scheme: &[u8] = if matches!(self, Self::Any) { b"https://" } else { b"http://" };
        let is_own = |origin: &[u8]| all(HOST.as_str()).any(|own| origin.eq_ignore_ascii_case(&[scheme, own].concat()));
        if let Some(origin) = all(ORIGIN.as_str()).find(|origin| !is_own(origin)) {
            return Err(format!("requests of web pages are refused, and this one has the Origin {}", show(origin)));
        }
        // A GET, such as that for an image, has no `Origin`.
        if all("sec-fetch-site").any(|site| site != b"none" && site != b"same-origin") {
            return Err("requests of web pages are refused, and Sec-Fetch-Site marks this as one".to_owned());
        }
        Ok(())
    }

    fn allows(&self, address: &[u8]) -> bool {
        let Self::Named(names) = self else { return true };
        host(address).is_some_and(|host| host.parse::<IpAddr>().is_ok() || host == "localhost" || names.contains(&host))
    }
}

/// Parses a list of names. Each may be written as clients have it, with a scheme and a port.
pub(in crate::http) fn host_names(text: &str) -> Result<HostNames, String> {
    let parse = |word: &str| {
        let address = super::authority(word).trim_end_matches('/');
        let is_name = |name: &String| {
            !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_:".contains(&byte))
        };
        host(address.as_bytes()).filter(is_name).ok_or_else(|| {
            let shown = word.escape_debug().to_string();
            format!("`{shown:.80}` is not a host name; list each name in full, such as etcd,etcd.default.svc")
        })
    };
    text.split(|c: char| c == ',' || c == ';' || c.is_whitespace()).filter(|word| !word.is_empty()).map(parse).collect()
}

/// Returns the host of `host` or `host:port`, in lower case and without brackets or a final dot.
fn host(address: &[u8]) -> Option<String> {
    let authority = Authority::try_from(address).ok().filter(|_| !address.contains(&b'@'))?;
    let host = authority.host();
    Some(host.strip_suffix('.').unwrap_or(host).trim_matches(['[', ']']).to_ascii_lowercase())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(hosts: &Hosts, target: &str, headers: &[(&str, &str)]) -> Result<(), String> {
        let request =
            headers.iter().fold(Request::post(target), |request, (name, value)| request.header(*name, *value));
        hosts.check(&request.body(()).unwrap())
    }

    #[test]
    fn without_tls_a_host_is_an_ip_address_or_a_name_of_the_node() {
        let hosts = Hosts::named(&["A.example:7001", "kv.example:2379"]);
        for own in ["127.0.0.1:2379", "[::1]:80", "192.0.2.1", "LocalHost:1", "a.example:2379", "KV.example.:9"] {
            assert_eq!(check(&hosts, "/", &[("host", own)]), Ok(()), "{own}");
        }
        for foreign in ["b.example", "127.0.0.1.b.example", "localhost.b.example:1", "b.example@localhost", "a b", ""] {
            assert!(check(&hosts, "/", &[("host", foreign)]).is_err(), "{foreign}");
            assert!(check(&hosts, "/", &[("host", "localhost"), ("host", foreign)]).is_err(), "{foreign}");
            assert_eq!(check(&Hosts::Any, "/", &[("host", foreign)]), Ok(()));
        }
        assert!(check(&hosts, "http://b.example/", &[("host", "localhost")]).is_err());
        // Health checks with HTTP/1.0 have no `Host`. Browsers always send it.
        assert_eq!(check(&hosts, "/health", &[]), Ok(()));
    }

    #[test]
    fn only_a_probe_of_the_health_may_have_any_host() {
        let get = |path, site| {
            let request = Request::get(path).header("host", "etcd:2379").header("sec-fetch-site", site);
            Hosts::named(&[]).check(&request.body(()).unwrap())
        };
        assert_eq!(get("/health?serializable=true", "none"), Ok(()));
        assert!(get("/health", "cross-site").is_err());
        assert!(get("/version", "none").unwrap_err().contains("--http-hosts"));
    }

    #[test]
    fn names_are_listed_in_full() {
        assert_eq!(host_names("Etcd, kv_1:2379;http://a.example.:1/,").unwrap(), ["etcd", "kv_1", "a.example"]);
        for wrong in ["*", "*.example", "a@b", "a/b", ":1"] {
            assert!(host_names(wrong).unwrap_err().contains("not a host name"), "{wrong}");
        }
    }

    #[test]
    fn other_origins_are_refused_with_and_without_tls() {
        for (hosts, own) in [(Hosts::named(&[]), "http://localhost:1"), (Hosts::Any, "https://localhost:1")] {
            let with = |name, value| check(&hosts, "/", &[("host", "localhost:1"), (name, value)]);
            for origin in ["null", "http://localhost:2", "https://localhost:12", "https://b.example", ""] {
                assert!(with("origin", origin).is_err(), "{origin}");
            }
            assert!(with("sec-fetch-site", "cross-site").is_err() && with("sec-fetch-site", "same-site").is_err());
            assert_eq!((with("origin", own), with("sec-fetch-site", "none")), (Ok(()), Ok(())));
        }
    }
}
