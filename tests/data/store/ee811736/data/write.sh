#!/bin/sh -e
# Wrote the archives in this directory and the snapshot files in ../files. Its arguments are the absolute paths of the
# release's program and of the client in ../store.
proofmark=$1
client=$2
archives=$(cd "$(dirname "$0")" && pwd)
export PROOFMARK_ENDPOINTS=127.0.0.1:27641

# Takes the name of the archive, the name of a snapshot file or "", and options of the node.
write() {
    archive=$1
    snapshot=$2
    shift 2
    cd "$(mktemp -d)"
    "$proofmark" serve --id 1 --peers "1=$PROOFMARK_ENDPOINTS" --data-dir data "$@" &
    "$client" "$PROOFMARK_ENDPOINTS" --write
    [ -z "$snapshot" ] || "$proofmark" kv snapshot save "$archives/../files/$snapshot"
    kill $!
    wait
    tar --owner=0 --group=0 --numeric-owner -czf "$archives/$archive" data
}

write raft.tgz version-3.snapshot --protocol raft
write paxos.tgz "" --protocol paxos
write raft-shards-4.tgz version-4.snapshot --shards 4 --domain rack-1
