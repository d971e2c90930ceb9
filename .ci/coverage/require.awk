# Reads a list of the code that must be reached, and then the output of `report`.

FILENAME == list {
    if (/^(#|$)/) next
    if (/^    /) read_reason()
    else if (/^  /) read_exemption()
    else read_code()
    next
}

/^reached / { has_report = 1 }

# An entry is `FILE:LINE:COLUMN: FUNCTION: TEXT`, or `FILE:LINE: FUNCTION` for a public function.
/^  / {
    entry = substr($0, 3)
    file = substr(entry, 1, index(entry, ":") - 1)
    branch = substr(entry, index(entry, ": ") + 2)
    name = branch
    sub(/: .*/, "", name)
    sub(/.*::/, "", name)
    if (!((file, "*") in is_required || (file, name) in is_required)) next
    if (unused[file, branch]-- <= 0) fail("never reached: " entry)
}

END {
    if (!has_report) fail("the input is not a report")
    for (i = 1; i <= exemption_count; i++) {
        if (i > reason_count) fail(list ":" lines[i] ": the exemption has no reason")
        if (unused[exemptions[i]]-- > 0) fail(list ":" lines[i] ": the branch is reached or gone; delete its exemption")
    }
    if (has_failed) {
        print "error: make a suite reach each of these branches, or correct " list
        exit 1
    }
    printf "all code in %s is reached, except for %d listed branches\n", list, exemption_count
}

# A renamed file or function must not leave the list unnoticed.
function read_code(    i, line, source) {
    if (reason_count < exemption_count) fail(list ":" lines[exemption_count] ": the exemption has no reason")
    reason_count = exemption_count
    listed_file = $1
    sub(/:$/, "", listed_file)
    while ((getline line < listed_file) > 0) source = source line "\n"
    close(listed_file)
    if (NF < 2) fail(list ":" FNR ": name some functions, or * for all")
    for (i = 2; i <= NF; i++) {
        is_required[listed_file, $i] = 1
        if (source !~ "fn " ($i == "*" ? "" : $i "[(<]")) fail(list ":" FNR ": " listed_file " has no function " $i)
    }
}

function read_exemption() {
    exemptions[++exemption_count] = listed_file SUBSEP substr($0, 3)
    lines[exemption_count] = FNR
    unused[exemptions[exemption_count]]++
}

# A reason holds for all exemptions since the last one.
function read_reason() {
    reason_count = exemption_count
}

function fail(message) {
    print message
    has_failed = 1
}
