#!/bin/sh -e
# Wrote the archives in this directory. Its argument is the absolute path of the release's program.
proofmark=$1
archives=$(cd "$(dirname "$0")" && pwd)
export PROOFMARK_ENDPOINTS=127.0.0.1:27641
for protocol in raft paxos; do
    cd "$(mktemp -d)"
    "$proofmark" serve --id 1 --peers "1=$PROOFMARK_ENDPOINTS" --data-dir data --protocol $protocol &
    "$proofmark" kv put colour green
    "$proofmark" kv put gone soon
    "$proofmark" kv put leased yes --ttl 1h
    "$proofmark" lock journal -- true
    "$proofmark" kv delete gone
    "$proofmark" lock journal -- "$proofmark" fence journal.fence -- true
    "$proofmark" kv put colour blue --if-value green
    kill $!
    wait
    tar --owner=0 --group=0 --numeric-owner -czf "$archives/$protocol.tgz" data journal.fence
done
