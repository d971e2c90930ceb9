# The tools of .ci/unreached and its test, which source this file after steps.sh.
# shellcheck shell=bash disable=SC2154 # steps.sh sets `tools`.

# Puts jq and LLVM's tools on the path. Those must have the major version of rustc's LLVM, to read its profiles.
install_coverage_tools() {
    local major
    install_jq
    major=$(rustc -vV | sed -n 's/^LLVM version: \([0-9]*\).*/\1/p')
    PATH="$(dirname "$(rustc --print target-libdir)")/bin:$PATH"
    [[ $(llvm-cov --version 2>/dev/null) == *"LLVM version $major."* ]] || rustup component add llvm-tools
    hash -r
}

install_jq() {
    PATH="$PATH:$tools/jq/bin"
    command -v jq >/dev/null || ! command -v micromamba >/dev/null ||
        micromamba create -y -q -p "$tools/jq" -c conda-forge jq
    command -v jq >/dev/null || { echo "error: jq is missing; install it with your package manager" >&2 && exit 1; }
}

# Runs a command, and writes NAME.json with the coverage of a program in it. Returns the status of the command.
measure() {
    local name=$1 program=$2 status=0
    shift 2
    rm -f "$name".*.profraw "$name.json"
    # With %m, all processes share one file. With %c, they count in that file, rather than write it when they exit.
    LLVM_PROFILE_FILE="$name.%m%c.profraw" "$@" || status=$?
    llvm-profdata merge -sparse "$name".*.profraw -o "$name.profdata" &&
        llvm-cov export -skip-functions -instr-profile "$name.profdata" "$program" >"$name.json" || exit
    return "$status"
}
