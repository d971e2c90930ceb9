#!/bin/sh -e
# Wrote the archive in this directory. Its arguments are the absolute paths of the release's program and of the client
# in ../store.
proofmark=$1
client=$2
archives=$(cd "$(dirname "$0")" && pwd)
address=127.0.0.1:27651

cd "$(mktemp -d)"
"$proofmark" serve --id 1 --peers "1=$address" --data-dir data --protocol raft &
"$client" "$address" --write
kill $!
wait
tar --owner=0 --group=0 --numeric-owner -czf "$archives/raft.tgz" data
