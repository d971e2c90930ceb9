#!/bin/sh -e
# Wrote the directories and snapshot files of f92a1dbb. Its argument is the absolute path of that release's program.
proofmark=$1
samples=$(cd "$(dirname "$0")" && pwd)
first=127.0.0.1:27641 second=127.0.0.1:27642 http=127.0.0.1:27643
export PROOFMARK_ENDPOINTS=$first

kv() { "$proofmark" kv --timeout 60s "$@"; }
lock() { "$proofmark" lock --timeout 60s --lease 1h "$@"; }

start() {
    cd "$(mktemp -d)"
    "$proofmark" serve --id 1 --peers "1=$first" --data-dir data "$@" &
    node=$!
}

# Takes the name of the archive, and the files in it.
finish() {
    archive=$samples/directories/f92a1dbb-$1.tgz
    shift
    kill "$node"
    wait
    tar --owner=0 --group=0 --numeric-owner -czf "$archive" "$@"
}

# Takes the name of the archive, and flags of the node.
write() {
    name=$1
    shift
    start "$@"
    for account in 0 1 2 3; do kv put "account/$account" 100; done
    kv put gone soon
    kv txn --if 'value account/0 = 100' --then 'put account/0 70' --then 'put account/3 130'
    lock journal --data balanced -- "$proofmark" fence journal.fence -- true

    # A second node joins and leaves, so peers.wal has its directory. A change of the members starts a checkpoint, so
    # the writes above are in that, and those below in the log.
    kv member add 2 "$second"
    cluster=$(kv status --format json | sed -n 's/.*"cluster":"\([0-9a-f]*\)".*/\1/p')
    "$proofmark" serve --id 2 --peers "1=$first,2=$second" --data-dir other --join "$cluster" "$1" "$2" &
    other=$!
    kv member promote 2
    kv member remove 2
    kill "$other"
    if [ "$1" != --shards ]; then
        kv member add 3 "$second" --learner
        kv put leased yes --ttl 1h
        sleep 3
        # Raft stores its commit index after 1,024 entries.
        for _ in $(seq 1100); do echo '{"ID": 1}'; done | curl -s "http://$http/v3/lease/keepalive" -d @- >/dev/null
    fi

    kv txn --if 'value account/1 = 100' --then 'put account/1 90' --then 'put account/2 110'
    kv delete gone
    lock journal -- "$proofmark" fence journal.fence -- true
    "$proofmark" lock --lease 1h held -- sleep 600 &
    holder=$!
    sleep 5
    kill -KILL "$holder"
    [ "$name" = paxos ] || kv snapshot save "$samples/snapshots/f92a1dbb-$name.snapshot"
    finish "$name" data journal.fence
}

write raft --protocol raft --http "$http"
write paxos --protocol paxos --http "$http"
write raft-shards-4 --shards 4 --domain rack-1

start --restore "$samples/snapshots/f92a1dbb-raft.snapshot" --bump-revision 1000
kv put restored yes
lock journal -- true
finish raft-restored data
