#!/usr/bin/env bash
# Shows two ways in which SQLite loses a reported commit on a real ext4. DEFECTS.md explains them.
#
# It needs root, loop devices and strace, and changes only a temporary directory. SQLITE names another shell than
# `sqlite3`. A copy of the file system's image stands for a power loss.
set -euo pipefail

sqlite=${SQLITE:-sqlite3}
work=$(mktemp -d)
trap 'umount -q "$work"/{after,live,device} || true; rm -r "$work"' EXIT
mkdir "$work"/{after,live,device}
mount -t tmpfs -o size=64m tmpfs "$work/device"
database=$work/live/test.db

# Mounts a new file system with an empty table. The argument is the journal mode.
begin() {
    truncate -s 32M "$work/device/image"
    mkfs.ext4 -q -F -b 4096 -E lazy_itable_init=0 "$work/device/image"
    # With a long interval, no commit of the journal comes between the last statement and the power loss.
    mount -o loop,commit=300 "$work/device/image" "$work/live"
    "$sqlite" "$database" "PRAGMA journal_mode = $1" 'CREATE TABLE map (key INTEGER PRIMARY KEY, value)' >/dev/null
    sync -f "$database"
}

# Commits a statement, and prints the keys. A kill follows, since closing the database would write a checkpoint.
commit() {
    local statement=$1
    shift
    # shellcheck disable=SC2016 # The parent of that shell is SQLite's.
    ("$@" stdbuf -oL "$sqlite" "$database" 'PRAGMA synchronous = EXTRA' "$statement" "$keys" '.shell kill -9 $PPID' || true) 2>&1 |
        grep -v Killed || true
}

# Cuts the power, and prints the keys that are left.
end() {
    cp "$work/device/image" "$work/copy"
    mount -o loop "$work/copy" "$work/after"
    echo "after the power loss:"
    "$sqlite" "$work/after/test.db" "$keys"
    umount "$work"/{after,live}
    rm "$work/copy" "$work/device/image"
}

keys="SELECT 'keys: ' || ifnull(group_concat(key), 'none') FROM map"

# Kills a statement before its last sync, whose number is the second argument, and repeats it.
retry_after_kill() {
    echo "== a retry after a kill, in the mode $1, at sync $2"
    begin "$1"
    commit 'INSERT OR IGNORE INTO map VALUES (1, 1)' \
        strace -o /dev/null -e "inject=fsync,fdatasync:error=EIO:signal=KILL:when=$2"
    commit 'INSERT OR IGNORE INTO map VALUES (1, 1)'
    end
}

# The image is sparse. So while the file system below it is full, the device fails each write to a new block.
failed_sync() {
    echo "== a commit after a failed sync and a restart, in the mode WAL"
    begin WAL
    commit 'INSERT INTO map VALUES (1, 1)'
    cat /dev/zero >"$work/device/filler" 2>/dev/null || true
    commit 'INSERT INTO map VALUES (2, randomblob(50000))'
    rm "$work/device/filler"
    commit 'INSERT INTO map VALUES (3, 3)'
    end
}

retry_after_kill WAL 99 # There is no such sync, so this control keeps its key.
retry_after_kill WAL 3
retry_after_kill DELETE 5
failed_sync
