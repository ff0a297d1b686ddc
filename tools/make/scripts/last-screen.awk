# Usage: awk -f last-screen.awk GOALS REPORT
#
# Prints the last screen of make check: the overview that ends the report of quorate check, with the goals that the
# implementation has reached. The report also gets the names of those that it has not.
# GOALS has lines of three kinds:
#
#	goals reached: election 13/13, commit 11/12
#	goal missed: NAME: its description
#	goal impossible: NAME
FILENAME == ARGV[1] {
	if (sub(/^goals reached:/, ""))
		goals = goals (goals == "" ? "" : ",") $0
	else if (sub(/^goal missed: /, ""))
		missed = missed folded("- " $0, "  ")
	else if (sub(/^goal impossible: /, ""))
		impossible = impossible (impossible == "" ? "" : ", ") $0
	next
}

$0 == "Overview" {
	shown = 1
	print "\ncheck: all pass."
	next
}

shown && /^subject  / {
	in_table = has_table = 1
	printf "%s %10s\n", $0, "goals"
	next
}

in_table && $0 == "" {
	in_table = 0
	print "\nThe last column counts the specification's test goals that the real code has reached."
	next
}

# The implementation's goals are counted for each subject alone.
in_table && /^all five  / {
	print
	next
}

in_table {
	printf "%s %10s\n", $0, score(substr($0, 1, index($0, "  ") - 1))
	next
}

shown

END {
	if (!has_table || failed) {
		print "check: FAILED: the report has no table, or a subject has no count of goals"
		exit 1
	}
	print ARGV[2] " has the other guarantees, bounds, shortcuts and assumptions."
	printf "\nGoals that the implementation reached:%s.\n%s", goals, explain_goals() >>ARGV[2]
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

function explain_goals(    text) {
	text = "Goals are cases that the specification names, and that two tests led the real code into."
	if (impossible != "")
		text = text " No correct code reaches " impossible ", so those are not counted."
	if (missed != "")
		text = text " Not reached:"
	return folded(text, "") missed
}

# folded breaks a text into lines of at most 100 columns. indent begins each line but the first.
function folded(text, indent,    words, count, i, line, lines) {
	count = split(text, words, " ")
	line = words[1]
	for (i = 2; i <= count; i++) {
		if (length(line) + 1 + length(words[i]) <= 100) {
			line = line " " words[i]
		} else {
			lines = lines line "\n"
			line = indent words[i]
		}
	}
	return lines line "\n"
}
