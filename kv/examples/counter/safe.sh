#!/bin/sh -e
proofmark lock counter --lease 2s -- sh -ec '
    value=$(proofmark fence counter.fence -- cat counter)
    echo "working"; sleep 1
    echo $((value + 1)) | proofmark fence counter.fence -- tee counter'
