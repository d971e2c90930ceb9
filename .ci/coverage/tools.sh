# The tools of .ci/unreached and its test, which source this file after steps.sh.
# shellcheck shell=bash disable=SC2154 # steps.sh sets `tools`.

# Puts jq and LLVM's tools on the path. Those must have the major version of rustc's LLVM, to read its profiles.
install_coverage_tools() {
    local major
    major=$(rustc -vV | sed -n 's/^LLVM version: \([0-9]*\).*/\1/p')
    PATH="$(dirname "$(rustc --print target-libdir)")/bin:$tools/llvm/bin:$PATH"
    if [[ $(llvm-cov --version 2>/dev/null) == *"LLVM version $major."* ]] && command -v jq >/dev/null; then
        return
    elif command -v micromamba >/dev/null; then
        micromamba create -y -q -p "$tools/llvm" -c conda-forge "llvm-tools=$major" jq
    else
        rustup component add llvm-tools
    fi
    hash -r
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
