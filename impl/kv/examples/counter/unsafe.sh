#!/bin/sh -e
until proofmark-kv kv put counter-lock taken --if-missing --ttl 2s; do sleep 0.1; done
value=$(cat counter)
echo "working"; sleep 1
echo $((value + 1)) | tee counter
proofmark-kv kv delete counter-lock
