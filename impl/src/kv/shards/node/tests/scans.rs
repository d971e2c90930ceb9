//! Tests of scans and backups that compete for the clones of the shards.

use super::*;
use crate::kv::{Backup, ScanRequest, SnapshotResponse};

/// A client that reads all keys again and again, at one node.
struct Reader {
    node: NodeId,
    /// The request with which each read begins.
    first: Request,
    /// The operation that it waits for.
    operation: u64,
    file: Vec<u8>,
    keys: u64,
    completed: u32,
}

impl Reader {
    fn start(cluster: &mut Cluster, node: NodeId, first: Request) -> Self {
        let operation = cluster.start(node, first.clone());
        Self { node, first, operation, file: Vec::new(), keys: 0, completed: 0 }
    }

    /// Takes an answer, if there is one, and sends the next request. A lost clone fails the test.
    fn proceed(&mut self, cluster: &mut Cluster) {
        let Some(reply) = cluster.replies.remove(&self.operation) else { return };
        let next = match reply {
            Reply::Busy { .. } => self.first.clone(),
            Reply::Done { output: Ok(Response::Scan(part)), .. } => {
                self.keys += part.count;
                match part.next {
                    Some(cursor) => Request::Scan(ScanRequest { cursor: Some(cursor), ..all_keys() }),
                    None => self.complete(),
                }
            }
            Reply::Done { output: Ok(Response::Snapshot(SnapshotResponse { id, blob, remaining_bytes })), .. } => {
                self.file.extend_from_slice(&blob);
                if remaining_bytes > 0 {
                    Request::SnapshotPart { id, offset: self.file.len() as u64 }
                } else {
                    (_, self.keys) = Backup::verify(&self.file[..]).unwrap();
                    self.complete()
                }
            }
            other => panic!("{:?} at node {}: {other:?}", self.first, self.node),
        };
        self.operation = cluster.start(self.node, next);
    }

    fn complete(&mut self) -> Request {
        assert_eq!(std::mem::take(&mut self.keys), u64::from(SHARDS));
        self.file.clear();
        self.completed += 1;
        self.first.clone()
    }
}

#[test]
fn a_backup_gets_its_turn_among_continuous_scans() {
    for (nodes, scanners) in [(3, 0), (3, 30), (5, 2)] {
        assert_progress(&Request::Snapshot, nodes, scanners, &Request::Scan(all_keys()));
    }
}

#[test]
fn a_scan_gets_its_turn_among_continuous_backups() {
    for (nodes, savers) in [(3, 0), (3, 30), (5, 2)] {
        assert_progress(&Request::Scan(all_keys()), nodes, savers, &Request::Snapshot);
    }
}

/// Checks that one client and its rivals complete reads, while each node has so many rivals and the keys change.
fn assert_progress(request: &Request, nodes: u16, rivals: usize, rival: &Request) {
    let mut cluster = Cluster::new(nodes, |_| {});
    cluster.write_all(NodeId(0), "first");
    cluster.wait_until_announced();
    cluster.wait_until(Cluster::is_settled);
    let mut readers = vec![Reader::start(&mut cluster, NodeId(0), request.clone())];
    for node in cluster.ids() {
        readers.extend((0..rivals).map(|_| Reader::start(&mut cluster, node, rival.clone())));
    }

    // The locks of a transaction abort the first attempts of the readers, whose clones stay behind.
    let success = [1, SHARDS - 1].map(|shard| RequestOp::Put(put(shard, "later"))).into();
    let write = Arc::new(Request::Txn(TxnRequest { success, ..TxnRequest::default() }));
    for number in 0..60 {
        let node = NodeId(number % nodes);
        let session = Some((cluster.open_session(node), 1));
        cluster.submit(node, Call { session, request: write.clone() });
        for reader in &mut readers {
            reader.proceed(&mut cluster);
        }
        cluster.run_for(Duration::from_millis(20));
    }

    let completed: Vec<_> = readers.iter().map(|reader| reader.completed).collect();
    let of_rivals: u32 = completed[1..].iter().sum();
    assert!(completed[0] >= 3 && (rivals == 0 || of_rivals >= 6 * u32::from(nodes)), "{completed:?}");
}

fn all_keys() -> ScanRequest {
    ScanRequest { range: KeyRange::prefix(""), ..ScanRequest::default() }
}
