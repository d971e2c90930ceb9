# Runs the action in action.yml as a user would.
name: action

on:
  push:
    branches: [main]
  pull_request:
    paths: [action.yml, .ci/action, .github/workflows/action.yml]

permissions:
  contents: read

jobs:
  quickstart:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - id: proofmark
        uses: ./
        with:
          package: quickstart
          cargo-profile: dev
          arguments: verify --profile quick
      - name: Check that the reports exist
        env:
          REPORT: ${{ steps.proofmark.outputs.report }}
        run: test -s "$REPORT/index.html" && test -s "$REPORT/junit.xml"
