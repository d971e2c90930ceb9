name: release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

jobs:
  archive:
    strategy:
      fail-fast: false
      matrix:
        # CONTRIBUTING.md names the version of glibc on these Linux runners.
        runner: [ubuntu-24.04, ubuntu-24.04-arm, macos-15, macos-15-intel]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - run: rustup toolchain install
      - run: .ci/archive "$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: archive-${{ matrix.runner }}
          path: target/archives/*.tar.gz
          if-no-files-found: error

  # Only this job may write, and it runs no code of the repository or its dependencies.
  publish:
    needs: archive
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      actions: read
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - name: Collect the archives
        run: |
          gh run download "$GITHUB_RUN_ID" --pattern 'archive-*' --dir artifacts
          mv artifacts/*/*.tar.gz .
          sha256sum -- *.tar.gz >SHA256SUMS
      # A release that was made on the web page exists before its tag starts this workflow.
      - name: Attach them to the release
        run: |
          if gh release view "$GITHUB_REF_NAME" >/dev/null 2>&1; then
            gh release upload "$GITHUB_REF_NAME" --clobber ./*.tar.gz SHA256SUMS
          else
            gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes ./*.tar.gz SHA256SUMS
          fi
