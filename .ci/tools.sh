# Installs the pinned versions of linters and other tools into target/tools. Source it in the root of the repository.
# shellcheck shell=bash
readonly tools="$PWD/target/tools"
PATH="$tools/bin:$PATH"

# Choose versions that conda-forge has: building a tool takes minutes. The addresses in `from_release` must agree.
declare -rA tool_versions=(
    [actionlint]=1.7.12
    [cargo-deny]=0.19.0
    [lychee]=0.23.0
    [mdbook]=0.5.2
    [ruff]=0.16.9
    [shellcheck]=0.11.0
)

# Installs a tool, unless its pinned version is on the PATH.
install_tool() {
    local name=$1 version=${tool_versions[$1]}
    if [ "$(version_of "$name")" = "$version" ]; then
        return
    fi

    mkdir -p "$tools/bin"
    rm -f "$tools/bin/$name"
    case $name in
        actionlint | shellcheck) from_conda "$name" "$version" || from_release "$name" ;;
        # conda-forge's package also installs Python, which takes longer.
        ruff) from_pypi "$name" "$version" || from_conda "$name" "$version" ;;
        *) from_conda "$name" "$version" || from_crate "$name" "$version" ;;
    esac

    hash -r
    if [ "$(version_of "$name")" != "$version" ]; then
        echo "error: $name $version could not be installed; put that version on the PATH" >&2
        return 1
    fi
}

# Prints the first version number in a tool's answer to --version, or nothing if the tool is missing.
version_of() {
    if [[ $("$1" --version 2>/dev/null) =~ [0-9]+\.[0-9]+\.[0-9]+ ]]; then
        echo "${BASH_REMATCH[0]}"
    fi
}

# Each tool has its own environment, so that its dependencies stay off the PATH.
from_conda() {
    command -v micromamba >/dev/null &&
        micromamba create -y -q -p "$tools/conda/$1" -c conda-forge "$1==$2" &&
        ln -s "../conda/$1/bin/$1" "$tools/bin/$1"
}

from_pypi() {
    python3 -m pip install --quiet --disable-pip-version-check --upgrade --only-binary :all: \
        --target "$tools/pypi/$1" "$1==$2" &&
        ln -s "../pypi/$1/bin/$1" "$tools/bin/$1"
}

# Unoptimised, a tool builds in a third of the time and still runs in seconds.
from_crate() {
    CARGO_TARGET_DIR="$PWD/target/tools-build" cargo install "$1" --locked --version "$2" --debug --root "$tools"
    rm -rf target/tools-build
}

from_release() {
    local url sum member archive="$tools/$1.download"
    if [ "$(uname -sm)" != "Linux x86_64" ]; then
        echo "error: $1 ${tool_versions[$1]} is missing; install it or micromamba with your package manager" >&2
        exit 1
    fi
    case $1 in
        actionlint)
            url=https://github.com/rhysd/actionlint/releases/download/v1.7.12/actionlint_1.7.12_linux_amd64.tar.gz
            sum=8aca8db96f1b94770f1b0d72b6dddcb1ebb8123cb3712530b08cc387b349a3d8
            member=actionlint
            ;;
        shellcheck)
            url=https://github.com/koalaman/shellcheck/releases/download/v0.11.0/shellcheck-v0.11.0.linux.x86_64.tar.xz
            sum=8c3be12b05d5c177a04c29e3c78ce89ac86f1595681cab149b65b97c4e227198
            member=shellcheck-v0.11.0/shellcheck
            ;;
    esac
    curl --fail --silent --show-error --location --retry 3 --output "$archive" "$url"
    sha256sum --check --quiet <<<"$sum  $archive"
    tar -xf "$archive" -C "$tools/bin" --transform 's|.*/||' "$member"
    rm "$archive"
}
