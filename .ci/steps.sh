# The checks that .ci/run and .ci/deep share. They source this file.
# shellcheck shell=bash
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
export CARGO_TARGET_DIR="$PWD/target"

# shellcheck source=.ci/tools.sh
source .ci/tools.sh

readonly page=harness/explore/page raft_registers=examples/faults/known/async-raft unchanged=examples/unchanged-code

# The program as the tests build it. `cargo build` would enable other features of dependencies, and compile it all
# again.
proofmark="$PWD/target/debug/proofmark"

# Other people's histories and traces, with the verdicts that some tests compare ours with: see CONTRIBUTING.md.
[ -v PROOFMARK_PUBLIC_DATA ] || [ ! -d ../shared ] || PROOFMARK_PUBLIC_DATA=../shared
if [ -n "${PROOFMARK_PUBLIC_DATA:-}" ]; then
    if [ ! -d "$PROOFMARK_PUBLIC_DATA" ]; then
        echo "error: PROOFMARK_PUBLIC_DATA is '$PROOFMARK_PUBLIC_DATA', which is not a directory in $PWD" >&2
        exit 2
    fi
    PROOFMARK_PUBLIC_DATA=$(cd "$PROOFMARK_PUBLIC_DATA" && pwd)
    export PROOFMARK_PUBLIC_DATA
fi

# Steps and tests append to these files, also from other processes.
notes=$(mktemp -d)
readonly notes
times="$notes/times"
export PROOFMARK_SKIPPED="$notes/skipped"
touch "$times" "$PROOFMARK_SKIPPED"

# F, the unit of the time budgets: the seconds that the first command of 65fabde5 takes on this machine.
readonly unit=${PROOFMARK_F:-}
if ! [[ $unit =~ ^([1-9][0-9]*)?$ ]]; then
    echo "error: PROOFMARK_F is '$unit', but must be a positive whole number of seconds, such as 400" >&2
    rm -rf "$notes"
    exit 2
fi

# The budgets that were exceeded.
declare -a warnings=()

# The name of the step that runs or has run last.
current=
finish() {
    local status=$? job
    for job in $(jobs -p); do
        kill -- "-$job" 2>/dev/null || true
    done
    if [ "$status" -ne 0 ] && [ -n "$current" ]; then
        [ ! -s "$times" ] || summary failed
        echo "== failed after ${SECONDS} s in: $current (exit $status)" >&2
    fi
    rm -rf "$notes"
}
trap finish EXIT
# Bash runs these only after the current step. So signal the whole process group, as Ctrl-C does.
trap 'exit 130' INT
trap 'exit 143' TERM

step() {
    current=$1
    local name=$1 begin=$SECONDS
    shift
    echo "== $name: $*"
    "$@"
    step_seconds=$((SECONDS - begin))
    echo "== $name: done in $step_seconds s"
    printf '%s\t%s\n' "$step_seconds" "$name" >>"$times"
}

# Reports a check that cannot run here, in the same way as the tests do.
skip() {
    echo "not tested: $1" | tee -a "$PROOFMARK_SKIPPED"
}

# Lists the checks that only .ci/deep runs, except those that a test reports itself.
skip_deep_checks() {
    skip "the recorders for raft-rs and openraft are only linted; \`.ci/deep recorders\` and \`openraft\` test them"
    skip "scans that allocate nothing; \`.ci/deep growth\` counts the instructions of the tests of growth"
    skip "the PostgreSQL resource over TLS; \`.ci/deep tests\` tests it"
    skip "the simulator with tokio_unstable; \`.ci/deep simulator\` tests it"
    skip "each user's project built alone, and its doc tests; \`.ci/deep projects\` runs them"
    skip "that links miss the mutants that do not name them; \`.ci/deep verify\` checks it"
    skip "most mutants of the services; \`.ci/deep store\`, \`locks\` and \`shards\` run them"
    skip "most examples of fault tests are only parsed; \`.ci/deep systems\` and \`known_bugs\` run more of them"
    skip "tests of nodes on other people's crates; \`.ci/deep nodes\` lints and runs them"
    skip "the scheduler on other people's crates, and optimised; \`.ci/deep threads\` tests it"
    skip "the crate for tests with loom's flag; \`.ci/deep threads\` type-checks it"
    skip "the server for async-raft; \`.ci/deep known_bugs\` lints and runs it"
    skip "the disk model against a real ext4; \`.ci/deep disk\` compares them"
    skip "the newest dependencies; \`.ci/deep newest\` tests them"
    skip "the examples of the latest release; \`.ci/deep released_examples\` runs them against today's code"
    skip "measuring coverage, which needs the compiler's own version of LLVM; \`.ci/deep unreached\` tests it"
    skip "the code for macOS; \`.ci/deep macos\` type-checks it"
    skip "larger bounds, more seeds, unreached code and the installation; the other jobs of .ci/deep check them"
}

