package report

// Draw exports draw for tests.
var Draw = draw
