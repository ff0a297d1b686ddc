# Usage: awk -f last-screen.awk GOALS REPORT
#
# Prints the last screen of make check: the table that ends the report of quorate check, with a column for the goals that the
# implementation has reached. GOALS has lines such as " election 13/13, commit 11/12". The report gets those counts too.
FILENAME == ARGV[1] {
	goals = goals (goals == "" ? "" : ",") $0
	next
}

/^subject  / {
	shown = in_table = 1
	print "\ncheck: all pass."
	print $0 "   situations"
	next
}

in_table && $0 == "" {
	in_table = 0
	print "\nSituations: the specification names cases worth testing, such as logs that have diverged. The"
	print "column counts those that two tests led the real code into. Only known exceptions may be missing."
	next
}

# The implementation's goals are counted for each subject alone.
in_table && /^all five  / {
	print
	next
}

in_table {
	printf "%s %12s\n", $0, score(substr($0, 1, index($0, "  ") - 1))
	next
}

shown

END {
	if (!shown || failed) {
		print "check: FAILED: the report has no table, or a subject has no count of goals"
		exit 1
	}
	print "The full report, with all guarantees, bounds and assumptions, is in " ARGV[2] "."
	print "\nGoals that the implementation reached:" goals "." >>ARGV[2]
	print "Not covered: larger models (make check-deep), the proof (make prove), more runs (make simulate trace)," >>ARGV[2]
	print "  and docs/architecture.md, \"What is not here\"." >>ARGV[2]
}

function score(subject,    text) {
	if (!match(goals, " " subject " [0-9]+/[0-9]+")) {
		failed = 1
		return "unknown"
	}
	text = substr(goals, RSTART + length(subject) + 2, RLENGTH - length(subject) - 2)
	sub("/", " of ", text)
	return text
}