# Prints the time of each step that has passed, the exceeded budgets, and the skipped tests. After a failure, the
# argument is `failed`.
summary() {
    local warning
    echo "== times${unit:+, also as multiples of F = $unit s}:"
    printf '%s\ttotal\n' "$SECONDS" | cat "$times" - |
        awk -F '\t' -v unit="$unit" '{ printf "   %5d s%s  %s\n", $1, unit ? sprintf(" %5.2f F", $1 / unit) : "", $2 }'
    for warning in "${warnings[@]}"; do
        echo "warning: $warning"
    done
    if [ -s "$PROOFMARK_SKIPPED" ]; then
        echo "== these were skipped:"
        sort -u "$PROOFMARK_SKIPPED" | sed 's/^not tested: /   /'
    elif [ "${1:-}" != failed ]; then
        echo "== no test was skipped"
    fi
}

# Settings for a machine that builds everything once.
build_once() {
    export CI=true
    # Incremental files take time, and more of the disk than all else.
    export CARGO_INCREMENTAL=0
    # rustc allocates with jemalloc, and is about 5% faster with huge pages. Many kernels provide them only on request.
    [ ! -d /sys/kernel/mm/transparent_hugepage ] || export MALLOC_CONF=thp:always,metadata_thp:always
    # Fault tests start hundreds of Python processes, and a shim of pyenv takes several times as long as Python's start.
    if [[ $(command -v python3) == */shims/python3 ]]; then
        mkdir "$notes/bin"
        ln -s "$(python3 -c 'import sys; print(sys.executable)')" "$notes/bin/python3"
        PATH="$notes/bin:$PATH"
    fi
    # These would make the tests check less, or accept whatever they get.
    unset PROOFMARK_ONLY PROOFMARK_PIN PROOFMARK_PLAN PROOFMARK_SEED PROOFMARK_SEEDS PROOFMARK_TIME_LIMIT
    unset PROOFMARK_DEEP TRYCMD SNAPSHOTS
}

# The lock files are the ones that were reviewed.
lock_files() {
    local workspace
    for workspace in . benches recorders "$raft_registers" "$unchanged"; do
        cargo metadata --locked --format-version 1 --quiet --manifest-path "$workspace/Cargo.toml" >/dev/null
    done
}

# Tests the packages that `cargo test-main` omits.
test_others() {
    local -a excluded
    mapfile -t excluded < <(grep '^    -p ' .cargo/config.toml | grep -oE ' [a-z][a-z-]*' | sed 's/ /--exclude=/')
    cargo test --workspace "${excluded[@]}" "$@"
}

# Cargo builds the program for this test.
build() {
    cargo test --workspace --test services --no-run --quiet
}

# `--all-targets` would also check each library with `test = false` a second time, as a benchmark.
clippy() {
    RUSTC_WORKSPACE_WRAPPER="$PWD/.ci/clippy" cargo check --workspace --lib --bins --tests --examples
}

verify() {
    local -a github=()
    [ -z "${GITHUB_ACTIONS:-}" ] || github=(--github)
    "$proofmark" verify --check-counts --corpus tests/corpus --junit target/verify.xml "${github[@]}" "$@"
}

# Runs a few seeds of each service in its simulator, and the store and the lock service as real processes.
short_services() {
    step "faults of the store" "$proofmark" conform kv --seeds 50 --duration 10s
    step "faults of the lock service" "$proofmark" conform lock-cluster --seeds 50 --duration 10s
    step "faults of the sharded store" "$proofmark" conform shards --seeds 50
}

short_systems() {
    step "fault tests of etcd and Redis" .ci/systems "$proofmark" --brief
}

on_page() {
    (cd "$page" && "$@")
}

# The committed page must be the one that its sources make. This rewrites its files, so cargo then compiles them again.
built_page() {
    on_page npm run build
    local changed
    # Only the second column counts: a page that was built and staged is as good as a committed one.
    changed=$(git status --porcelain -- "$page/dist" harness/{engine,export,history}/dist | grep -v '^. ' || true)
    if [ -n "$changed" ]; then
        printf 'the built page is not the committed one:\n%s\n' "$changed" >&2
        return 1
    fi
}

# Runs the tests that leave their pages for the browser tests. With the features of the workspace, it builds only them.
failure_pages() {
    cargo test --workspace --test all --test crash_points --quiet for_the_browser
}

# Checks the sources of the page, and tests the page that is built into the program.
test_page() {
    step "install the browser" "$page/install"
    step "types and unit tests of the page" on_page npm run check
    PROOFMARK="$proofmark" step "browser tests" on_page npm test
}

# Runs cargo in another workspace. Cargo locks its target directory, so those have their own.
in_workspace() {
    local workspace=$1 command=$2
    shift 2
    CARGO_TARGET_DIR="$PWD/target/others" cargo "$command" --manifest-path "$workspace/Cargo.toml" "$@"
}

# The example of two-phase commit starts PostgreSQL.
test_transfers() {
    in_workspace benches test -p transfers "$@"
}

