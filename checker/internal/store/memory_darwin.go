//go:build !race

package store

func advise([]byte) {}
