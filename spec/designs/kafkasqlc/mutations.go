package kafkasqlc

import "github.com/quorate/quorate/checker/module"

func mutation(id, title, source, story, property string, steps int, override func(*Rules)) module.Mutated[Rules] {
	return module.Bug(id, title, source, story, "kafkasqlc", property, steps, override)
}

// Mutations lists the gaps of C and possible mistakes in its markers.
var Mutations = []module.Mutated[Rules]{
	mutation("marker-expired", "the marker of the snapshot that was restored is deleted by age", "",
		"A restores its file and scans the journal from the beginning for the file's marker, discarding the records that the file covers. The marker was deleted, so A discards every record, including the marker that would make it ready and all future records. No error is reported.",
		"MarkerAhead", 9, func(r *Rules) { r.ExpiresByTime = true }),
	mutation("tail-is-all", "the remaining journal is replayed as if it were complete", "",
		"A starts without a file: its disk is new. The journal's first records are deleted. A applies the rest, and is ready.",
		"NoHole", 8, func(r *Rules) { r.ExpiresByTime = true }),
	mutation("lag-is-skipped", "a reader below the start of the journal skips to the start", "",
		"A reads more slowly than records are deleted, and continues after the gap.",
		"NoHole", 4, func(r *Rules) { r.ExpiresByTime, r.ExpiresUnread = true, true }),
	mutation("one-slot", "an instance remembers only the last requested snapshot", "Apicurio Registry #9778",
		"Two snapshots are requested before A reaches the first marker. A has forgotten the first request and skips its marker, so that request waits forever.",
		"WaiterAnswered", 3, func(r *Rules) { r.TwoAtOnce = true }),
	mutation("request-commits", "the request that waits for a snapshot also publishes it, and can time out", "",
		"The database is large, so the request times out before the file is complete. The file is never published, and the same happens on every attempt.",
		"DumpNamed", 3, func(r *Rules) { r.TimesOut = true }),
	mutation("any-bootstrap", "any instance's start marker makes an instance ready", "",
		"A reads the marker of an earlier start, and becomes ready with the state at that marker.",
		"ReadyCaughtUp", 10, func(r *Rules) { r.AnyBoot = true }),
	harmless("boots-first", "an instance appends its marker before it scans the snapshots", "",
		"A snapshot made in between has its marker after the start marker, so the start marker would be discarded with the earlier records.",
		"a snapshot file exists only on the disk of the instance that made it, and that instance was already ready",
		func(r *Rules) { r.BootsFirst = true }),
}

func harmless(id, title, source, story, why string, override func(*Rules)) module.Mutated[Rules] {
	m := mutation(id, title, source, story, "", 0, override)
	m.Harmless = why
	return m
}
