name: deep

on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  run:
    name: ${{ matrix.job }}
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        # The deep bounds are split, so that each job ends within the runner's time limit. A test checks that every model
        # and system is named.
        job:
          - verify
          - tests
          - services
          - systems
          - recorders
          - unreached
          - install
          - bounds consensus voting single-decree-paxos replicated-log register
          - bounds paxos
          - bounds multi-paxos
          - bounds raft
          - bounds raft-rules
          - bounds transaction-commit two-phase-commit distributed-transactions serializable-transactions paxos-commit
          - bounds mutual-exclusion naive-lock lease-lock lock-table
          - bounds lock-service
          - bounds ownership sharding
          - bounds failure-detector failover
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      # Ubuntu denies user namespaces to most programs, and the fault tests need them for partitions.
      - run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: |
          read -ra arguments <<<"$JOB"
          .ci/deep "${arguments[@]}"
        env:
          JOB: ${{ matrix.job }}
      - if: always()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: proofmark-report-${{ strategy.job-index }}
          path: .proofmark/report
          include-hidden-files: true
          if-no-files-found: ignore
