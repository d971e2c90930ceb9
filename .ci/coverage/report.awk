# Reads the sorted beginnings of regions: file, line, column, and whether it was reached. rustc begins a region at each
# function's signature. The sources, as rustfmt lays them out, give only the names and what to leave out.

# A region that several runs have comes first from one that reached it.
seen[$1, $2, $3]++ { next }
$1 != file { read_source($1) }
is_left_out[$2] { next }
{
    rest = substr(source[$2], $3)
    if (rest ~ /^(pub(\([^)]+\))? )?((const|async|unsafe) )*fn /) begin_function($2, $4)
    if (is_planted) next
    regions++
    reached += $4
    # The regions that follow an unreached one are the same branch, until one is reached or the next arm begins.
    indentation = match(source[$2], /[^ ]/)
    if ($2 > gap_line && indentation <= gap_indentation && source[$2] ~ /=>/) is_in_gap = 0
    if (!$4 && !is_in_gap) {
        branches[++branch_count] = file ":" $2 ":" $3 ": " name ": " describe($2, rest)
        gap_line = $2
        gap_indentation = indentation
    }
    is_in_gap = !$4
}

END {
    if (!regions) {
        print "error: no instrumented source has such a path" > "/dev/stderr"
        exit 1
    }
    printf "reached %d of %d regions (%.1f %%), and %d of %d public functions\n", reached, regions,
        100 * reached / regions, public_count - uncalled_count, public_count
    list("public functions never called", uncalled, uncalled_count)
    list("branches never taken", branches, branch_count)
}

# Records the type that each line belongs to, and whether it is a planted bug, a test, or output for people.
function read_source(path,    n, line, type, is_trait, last_left_out, status) {
    file = path
    while ((status = (getline line < path)) > 0) {
        source[++n] = line
        if (line ~ /^(impl|pub trait)[ <]/) {
            is_trait = line ~ / for |^pub trait/
            type = type_of(line) "::"
        }
        if (last_left_out == "" && line !~ /;$/ &&
            (line ~ /^ *impl.*[ :](Debug|Display) for / || line ~ /^ *mod / && source[n - 1] ~ /cfg\((all\()?test/)) {
            match(line, /^ */)
            last_left_out = substr(line, 1, RLENGTH) "}"
        }
        is_left_out[n] = last_left_out != "" || line ~ /^ *mutate!/
        owner[n] = type
        is_in_trait[n] = is_trait
        if (line == last_left_out) last_left_out = ""
        if (line ~ /^(}|impl.*}$)/) type = is_trait = ""
    }
    if (status < 0) print "warning: cannot read " path ", so its functions have no names" > "/dev/stderr"
    close(path)
    line_count = n
    is_in_gap = is_planted = 0
}

function type_of(line) {
    gsub(/->/, "", line)
    while (gsub(/<[^<>]*>/, "", line)) continue
    sub(/^(.* for|impl|pub trait) /, "", line)
    sub(/ .*/, "", line)
    sub(/:$/, "", line)
    return line
}

# The methods of traits count as public. A private function that was never called is listed as a branch.
function begin_function(n, is_called) {
    match(source[n], /fn [A-Za-z0-9_#]+/)
    name = owner[n] substr(source[n], RSTART + 3, RLENGTH - 3)
    is_in_gap = 0
    is_planted = !is_called && only_bugs_call(substr(source[n], RSTART + 3, RLENGTH - 3), n)
    if (is_planted || source[n] !~ /^ *pub / && !is_in_trait[n]) return
    public_count++
    if (is_called) return
    uncalled[++uncalled_count] = file ":" n ": " name
    is_in_gap = 1
    gap_indentation = 0
}

# Returns whether the function on this line is private, and its file calls it only in `mutate!`.
function only_bugs_call(function_name, line,    n, calls) {
    if (source[line] !~ /^ *fn / || is_in_trait[line]) return 0
    for (n = 1; n <= line_count; n++) {
        if (n == line || source[n] !~ "[ .:(!]" function_name "[()]") continue
        if (source[n] !~ /^ *mutate!/) return 0
        calls++
    }
    return calls > 0
}

# rustc puts the missing `else` of an `if` at its closing brace.
function describe(n, rest) {
    match(source[n], /^ */)
    return rest ~ /^}/ ? "the implicit `else` of the `if` that ends here" : substr(source[n], RLENGTH + 1)
}

function list(title, items, count,    i) {
    if (count) print title ":"
    for (i = 1; i <= count; i++) print "  " items[i]
}
