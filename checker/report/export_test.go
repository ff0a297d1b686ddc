package report

// Draw lays out a behaviour for a page.
func Draw(b *Behaviour) *drawing { return draw(b, pageWidth) }
