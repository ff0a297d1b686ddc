# Prints the targets that have a ## comment. The variable groups orders them: "Title: target target; Title: target;".
# A target that is in no group is listed under "Other".
BEGIN { FS = ":.*## " }

/^[a-z-]+:.*## / {
	text[$1] = $2
	all = all " " $1
}

END {
	count = split(groups " Other:" all, group, "; ")
	for (i = 1; i <= count; i++) {
		split(group[i], part, ": ")
		print_group((i > 1 ? "\n" : "") part[1] ":\n", part[2])
	}
}

function print_group(title, targets,    name, count, j) {
	count = split(targets, name, " ")
	for (j = 1; j <= count; j++) {
		if (name[j] in text) {
			printf "%s  make %-12s %s\n", title, name[j], text[name[j]]
			title = ""
			delete text[name[j]]
		}
	}
}
