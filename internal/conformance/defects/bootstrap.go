package defects

func activation(old, new string) Edit {
	return Edit{"impl/internal/controller/activation.go", old, new}
}
func control(old, new string) Edit { return Edit{"impl/internal/controller/controller.go", old, new} }

// bootstraps lists defects in cluster bootstrap (KIP-1170) and cluster id discovery (KIP-1262). They are detected
// by the starts of kraftd.
var bootstraps = []Defect{
	// Activation.
	{Name: "bootstrap-again", Bootstrap: true, Wrong: "every new leader writes the bootstrap", Edits: []Edit{
		activation("\tif version > 0 {\n", "\tif version > 0 && open {\n"),
	}},
	{Name: "bootstrap-beside-part", Bootstrap: true, Wrong: "a leader writes the bootstrap without aborting a previous leader's partial bootstrap", Edits: []Edit{
		activation("\tif open {\n\t\trecords = append(records, metadata.AppendAbortTransaction(nil, failover))\n\t}\n", ""),
	}},
	{Name: "bootstrap-open", Bootstrap: true, Wrong: "the bootstrap transaction is never ended", Edits: []Edit{
		activation("return append(records, metadata.AppendEndTransaction(nil)), nil", "return records, nil"),
	}},
	{Name: "bootstrap-no-transaction", Bootstrap: true, Wrong: "a bootstrap of several batches is not wrapped in a transaction", Edits: []Edit{
		activation("\tif b.version < metadata.TransactionVersion {\n\t\tif open {", "\tif b.version < 1000 {\n\t\tif open {"),
		activation("if n := len(chunksOf(b.records, maxBatchRecords)); n > 1 {", "if n := len(chunksOf(b.records, maxBatchRecords)); n > 1<<20 {"),
	}},
	{Name: "bootstrap-legacy-first", Bootstrap: true, Wrong: "bootstrap.checkpoint takes precedence over the zero checkpoint", Edits: []Edit{
		{"impl/internal/controller/bootstrap.go", "\tif c.zero != nil {\n\t\treturn *c.zero, nil\n", "\tif c.zero != nil && c.cfg.Legacy.Name == \"\" {\n\t\treturn *c.zero, nil\n"},
	}},
	{Name: "bootstrap-loaded", Bootstrap: true, Wrong: "the contents of the zero checkpoint are treated as committed", Edits: []Edit{
		{"impl/internal/controller/bootstrap.go", "\tc.zero = &b\n", "\tc.zero = &b\n\tfor _, r := range records {\n\t\tif err := c.state.replay(r, 0); err != nil {\n\t\t\treturn err\n\t\t}\n\t}\n"},
	}},
	{Name: "active-early", Bootstrap: true, Wrong: "a leader is active before its bootstrap is committed", Edits: []Edit{
		activation("\tif err == nil && len(records) == 0 {\n\t\tt.active = true\n\t\tclose(t.activated)\n\t\treturn\n\t}\n",
			"\tt.active = err == nil\n\tclose(t.activated)\n\tif err == nil && len(records) == 0 {\n\t\treturn\n\t}\n"),
		activation("\t\tdefer close(t.activated)\n", ""),
	}},

	// Adoption of the cluster id.
	{Name: "id-of-open-transaction", Bootstrap: true, Wrong: "a cluster id takes effect before its transaction ends", Edits: []Edit{
		{"impl/internal/replay/replay.go", "\tcase s.Transaction != nil:\n",
			"\tcase s.Transaction != nil:\n\t\tif d, err := metadata.Decode(b); err == nil && d.ClusterID != \"\" {\n\t\t\ts.Cluster = d.ClusterID\n\t\t}\n"},
	}},
	{Name: "id-not-stored", Bootstrap: true, Wrong: "a node uses a discovered cluster id without storing it", Edits: []Edit{
		control("\tif c.cfg.Learn != nil {\n", "\tif c.cfg.Learn != nil && committed == \"\" {\n"),
	}},
	{Name: "id-of-others", Bootstrap: true, Wrong: "a node from another cluster keeps applying the log", Edits: []Edit{
		control("\tcase committed == \"\" || committed == own:\n", "\tcase committed == \"\" || own != \"\":\n"),
	}},
	{Name: "id-half-stored", Bootstrap: true, Wrong: "a node continues after failing to store the cluster id in its metadata directory", Edits: []Edit{
		{"impl/metaprops/adopt.go", "\t\t\treturn fmt.Errorf(\"metadata directory %s: %w\", d.Path, err)\n", "\t\t\t_ = fmt.Errorf\n"},
	}},
	{Name: "id-unflushed", Bootstrap: true, Wrong: "the file with the cluster id is written and not flushed", Edits: []Edit{
		{"impl/metaprops/metaprops.go", "fs.WriteFile(fsys, path.Join(dir, FileName), content)",
			"func() error {\n\t\tf, err := fsys.Create(path.Join(dir, FileName))\n\t\tif err == nil {\n\t\t\t_, err = f.WriteAt(content, 0)\n\t\t}\n\t\treturn err\n\t}()"},
	}},
}
