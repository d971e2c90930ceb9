#!/bin/sh
# Runs a program twice on a new counter. The first run is frozen while it works, until the second has ended.
# It needs a cluster, `proofmark-kv` on the PATH, and Linux's `setsid` and `pkill`.
program=$(realpath -e "${1:?usage: pause.sh PROGRAM}") || exit 2
directory=$(mktemp -d) && cd "$directory" || exit 2
trap 'pkill -KILL -s "$first"; rm -r "$directory"' EXIT
trap 'exit 130' INT TERM
echo 0 > counter
touch first.log

setsid "$program" >> first.log 2>&1 &
first=$!
tries=0
until grep -q working first.log; do
    tries=$((tries + 1))
    if [ "$tries" -gt 300 ] || grep -q 'error: \|not found' first.log; then
        echo "the program did not get its lock: $(tail -n 1 first.log)" >&2
        exit 2
    fi
    sleep 0.05
done

pkill -STOP -s "$first"
echo "run 1 has read the counter, and is paused"
"$program" > second.log 2>&1
echo "run 2 exits with $?"
pkill -CONT -s "$first"
wait "$first"
echo "run 1 continues, and exits with $?"
echo "the counter is $(cat counter)"
