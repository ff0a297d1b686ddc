#!/bin/sh
# Prints the memory of this machine or container, in MiB. Without Linux's files, it assumes 16 GiB.
cat /proc/meminfo /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes 2>/dev/null | awk '
	/^MemTotal:/ { mib = $2 / 1024 }
	/^[0-9]+$/ && $1 / 1048576 < mib { mib = $1 / 1048576 }
	END { print mib ? int(mib) : 16384 }'
