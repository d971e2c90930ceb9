#!/bin/sh
# Moves money between ten accounts, whose total must always be 1000. It needs a cluster, and `proofmark-kv` on the PATH.
accounts='0 1 2 3 4 5 6 7 8 9'

open() {
    set -- --if 'version account/0 = 0'
    for account in $accounts; do
        set -- "$@" --then "put account/$account 100"
    done
    proofmark-kv kv txn "$@" > /dev/null
}

# Moves an amount from one account to another, unless either has changed since it was read.
transfer() {
    from=account/$1 to=account/$2 amount=$3
    has=$(proofmark-kv kv get "$from") && gets=$(proofmark-kv kv get "$to") || return 4
    [ "$has" -ge "$amount" ] || return 1
    proofmark-kv kv txn --if "value $from = $has" --if "value $to = $gets" \
        --then "put $from $((has - amount))" --then "put $to $((gets + amount))" > /dev/null
}

run() {
    random=$$
    while :; do
        random=$(((random * 75 + 74) % 65537))
        set -- $((random % 10)) $(((random + 1 + random / 10 % 9) % 10)) $((1 + random / 100 % 20))
        transfer "$@"
        case $? in
            0) outcome=committed ;;
            1 | 3 | 4) outcome='no effect' ;;
            5) outcome=unknown ;;
            *) exit 2 ;;
        esac
        echo "$3 from account $1 to account $2: $outcome"
    done
}

# One request reads all accounts, as they are at one moment.
total() {
    balances=$(proofmark-kv kv get account/ --prefix) || return
    echo "$balances" | awk '{ total += $2 } END { print total }'
}

case $1 in
    open | run | total) "$1" ;;
    *) echo 'usage: bank.sh open | run | total' >&2 && exit 2 ;;
esac
