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
    # Each job must take less than an hour on two cores. Split one that outgrows that.
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        # Tests check that each job of the script is named, and each model and system.
        job:
          - verify
          - guided
          - tests
          - growth
          - projects
          - released_examples
          - driver
          - nodes
          - storage
          - threads
          - clients
          - upgrade
          - store
          - locks
          - shards
          - systems
          - known_bugs async-raft consul galera
          - known_bugs etcd
          - known_bugs mariadb mongodb
          - known_bugs nats redlock sqlite
          - known_bugs patroni rabbitmq redis zookeeper
          - benches
          - recorders
          - openraft
          - simulator
          - kernel
          - simulated_services
          - disk
          - unreached
          - newest
          - install
          - macos
          - bounds consensus voting single-decree-paxos replicated-log register
          - bounds paxos
          - bounds multi-paxos
          - bounds raft
          - bounds raft-rules
          - bounds transaction-commit two-phase-commit distributed-transactions serializable-transactions paxos-commit
          - bounds two-phase-resources
          - bounds mutual-exclusion naive-lock lease-lock lock-table
          - bounds lock-service
          - bounds ownership sharding
          - bounds failure-detector failover
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
          # The jobs `released_examples` and `upgrade` take the released commit from the history.
          fetch-depth: 0
      # The example for Redlock runs in Node.js.
      - if: contains(matrix.job, 'redlock')
        uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
        with:
          node-version: 26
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
      # The timing of a fault test cannot be repeated, so its plan and its logs are the only evidence.
      - if: failure() || cancelled()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: proofmark-faults-${{ strategy.job-index }}
          path: .proofmark/faults
          include-hidden-files: true
          if-no-files-found: ignore
