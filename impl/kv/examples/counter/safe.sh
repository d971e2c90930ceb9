#!/bin/sh -e
proofmark-kv lock counter --lease 2s -- sh -ec '
    value=$(proofmark-kv fence counter.fence -- cat counter)
    echo "working"; sleep 1
    echo $((value + 1)) | proofmark-kv fence counter.fence -- tee counter'
