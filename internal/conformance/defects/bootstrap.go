package defects

import "github.com/quorate/quorate/internal/shared/planted"

func activation(old, new string) planted.Edit {
	return edit("impl/internal/controller/activation.go", old, new)
}
func control(old, new string) planted.Edit {
	return edit("impl/internal/controller/controller.go", old, new)
}

// bootstraps lists defects in cluster bootstrap (KIP-1170) and cluster id discovery (KIP-1262). They are detected
// by the starts of kraftd.
var bootstraps = []planted.Fault{
	// Activation.
	{Name: "bootstrap-again", Subject: ofBootstrap, What: "every new leader writes the bootstrap", Edits: []planted.Edit{
		activation("\tif version > 0 {\n", "\tif version > 0 && open {\n"),
	}},
	{Name: "bootstrap-beside-part", Subject: ofBootstrap, What: "a leader writes the bootstrap without aborting a previous leader's partial bootstrap", Edits: []planted.Edit{
		activation("\tif open {\n\t\trecords = append(records, metadata.AppendAbortTransaction(nil, failover))\n\t}\n", ""),
	}},
	{Name: "bootstrap-open", Subject: ofBootstrap, What: "the bootstrap transaction is never ended", Edits: []planted.Edit{
		activation("return append(records, metadata.AppendEndTransaction(nil)), nil", "return records, nil"),
	}},
	{Name: "bootstrap-no-transaction", Subject: ofBootstrap, What: "a bootstrap of several batches is not wrapped in a transaction", Edits: []planted.Edit{
		activation("\tif b.version < metadata.TransactionVersion {\n\t\tif open {", "\tif b.version < 1000 {\n\t\tif open {"),
		activation("if n := len(chunksOf(b.records, maxBatchRecords)); n > 1 {", "if n := len(chunksOf(b.records, maxBatchRecords)); n > 1<<20 {"),
	}},
	{Name: "bootstrap-legacy-first", Subject: ofBootstrap, What: "bootstrap.checkpoint takes precedence over the zero checkpoint", Edits: []planted.Edit{
		edit("impl/internal/controller/bootstrap.go", "\tif c.zero != nil {\n\t\treturn *c.zero, nil\n", "\tif c.zero != nil && c.cfg.Legacy.Name == \"\" {\n\t\treturn *c.zero, nil\n"),
	}},
	{Name: "bootstrap-loaded", Subject: ofBootstrap, What: "the contents of the zero checkpoint are treated as committed", Edits: []planted.Edit{
		edit("impl/internal/controller/bootstrap.go", "\tc.zero = &b\n", "\tc.zero = &b\n\tfor _, r := range records {\n\t\tif err := c.state.replay(r, 0); err != nil {\n\t\t\treturn err\n\t\t}\n\t}\n"),
	}},
	{Name: "active-early", Subject: ofBootstrap, What: "a leader is active before its bootstrap is committed", Edits: []planted.Edit{
		activation("\tif err == nil && len(records) == 0 {\n\t\tt.active = true\n\t\tclose(t.activated)\n\t\treturn\n\t}\n",
			"\tt.active = err == nil\n\tclose(t.activated)\n\tif err == nil && len(records) == 0 {\n\t\treturn\n\t}\n"),
		activation("\t\tdefer close(t.activated)\n", ""),
	}},

	// Adoption of the cluster id.
	{Name: "id-of-open-transaction", Subject: ofBootstrap, What: "a cluster id takes effect before its transaction ends", Edits: []planted.Edit{
		edit("impl/internal/replay/replay.go", "\tcase s.Transaction != nil:\n",
			"\tcase s.Transaction != nil:\n\t\tif d, err := metadata.Decode(b); err == nil && d.ClusterID != \"\" {\n\t\t\ts.Cluster = d.ClusterID\n\t\t}\n"),
	}},
	{Name: "id-not-stored", Subject: ofBootstrap, What: "a node uses a discovered cluster id without storing it", Edits: []planted.Edit{
		control("\tif c.cfg.Learn != nil {\n", "\tif c.cfg.Learn != nil && committed == \"\" {\n"),
	}},
	{Name: "id-of-others", Subject: ofBootstrap, What: "a node from another cluster keeps applying the log", Edits: []planted.Edit{
		control("\tcase committed == \"\" || committed == own:\n", "\tcase committed == \"\" || own != \"\":\n"),
	}},
	{Name: "id-half-stored", Subject: ofBootstrap, What: "a node continues after failing to store the cluster id in its metadata directory", Edits: []planted.Edit{
		edit("impl/metaprops/adopt.go", "\t\t\treturn fmt.Errorf(\"metadata directory %s: %w\", d.Path, err)\n", "\t\t\t_ = fmt.Errorf\n"),
	}},
	{Name: "id-unflushed", Subject: ofBootstrap, What: "the file with the cluster id is written and not flushed", Edits: []planted.Edit{
		edit("impl/metaprops/metaprops.go", "fs.WriteFile(fsys, path.Join(dir, FileName), content)",
			"func() error {\n\t\tf, err := fsys.Create(path.Join(dir, FileName))\n\t\tif err == nil {\n\t\t\t_, err = f.WriteAt(content, 0)\n\t\t}\n\t\treturn err\n\t}()"),
	}},
}
