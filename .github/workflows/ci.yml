name: ci

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  run:
    name: ${{ matrix.job }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        job: [tests, verify, lint, workspaces, browser]
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      # Downloads, tools and compiled dependencies. Cargo builds our own crates again, since a checkout makes them newer.
      - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          path: |
            ~/.cargo/registry
            ~/.npm
            target/tools
            target/**/debug/build/*
            !target/**/debug/build/proofmark*
          key: ci-${{ matrix.job }}-${{ runner.os }}-${{ hashFiles('rust-toolchain.toml', '.ci/tools.sh') }}-${{ hashFiles('**/Cargo.lock', 'Cargo.toml') }}
          restore-keys: ci-${{ matrix.job }}-${{ runner.os }}-${{ hashFiles('rust-toolchain.toml', '.ci/tools.sh') }}-
      - if: matrix.job == 'browser'
        uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
        with:
          node-version: 26
      # Ubuntu denies user namespaces to most programs, and the fault tests need them for partitions.
      - run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: .ci/run "$JOB"
        env:
          JOB: ${{ matrix.job }}
      - if: always() && matrix.job == 'verify'
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: proofmark-report
          path: |
            .proofmark/report
            target/verify.xml
          include-hidden-files: true
          if-no-files-found: ignore
      # The timing of a fault test cannot be repeated, so its plan and its logs are the only evidence.
      - if: failure() || cancelled()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: proofmark-faults-${{ matrix.job }}
          path: .proofmark/faults
          include-hidden-files: true
          if-no-files-found: ignore

  # `check!` and `drive!` on the other platforms. On Windows, git checks the files out with CRLF, as it does for users.
  platforms:
    name: ${{ matrix.runner }}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        runner: [windows-2025, macos-15]
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - run: cargo test --locked --no-fail-fast -p proofmark-testing -p proofmark-engine
