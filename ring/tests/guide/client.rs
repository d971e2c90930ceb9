use proofmark_ring::{Ring, list};

pub(crate) fn main() -> Result<(), Box<dyn std::error::Error>> {
    let servers = list::parse(&std::fs::read_to_string("servers.txt")?)?;
    for ignored in &servers.ignored {
        eprintln!("line {} is ignored: {}", ignored.line, ignored.reason);
    }
    let before = Ring::new(servers.members.clone())?;
    let after = Ring::new(servers.members.into_iter().filter(|member| member.name() != "cache-3:11211"))?;

    assert_eq!(before.owner(b"user:12").name(), "cache-3:11211");
    assert_eq!(after.owner(b"user:12").name(), "cache-4:11211");
    Ok(())
}