# Clippy sees only the members of a workspace, and no member of the main one enables this feature.
lint_postgres() {
    step "clippy of the PostgreSQL resource" in_workspace . clippy -p proofmark-impl --features postgres -- -D warnings
}

# Tests the scheduler with the alias of its example, as a user does.
test_threads() {
    (cd "$unchanged" && cargo test-threads "$@")
}

lint_unchanged_code() {
    step "format of the scheduler's example" in_workspace "$unchanged" fmt --check
    step "clippy of the scheduler's example" \
        in_workspace "$unchanged" clippy --all-targets --features lock-table -- -D warnings
}

# The features of openraft change it for the whole build, so clippy runs with none and with all of them.
lint_recorders() {
    step "format of the recorders" in_workspace recorders fmt --all --check
    step "clippy of the recorders" in_workspace recorders clippy --workspace --exclude tally --all-targets -- -D warnings
    step "clippy of the recorders, with all features" \
        in_workspace recorders clippy --workspace --all-features --all-targets -- -D warnings
}

# The server for the fault tests of async-raft. Only .ci/deep builds and runs it.
lint_raft_registers() {
    step "format of the server for async-raft" in_workspace "$raft_registers" fmt --check
    step "clippy of the server for async-raft" in_workspace "$raft_registers" clippy -- -D warnings
}

benches() {
    step "format of the benches" in_workspace benches fmt --all --check
    step "clippy of the benches" in_workspace benches clippy --workspace --all-targets --features suites -- -D warnings
    step "clippy of their launcher" in_workspace . clippy -p proofmark-bench-launcher --benches -- -D warnings
    step "tests of the benchmark runner" in_workspace benches test -p proofmark-bench-runner
}

ruff_check() {
    git grep -z --untracked --files-with-matches '' -- '*.py' | xargs -0 ruff check --no-cache --config .ci/ruff.toml
}

lint_python() {
    step "install ruff" install_tool ruff
    step "Python" ruff_check
}

install_deny() {
    install_tool cargo-deny
}

# Checks links and their anchors twice, because mdBook and GitHub resolve them differently: in the book, and in all
# Markdown files. Links to other sites are not followed.
links() {
    local -a lychee=(lychee --offline --include-fragments --no-progress)
    find target/book -name '*.html' ! -name 404.html | "${lychee[@]}" --files-from -
    git ls-files --cached --others --exclude-standard -- '*.md' | "${lychee[@]}" --files-from -
}

# The book has only the pages that SUMMARY.md lists. Paths in code font must exist, in all Markdown files. So must the
# pages that sources name.
manual_paths() {
    local path status=0
    local folders='\.ci|\.github|benches|check|core|docs|examples|harness|impl|models|recorders?|ring|tests|vocabulary'
    local -a sources=('*.rs' '*.py' '*.toml' .ci)
    for path in $(git ls-files --cached --others --exclude-standard -- 'docs/*.md' ':!docs/SUMMARY.md'); do
        grep -qF "(${path#docs/})" docs/SUMMARY.md || { echo "error: docs/SUMMARY.md lacks $path" >&2 && status=1; }
    done
    for path in $(
        git grep --untracked -hoE "\`($folders)/[a-zA-Z0-9_./-]+\`" -- '*.md' | tr -d '`'
        git grep --untracked -hoE "(^|[ \`(])($folders)/[a-zA-Z0-9_/-]+\.md" -- "${sources[@]}" | tr -d ' `('
    ); do
        [ -e "$path" ] || { echo "error: $path does not exist; find its mention with git grep" >&2 && status=1; }
    done
    return "$status"
}

manual() {
    step "install mdBook" install_tool mdbook
    step "install lychee" install_tool lychee
    step "the manual" mdbook build docs
    step "links" links
    step "paths in the manual" manual_paths
}

# Checks dependencies by `deny.toml`. Licences, bans and sources need nothing but the registry. Advisories need a
# database, and are skipped only if git cannot reach it either.
deny() {
    local manifest failure url=https://github.com/RustSec/advisory-db
    local -a databases=(licenses bans sources)
    if failure=$(timeout --foreground 120 cargo-deny fetch db 2>&1); then
        databases+=(advisories)
    elif GIT_TERMINAL_PROMPT=0 timeout --foreground 30 git ls-remote "$url" HEAD >/dev/null; then
        printf '%s\n' "$failure" "error: git reaches $url, but cargo-deny has failed or timed out" >&2
        return 1
    else
        skip "advisories of dependencies: git cannot reach $url"
    fi
    for manifest in Cargo.toml benches/Cargo.toml recorders/Cargo.toml; do
        cargo-deny --manifest-path "$manifest" --workspace --log-level error check "${databases[@]}"
    done
    # This one uses old libraries on purpose, and nothing that we ship links it. So advisories do not count.
    cargo-deny --manifest-path "$raft_registers/Cargo.toml" --log-level error check licenses bans sources
}
